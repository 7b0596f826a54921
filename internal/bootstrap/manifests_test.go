package bootstrap

import (
	"io"
	"math/rand/v2"
	"net/http"
	"strconv"
	"testing"

	"opdev.io/guestcluster/internal/base/manifest"
)

func TestBatchesKeepTheOrderThatMatters(t *testing.T) {
	for seed := range uint64(200) {
		random, kinds := rand.New(rand.NewPCG(seed, 0)), []string{"Namespace", "LimitRange", "Pod", "Secret"}
		objects := make([]manifest.Object, 12)
		for i := range objects {
			objects[i] = testObject(kinds[random.IntN(len(kinds))], strconv.Itoa(random.IntN(4)))
			objects[i].File = strconv.Itoa(i)
		}
		batchOf := map[string]int{}
		for n, batch := range batches(objects, seed%2 == 0) {
			for _, o := range batch {
				batchOf[o.File] = n + 1
			}
		}
		for i, a := range objects {
			for j, b := range objects {
				before := i < j && a.Key() == b.Key() ||
					b.Kind != "Namespace" && (a.Kind == "Namespace" || i < j && (a.Kind == "LimitRange" || b.Kind == "LimitRange"))
				if batchOf[a.File] == 0 || before && batchOf[a.File] >= batchOf[b.File] {
					t.Fatalf("seed %d: %s is in batch %d and %s in batch %d", seed, a.Key(), batchOf[a.File], b.Key(), batchOf[b.File])
				}
			}
		}
	}
}

func TestCreation(t *testing.T) {
	simulate(t, "an object that someone else just created gets its status", func(w *world) {
		var written []byte
		w.files["/pods/api"], w.objects["raced"] = "a", true
		w.intercept = func(r *http.Request) (int, string) {
			if r.Method != http.MethodPut {
				return 0, ""
			}
			written, _ = io.ReadAll(r.Body)
			return http.StatusOK, "{}"
		}
		m := Manifests{Pending: []manifest.Object{testObject("ConfigMap", "raced")}}
		m.Pending[0].JSON = []byte(`{"metadata":{"name":"raced"},"status":{"a":1}}`)
		w.must(m.Try(w.t.Context(), w.Temporary))
		if string(written) != `{"status":{"a":1}}` {
			w.t.Errorf("wrote %s", written)
		}
	})
	// openshift/library-go, pkg/client/openshiftrestmapper: this kind is served long before it is discoverable.
	simulate(t, "SecurityContextConstraints need no discovery", func(w *world) {
		w.intercept = func(r *http.Request) (int, string) {
			if r.URL.Path == "/apis/security.openshift.io/v1/securitycontextconstraints" {
				return http.StatusCreated, "{}"
			}
			return http.StatusServiceUnavailable, ""
		}
		m := Manifests{Pending: []manifest.Object{testObject("SecurityContextConstraints", "restricted")}}
		m.Pending[0].APIVersion = "security.openshift.io/v1"
		w.must(m.Try(w.t.Context(), w.Temporary))
	})
}
