package bootstrap

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"opdev.io/guestcluster/internal/base/manifest"
)

func TestPatience(t *testing.T) {
	for optional, want := range map[string]string{"invalid": "<nil>", "invalid slow": "<nil>", "slow": "timed out"} {
		simulate(t, "optional: "+optional, func(w *world) {
			w.Patience, w.Manifests.Pending = time.Minute, append(w.Manifests.Pending, testObject("ConfigMap", "invalid"))
			w.Manifests.Optional = func(o manifest.Object) bool { return strings.Contains(optional, o.Name) }
			if err := w.run(); !strings.Contains(fmt.Sprint(err), want) || !w.exists("slow") {
				w.t.Errorf("got %v with %v, want %s", err, w.objects, want)
			}
		})
	}
}

// library-go goes on to the next file after a failure, and then finds that the object of the first exists.
func TestLaterDefinitionReplacesOnlyARejectedOne(t *testing.T) {
	for status, want := range map[int]bool{http.StatusUnprocessableEntity: true, http.StatusForbidden: true, http.StatusServiceUnavailable: false} {
		simulate(t, fmt.Sprint(status), func(w *world) {
			w.files["/pods/api"] = "a"
			w.intercept = func(r *http.Request) (int, string) {
				if r.Method == http.MethodPost {
					body, _ := r.GetBody()
					if text, _ := io.ReadAll(body); bytes.Contains(text, []byte("first")) {
						return status, ""
					}
				}
				return 0, ""
			}
			m := Manifests{Pending: []manifest.Object{testObject("ConfigMap", "a"), testObject("ConfigMap", "a")}}
			m.Pending[0].JSON = []byte(`{"metadata":{"name":"a"},"data":"first"}`)
			_ = m.Try(w.t.Context(), w.Temporary)
			if err := m.Try(w.t.Context(), w.Temporary); (err == nil) != want || w.exists("a") != want {
				w.t.Errorf("got %v with %v", err, w.objects)
			}
		})
	}
}

func TestLoosePodClauses(t *testing.T) {
	for clauses, want := range map[string]string{
		"n": "<nil>", "ns/api,": "<nil>", ":ns/api": "<nil>", "d:Bad/*|ns/api:rest": "<nil>", "d:x/y|": "<nil>", "d:Bad,d:ns/a": "<nil>",
		"api": "api does not exist", "d:x/y:ns/api": "does not exist", "a/b|c/d": "does not select", "ns/API": "does not select", "/api": "does not select",
	} {
		simulate(t, clauses, func(w *world) {
			w.files["/pods/api"], w.podsAt = "a", 0
			required, err := ParseLoosePods(strings.Split(clauses, ","))
			if err == nil {
				err = podsReady(required, "")(w.t.Context(), w.Temporary)
			}
			if !strings.Contains(fmt.Sprint(err), want) {
				w.t.Errorf("got %v, want %s", err, want)
			}
		})
	}
}
