package publishkubeconfig

import (
	"fmt"
	"net/http"
	"path"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"pgregory.net/rapid"

	"opdev.io/guestcluster/internal/base/topology"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
)

// marketplace serves responses by the last element of their path. An empty one is an error.
type marketplace map[string]string

func (m marketplace) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, served := m[path.Base(r.URL.Path)]
	switch {
	case !served:
		kubernetes(w, r)
	case body == "":
		w.WriteHeader(http.StatusServiceUnavailable)
	default:
		fmt.Fprint(w, body)
	}
}

func catalogIn(state, image string) string {
	return fmt.Sprintf(`{"items":[{"metadata":{"name":"redhat"},"spec":{"image":%q},
		"status":{"connectionState":{"lastObservedState":%q}}}]}`, image, state)
}

const readyPod = `{"items":[{"metadata":{"labels":{"olm.catalogSource":"redhat"}},
	"status":{"conditions":[{"type":"Ready","status":"True"}]}}]}`

func (b *bench) warning() string {
	b.Helper()
	b.run(0, "")
	var secret corev1.Secret
	b.api.Get(secretPath, &secret)
	if len(secret.Data[guestcluster.KubeconfigKey]) == 0 {
		b.Error("the kubeconfig is not published")
	}
	return string(secret.Data[topology.CatalogWarningKey])
}

func TestACatalogThatIsNotReadyOnlyWarns(t *testing.T) {
	const none = `{"items":[]}`
	hub := func(disabled bool) string {
		return fmt.Sprintf(`{"status":{"sources":[{"name":"redhat","status":"Success","disabled":%t}]}}`, disabled)
	}
	for name, tt := range map[string]struct {
		guest marketplace
		want  string
	}{
		"ready":                 {marketplace{"catalogsources": catalogIn("READY", "index"), "pods": readyPod}, ""},
		"in the control plane":  {marketplace{"catalogsources": catalogIn("READY", ""), "pods": none}, ""},
		"disabled":              {marketplace{"catalogsources": none, "cluster": hub(true)}, ""},
		"unreachable":           {marketplace{"catalogsources": catalogIn("TRANSIENT_FAILURE", "")}, "redhat was TRANSIENT_FAILURE"},
		"ready before the boot": {marketplace{"catalogsources": catalogIn("READY", "index"), "pods": none}, "no ready pod"},
		"not created yet":       {marketplace{"catalogsources": none, "cluster": hub(false)}, "redhat did not exist"},
		"an unreadable hub":     {marketplace{"catalogsources": none, "cluster": ""}, "503"},
		"unreadable":            {marketplace{"catalogsources": ""}, "503"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := newBench(t, tt.guest)
			b.secret("demo-0")
			got := b.warning()
			if !strings.Contains(got, tt.want) || (got == "") != (tt.want == "") {
				t.Errorf("the warning is %q, want %q", got, tt.want)
			}
		})
	}
}

func TestASlowCatalogIsAwaitedAndAnOldWarningIsRemoved(t *testing.T) {
	var reads atomic.Int32
	b := newBench(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		state := "CONNECTING"
		if strings.HasSuffix(r.URL.Path, "/catalogsources") && reads.Add(1) > 3 {
			state = "READY"
		}
		marketplace{"catalogsources": catalogIn(state, "")}.ServeHTTP(w, r)
	}))
	b.secret("demo-0")
	b.api.Merge(secretPath, "data: {"+topology.CatalogWarningKey+": b2xk}")
	got := b.warning()
	if got != "" || reads.Load() != 4 {
		t.Errorf("after %d reads, the warning is %q", reads.Load(), got)
	}
}

func TestTheWaitForCatalogsEndsBeforeTheDeadline(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		timeout := time.Duration(rapid.IntRange(1, 4*3600).Draw(t, "timeout")) * time.Second
		left := time.Duration(rapid.Int64Range(2, int64(timeout)).Draw(t, "left"))
		wait := catalogWait(timeout, left)
		if wait >= left || wait < min(10*time.Minute, left/2) {
			t.Fatalf("it waits %s", wait)
		}
	})
}
