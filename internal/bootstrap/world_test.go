package bootstrap

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net/http"
	"net/http/httptest"
	"path"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"

	"opdev.io/guestcluster/internal/base/manifest"
)

const (
	never       = 1000 * time.Hour
	readyStatus = `"status":{"phase":"Running","conditions":[{"type":"Ready","status":"True"}]}`
)

// world simulates a node and two API servers on a fake clock.
// The temporary server answers while its static pod exists, until the hand-over.
type world struct {
	Config
	t     *testing.T
	began time.Time
	// The times from which each condition holds.
	readyAt, podsAt, availableAt, gateAt, slowAt, deadAt time.Duration
	// intercept answers a request instead of the simulator, unless it returns status 0.
	intercept func(r *http.Request) (int, string)
	log       lockedLog

	mu          sync.Mutex
	files       map[string]string
	objects     map[string]bool
	undeletable string
	handedOver  bool
	effects     []string
	times       map[string]time.Duration
	// The process is killed when killIn reaches zero. It counts down before and after each effect.
	killIn int
	killed bool
	cancel context.CancelFunc
}

// lockedLog collects the lines that the engine writes from several goroutines. Read it after the run has returned.
type lockedLog struct {
	mu   sync.Mutex
	text strings.Builder
}

func (l *lockedLog) Write(line []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(line)
}

func (l *lockedLog) String() string { return l.text.String() }

// simulate also fails if the engine leaves a goroutine behind.
func simulate(t *testing.T, name string, test func(w *world)) {
	t.Run(name, func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			w := &world{
				t: t, began: time.Now(), objects: map[string]bool{}, times: map[string]time.Duration{},
				readyAt: 5 * time.Second, podsAt: 10 * time.Second, availableAt: 20 * time.Second,
				gateAt: time.Minute, slowAt: 70 * time.Second, deadAt: never,
				files: map[string]string{"/pods/foreign": "kept"},
			}
			w.Config = Config{
				Files: w, StateFile: "/state", PodManifestPath: "/pods", SecretsDir: "/secrets", Log: &w.log,
				StaticPods: map[string][]byte{"api": []byte("a"), "etcd": []byte("e")}, Secrets: map[string][]byte{"key": []byte("k")},
				Manifests: Manifests{Pending: []manifest.Object{testObject("ConfigMap", "slow"), testObject("ConfigMap", "quick")}},
				Temporary: w.client("temporary"), Endpoint: w.client("endpoint"), Replicas: 3, Available: OperatorsAvailable,
				HandOver: func(context.Context) error { return w.effect("hand over", func() { w.handedOver = true }) },
			}
			w.RequiredPods, _ = ParseRequiredPods([]string{"ns/api"})
			w.TearDownEvent, _ = ParseEvent("ns/gate")
			test(w)
		})
	})
}

func testObject(kind, name string) manifest.Object {
	return manifest.Object{TypeMeta: metav1.TypeMeta{APIVersion: "v1", Kind: kind}, Name: name, File: name + ".yaml",
		JSON: fmt.Appendf(nil, `{"metadata":{"name":%q}}`, name)}
}

func (w *world) client(server string) rest.Interface {
	client, err := NewClient(&rest.Config{Host: "http://" + server + ".invalid", Transport: w})
	w.must(err)
	return client
}

// runFor interrupts the engine after the given time.
func (w *world) runFor(limit time.Duration) error {
	ctx, cancel := context.WithTimeout(w.t.Context(), limit)
	defer cancel()
	w.cancel, w.killed = cancel, false
	return Run(ctx, w.Config)
}

func (w *world) run() error { return w.runFor(3 * time.Hour) }

func (w *world) effect(name string, change func()) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	alive := func() bool {
		if w.killIn--; w.killIn == 0 {
			w.killed = true
			w.cancel()
		}
		return !w.killed
	}
	if alive() {
		change()
		if !strings.HasSuffix(name, "/state") {
			w.effects, w.times[name] = append(w.effects, name), time.Since(w.began)
		}
	}
	if !alive() {
		return errors.New("killed")
	}
	return nil
}

func (w *world) Read(_ context.Context, name string) ([]byte, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if text, ok := w.files[name]; ok {
		return []byte(text), nil
	}
	return nil, fs.ErrNotExist
}

func (w *world) Write(_ context.Context, name string, data []byte) error {
	return w.effect("write "+name, func() { w.files[name] = string(data) })
}

func (w *world) Create(ctx context.Context, name string, data []byte) error {
	if _, err := w.Read(ctx, name); err == nil {
		return fs.ErrExist
	}
	return w.Write(ctx, name, data)
}

