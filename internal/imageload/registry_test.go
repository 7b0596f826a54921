package imageload

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-containerregistry/pkg/name"
	"github.com/google/go-containerregistry/pkg/registry"
	"github.com/google/go-containerregistry/pkg/v1/remote"
)

// testRegistry serves TLS. Once it has its images, intercept may answer in its place.
type testRegistry struct {
	*httptest.Server
	host      string
	intercept func(http.ResponseWriter, *http.Request) (answered bool)
}

func newRegistry(t *testing.T, images map[string]remote.Taggable) *testRegistry {
	discard := log.New(io.Discard, "", 0)
	r, store := &testRegistry{}, registry.New(registry.Logger(discard))
	r.Server = httptest.NewUnstartedServer(http.HandlerFunc(func(out http.ResponseWriter, request *http.Request) {
		if r.intercept == nil || !r.intercept(out, request) {
			store.ServeHTTP(out, request)
		}
	}))
	r.Config.ErrorLog = discard
	r.StartTLS()
	t.Cleanup(r.Close)
	r.host = r.Listener.Addr().String()
	for tag, image := range images {
		check(remote.Push(must(name.NewTag(r.host+"/"+tag)), image, remote.WithTransport(r.Client().Transport)))
	}
	return r
}

func (r *testRegistry) sources(args ...string) Sources {
	return Sources{Args: args, RegistryCA: certificateOf(r.Server)}
}

// setLogins replaces those of whoever runs the test.
func setLogins(t *testing.T, auths string) {
	dir := t.TempDir()
	check(os.WriteFile(filepath.Join(dir, "config.json"), []byte(`{"auths":{`+auths+`}}`), 0o600))
	t.Setenv("DOCKER_CONFIG", dir)
}

func TestRegistry(t *testing.T) {
	index := indexOf(armApp, app)
	r, w := newRegistry(t, map[string]remote.Taggable{"team/app:1": index, "one:1": app}), newWorld(t, "amd64", "amd64")
	repository, digest := r.host+"/team/app", "@"+must(index.Digest()).String()
	var downloads atomic.Int32
	r.intercept = func(out http.ResponseWriter, request *http.Request) bool {
		if user, password, _ := request.BasicAuth(); user+":"+password != "ci:secret" {
			out.Header().Set("WWW-Authenticate", `Basic realm="test"`)
			out.WriteHeader(http.StatusUnauthorized)
			return true
		}
		if strings.HasSuffix(request.URL.Path, filepath.Base(layerPath(app, 1))) {
			downloads.Add(1)
		}
		return false
	}
	setLogins(t, "")
	wantError(t, w.load(r.sources(repository+":1")), "team/app:1: .*denied access.*docker login "+r.host+".*docker save")
	setLogins(t, fmt.Sprintf(`%q:{"username":"other","password":"other"}`, r.host+"/team"))
	wantError(t, w.load(r.sources(repository+":1")), "denied access.*your login for "+r.host+"/team")

	setLogins(t, fmt.Sprintf(`%q:{"username":"other","password":"other"},%q:{"auth":%[3]q},%[4]q:{"auth":%[3]q}`,
		r.host, r.host+"/team", base64.StdEncoding.EncodeToString([]byte("ci:secret")), r.host+"/one"))
	wantError(t, w.load(r.sources(repository+":2")), "team/app:2: "+r.host+" has no such image")
	wantError(t, w.load(r.sources(repository+".tra")), "app.tra: no archive or OCI directory has this name, so it was read as the image "+repository+".tra:latest: .*has no such image")
	wantError(t, w.load(Sources{Args: []string{repository + ":1"}}), "system's trust store, with SSL_CERT_FILE, or")
	check(w.load(r.sources(repository + digest)))
	w.wantImage("n1", repository+digest, app)
	check(w.load(r.sources(repository+":other"+digest, "app:dev="+r.host+"/one:1")))
	w.wantImage("n1", repository+":other", app)
	w.wantImage("n1", appName, app)
	if n := downloads.Load(); n != 1 {
		t.Errorf("a layer was downloaded %d times for two nodes and three images", n)
	}
}

func TestAWebPageIsNotTakenForAnImage(t *testing.T) {
	setLogins(t, "")
	r, w := newRegistry(t, nil), newWorld(t, "amd64")
	r.intercept = func(out http.ResponseWriter, _ *http.Request) bool {
		fmt.Fprint(out, "<html>Down for maintenance</html>")
		return true
	}
	wantError(t, w.load(r.sources(r.host+"/app:1")), r.host+" sent a web page")
}

