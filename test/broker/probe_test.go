package broker_test

import (
	"net/http"
	"path"
	"sync/atomic"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func TestProbesSeldomReadTheKubeconfig(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		var reads atomic.Int32
		w := newWorld(t, nil)
		w.start(hookRequests(func(r *http.Request) *http.Response {
			if r.Method == http.MethodGet && path.Base(path.Dir(r.URL.Path)) == "secrets" {
				reads.Add(1)
			}
			return nil
		}))
		t.Cleanup(w.giveBack)
		w.pool(size(1, 1))
		w.available(1)
		reads.Store(0)
		time.Sleep(time.Hour)
		if n := reads.Load(); n > 6 {
			t.Errorf("an idle spare caused %d reads of Secrets in an hour, want at most 6", n)
		}

		spare := w.slot(0)
		if err := w.server.Kube.CoreV1().Secrets(w.namespace).Delete(t.Context(), spare.KubeconfigSecretName(), metav1.DeleteOptions{}); err != nil {
			t.Fatal(err)
		}
		time.Sleep(12 * time.Minute)
		w.instanceCondition(spare.Name, v1alpha1.ConditionReady, v1alpha1.ReasonGuestAPIUnreachable)
	})
}