func (w *world) Remove(_ context.Context, name string) error {
	below := func(file string) bool { return strings.HasPrefix(file+"/", name+"/") }
	if name == w.undeletable {
		return fmt.Errorf("%s: %w", name, fs.ErrPermission)
	} else if !slices.ContainsFunc(slices.Collect(maps.Keys(w.files)), below) {
		return nil
	}
	return w.effect("remove "+name, func() { maps.DeleteFunc(w.files, func(file, _ string) bool { return below(file) }) })
}

func (w *world) RoundTrip(r *http.Request) (*http.Response, error) {
	status, body := 0, ""
	if w.intercept != nil {
		status, body = w.intercept(r)
	}
	if time.Since(w.began) >= w.deadAt {
		<-r.Context().Done()
	}
	w.mu.Lock()
	running, succeeded := w.files["/pods/api"] != "" && !w.handedOver, w.objects[successEvent]
	w.mu.Unlock()
	switch server := strings.TrimSuffix(r.URL.Host, ".invalid"); {
	case r.Context().Err() != nil:
		return nil, r.Context().Err()
	case status != 0:
	case server == "temporary" && !running:
		return nil, syscall.ECONNREFUSED
	case server == "endpoint" && !succeeded:
		w.t.Errorf("%s was requested before %s", r.URL, successEvent)
		return nil, syscall.ECONNREFUSED
	case r.Method == http.MethodPost:
		status, body = w.post(server, r), "{}"
	default:
		status, body = w.get(path.Base(r.URL.Path))
	}
	response := httptest.NewRecorder()
	response.Header().Set("Content-Type", "application/json")
	if r.URL.Path == "/readyz" {
		response.Header().Set("Content-Type", "text/plain")
	}
	response.WriteHeader(status)
	response.WriteString(body)
	return response.Result(), nil
}

func (w *world) exists(name string) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.objects[name]
}

func (w *world) post(server string, r *http.Request) int {
	var o metav1.PartialObjectMetadata
	switch err := json.NewDecoder(r.Body).Decode(&o); {
	case err != nil || o.Name == "invalid":
		return http.StatusUnprocessableEntity
	case w.exists(o.Name):
		return http.StatusConflict
	case o.Name == "slow" && time.Since(w.began) < w.slowAt:
		return http.StatusNotFound
	case w.effect(o.Name+" at "+server, func() { w.objects[o.Name] = true }) != nil:
		return http.StatusBadGateway
	}
	return http.StatusCreated
}

func (w *world) get(name string) (int, string) {
	switch now := time.Since(w.began); {
	case name == "readyz" && now < w.readyAt:
		return http.StatusInternalServerError, "[+]ping ok\n[-]etcd failed: reason withheld\n"
	case name == "v1":
		return http.StatusOK, `{"resources":[{"name":"configmaps","kind":"ConfigMap","namespaced":true}]}`
	case name == "pods" && now < w.podsAt:
		return http.StatusOK, `{"items":[{"metadata":{"namespace":"ns","name":"api-0"},
			"status":{"phase":"Pending","containerStatuses":[{"state":{"waiting":{"reason":"ErrImagePull"}}}]}}]}`
	case name == "pods":
		return http.StatusOK, `{"items":[{"metadata":{"namespace":"ns","name":"api-0"},` + readyStatus + `}]}`
	case name == "cluster":
		return http.StatusOK, fmt.Sprintf(`{"status":{"nodeStatuses":[{"nodeName":"a","currentRevision":1},{"nodeName":"b","currentRevision":%d}]}}`, now/w.availableAt)
	case name == "readyz", name == "version", name == "gate" && now >= w.gateAt, w.exists(name):
		return http.StatusOK, "{}"
	}
	return http.StatusNotFound, ""
}

func (w *world) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

func (w *world) wantError(err, kind error, text string) {
	w.t.Helper()
	if !errors.Is(err, kind) || !strings.Contains(err.Error(), text) {
		w.t.Fatalf("got %v, want %v with %q", err, kind, text)
	}
}

func (w *world) wantFiles(want string) {
	w.t.Helper()
	if got := strings.Join(slices.Sorted(maps.Keys(w.files)), " "); got != want {
		w.t.Errorf("the node has %s, want %s", got, want)
	}
}

// wantAt allows for one polling interval.
func (w *world) wantAt(effect string, want time.Duration) {
	w.t.Helper()
	if got, ok := w.times[effect]; !ok || got < want || got > want+maxInterval {
		w.t.Errorf("%q is not at %s: %v", effect, want, w.times)
	}
}

// wantOnce expects each effect exactly once, in this order.
func (w *world) wantOnce(want ...string) {
	w.t.Helper()
	got := slices.DeleteFunc(slices.Clone(w.effects), func(effect string) bool { return !slices.Contains(want, effect) })
	if !slices.Equal(got, want) {
		w.t.Errorf("effects %q\nwant %q", w.effects, want)
	}
}
