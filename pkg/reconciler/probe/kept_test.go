package probe

import (
	"context"
	"fmt"
	"net/http"
	"sync/atomic"
	"testing"

	"k8s.io/apimachinery/pkg/types"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"
)

func TestCredentialsAreKeptWhileTheyWork(t *testing.T) {
	var valid, stored atomic.Int32
	var reads, requests atomic.Int32
	ca, o := serve(t, &fakeGuest{version: func(w http.ResponseWriter, r *http.Request) {
		requests.Add(1)
		if r.Header.Get("Authorization") != fmt.Sprint("Bearer token", valid.Load()) {
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		fmt.Fprint(w, `{"gitVersion":"v1"}`)
	}})
	told := make(chan types.NamespacedName, 1)
	pool := Start(t.Context(), o, func(key types.NamespacedName) { told <- key })
	key := types.NamespacedName{Name: "p-0"}
	target := Target{UID: "one", Endpoint: exampleEndpoint, Kubeconfig: func(context.Context) ([]byte, error) {
		reads.Add(1)
		return kubeconfigFor(t, exampleEndpoint, func(c *clientcmdapi.Cluster, user *clientcmdapi.AuthInfo) {
			c.CertificateAuthorityData, user.Token = ca, fmt.Sprint("token", stored.Load())
		}), nil
	}}
	for _, step := range []struct {
		name                    string
		change                  func()
		reads, requests, misses int
	}{
		{"the first probe", func() {}, 1, 1, 0},
		{"the second", func() {}, 0, 1, 0},
		{"a rotated token is no miss", func() { valid.Add(1); stored.Add(1) }, 1, 2, 0},
		{"another instance", func() { target.UID = "two" }, 1, 1, 0},
		{"a forgotten one", func() { pool.Forget(key) }, 1, 1, 0},
		{"a revoked token is tried once", func() { valid.Add(1) }, 1, 1, 1},
	} {
		step.change()
		pool.Request(key, target)
		<-told
		result, _ := pool.Result(key, target.UID)
		got := [3]int{int(reads.Swap(0)), int(requests.Swap(0)), result.Misses}
		if want := [3]int{step.reads, step.requests, step.misses}; got != want {
			t.Errorf("%s: reads, requests and misses are %v, want %v", step.name, got, want)
		}
	}
}
