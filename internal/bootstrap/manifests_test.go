package bootstrap

import (
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"strconv"
	"strings"
	"testing"
	"time"

	"opdev.io/guestcluster/internal/base/manifest"
)

func TestBatchesKeepTheOrderThatMatters(t *testing.T) {
	for seed := range uint64(200) {
		random, kinds := rand.New(rand.NewPCG(seed, 0)), []string{"Namespace", "LimitRange", "Pod", "Secret", "ServiceAccount"}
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
				before = before || i < j && a.Kind == "ServiceAccount" && b.Kind == "Secret"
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

func TestEveryFailedManifestIsNamed(t *testing.T) {
	for _, strict := range []bool{false, true} {
		simulate(t, fmt.Sprint("strict is ", strict), func(w *world) {
			w.podsAt, w.Manifests = never, Manifests{Strict: strict}
			for i := range 8 {
				w.Manifests.Pending = append(w.Manifests.Pending, testObject("Machine", strconv.Itoa(i)))
			}
			for _, namespace := range []string{"a", "b"} {
				broken := testObject("ConfigMap", "invalid")
				broken.Namespace, broken.File = namespace, namespace+".yaml"
				w.Manifests.Pending = append(w.Manifests.Pending, broken)
			}
			all, err := w.Manifests.Pending, w.run()
			if err == nil || errors.Is(err, ErrRejected) != strict {
				w.t.Fatalf("got %v", err)
			}
			for _, o := range all {
				logged := strict || strings.Contains(w.log.String(), o.File)
				if !logged || !strings.Contains(err.Error(), o.File) {
					w.t.Errorf("%s is missing from the error or from the log: %v", o.File, err)
				}
			}
		})
	}
}

// The token controller deletes a token Secret whose ServiceAccount does not exist.
func TestATokenSecretWaitsForItsServiceAccount(t *testing.T) {
	token := func(account string) manifest.Object {
		o := testObject("Secret", "token")
		o.JSON = fmt.Appendf(nil, `{"type": "kubernetes.io/service-account-token",
			"metadata": {"name": "token", "annotations": {"kubernetes.io/service-account.name": %q}}}`, account)
		return o
	}
	for name, tt := range map[string]struct {
		objects []manifest.Object
		want    string
	}{
		"the account fails at first":  {[]manifest.Object{testObject("ServiceAccount", "slow"), token("slow")}, "slow token"},
		"the account's file is later": {[]manifest.Object{token("a"), testObject("ServiceAccount", "a")}, "a token"},
		"it is another account":       {[]manifest.Object{testObject("ServiceAccount", "slow"), token("a")}, "token slow"},
	} {
		simulate(t, name, func(w *world) {
			w.files["/pods/api"] = "a"
			w.intercept = func(r *http.Request) (int, string) {
				if r.URL.Path != "/api/v1" {
					return 0, ""
				}
				return http.StatusOK, `{"resources": [{"name": "secrets", "kind": "Secret", "namespaced": true},
					{"name": "serviceaccounts", "kind": "ServiceAccount", "namespaced": true}]}`
			}
			m := Manifests{Pending: tt.objects}
			for m.Try(w.t.Context(), w.Temporary) != nil && time.Since(w.began) < time.Hour {
				time.Sleep(time.Minute)
			}
			got := strings.ReplaceAll(strings.Join(w.effects, " "), " at temporary", "")
			if got != tt.want {
				w.t.Errorf("created %q, want %q", got, tt.want)
			}
		})
	}
}

func TestStrictBelievesOnlyAReadyServer(t *testing.T) {
	simulate(t, "", func(w *world) {
		w.Manifests.Strict, w.readyAt = true, 5*time.Second
		w.intercept = func(r *http.Request) (int, string) {
			if r.Method == http.MethodPost && time.Since(w.began) < w.readyAt {
				return http.StatusUnprocessableEntity, ""
			}
			return 0, ""
		}
		w.must(w.run())
		if !strings.Contains(w.log.String(), "Finished waiting for the manifests\n") {
			t.Errorf("the log does not say that the refusals have ended:\n%s", &w.log)
		}
	})
}