func TestDamagedDownloadGetsNoName(t *testing.T) {
	setLogins(t, "")
	r, w := newRegistry(t, map[string]remote.Taggable{"app:1": app}), newWorld(t, "amd64", "amd64")
	blob := string(must(io.ReadAll(must(must(app.Layers())[1].Compressed()))))
	for served, want := range map[string]string{flipped(blob): "error verifying sha256 checksum", blob[:30]: "unexpected EOF"} {
		r.intercept = func(out http.ResponseWriter, request *http.Request) bool {
			hit := strings.HasSuffix(request.URL.Path, filepath.Base(layerPath(app, 1)))
			if hit {
				out.Header().Set("Content-Length", fmt.Sprint(len(blob)))
				_, _ = io.WriteString(out, served)
			}
			return hit
		}
		wantError(t, w.load(r.sources(r.host+"/app:1")), "^"+r.host+"/app:1: the download of a layer failed: "+want)
		if names := keys(w.node("n0"), "images"); len(names) > 0 {
			t.Errorf("the node has %q", names)
		}
	}
}

func TestABrokenDownloadIsRepeatedOnANewConnection(t *testing.T) {
	setLogins(t, "")
	r, w := newRegistry(t, map[string]remote.Taggable{"app:1": app}), newWorld(t, "amd64")
	var connections sync.Map
	var broke atomic.Bool
	r.intercept = func(out http.ResponseWriter, request *http.Request) bool {
		_, reused := connections.LoadOrStore(request.RemoteAddr, true)
		if reused {
			t.Errorf("%s uses an earlier connection, which a change of network would leave silent", request.URL)
		}
		hit := strings.HasSuffix(request.URL.Path, filepath.Base(layerPath(app, 1))) && !broke.Swap(true)
		if hit {
			out.Header().Set("Content-Length", fmt.Sprint(must(must(app.Layers())[1].Size())))
		}
		return hit
	}
	err := w.load(r.sources(r.host + "/app:1"))
	if err != nil {
		t.Fatal(err)
	}
	w.wantImage("n0", r.host+"/app:1", app)
}

func TestPlainHTTPAdviceNamesTheFlags(t *testing.T) {
	r := repository{Repository: must(name.NewRepository("registry.example/app"))}
	wantError(t, r.explain(http.ErrSchemeMismatch), "load --plain-http, run --load-plain-http, or the Task's param plain-http")
}

func TestStalledDownload(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		silent, _ := io.Pipe()
		_, err := io.ReadAll(download{watchedBody{silent}})
		wantError(t, err, "download of a layer failed: the registry sent nothing for 2m")
	})
}

func TestARegistryThatStopsAnswering(t *testing.T) {
	stall := func(out http.ResponseWriter, request *http.Request) {
		_ = http.NewResponseController(out).Flush()
		<-request.Context().Done()
	}
	for name, tt := range map[string]struct {
		manifest http.HandlerFunc
		want     string
		fallback bool
	}{
		"a manifest that stalls is an error": {manifest: stall, want: "the registry sent nothing for 2m"},
		"without an answer, a local image may be taken": {
			manifest: func(_ http.ResponseWriter, request *http.Request) { <-request.Context().Done() },
			want:     "timeout awaiting response headers", fallback: true,
		},
		"slow retries still end in the registry's own error": {
			manifest: func(out http.ResponseWriter, _ *http.Request) {
				time.Sleep(time.Minute)
				out.WriteHeader(http.StatusGatewayTimeout)
			},
			want: "504",
		},
	} {
		t.Run(name, func(t *testing.T) {
			setLogins(t, "")
			synctest.Test(t, func(t *testing.T) {
				mux := http.NewServeMux()
				mux.Handle("/v2/app/manifests/", tt.manifest)
				mux.HandleFunc("/v2/{$}", func(http.ResponseWriter, *http.Request) {})
				// The server's transport has a network in memory, on which the simulated clock can advance.
				usual := remote.DefaultTransport
				remote.DefaultTransport = httptest.NewTestServer(t, mux).Client().Transport
				defer func() { remote.DefaultTransport = usual }()
				ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
				defer cancel()
				_, err := readRegistry(ctx, &Sources{}, "localhost:5000/app:1", quiet)
				wantError(t, err, tt.want)
				if _, fallback := errors.AsType[notSupplied](err); fallback != tt.fallback {
					t.Errorf("a local image may be taken: got %t, want %t", fallback, tt.fallback)
				}
			})
		})
	}
}

type recorder struct{ urls []string }

func (r *recorder) RoundTrip(request *http.Request) (*http.Response, error) {
	r.urls = append(r.urls, request.URL.String())
	return nil, context.Canceled
}

func TestOnlyLoopbackMayUseHTTP(t *testing.T) {
	var sent recorder
	for _, url := range []string{"http://192.0.2.1", "http://registry.local", "http://localhost:5000", "http://[::1]:5000", "https://registry.example"} {
		_, _ = secureTransport{&sent}.RoundTrip(must(http.NewRequest(http.MethodGet, url, nil)))
	}
	if got, want := strings.Join(sent.urls, " "), "http://localhost:5000 http://[::1]:5000 https://registry.example"; got != want {
		t.Errorf("sent requests to %s, want %s", got, want)
	}
}
