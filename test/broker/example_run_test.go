//go:build integration

package broker_test

import (
	"context"
	"errors"
	"log"
	"path/filepath"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// exampleWorld has a pool with one spare. The variable KUBECONFIG names a user with the role edit.
func exampleWorld(t *testing.T) *world {
	w := running(t, nil)
	w.pool(size(1, 1))
	w.available(1)
	user := w.server.Tenant(t, w.namespace, "edit")
	config := clientcmdapi.NewConfig()
	config.Clusters["a"] = &clientcmdapi.Cluster{Server: user.Host, CertificateAuthorityData: user.CAData}
	config.AuthInfos["a"] = &clientcmdapi.AuthInfo{ClientCertificateData: user.CertData, ClientKeyData: user.KeyData}
	config.Contexts["a"] = &clientcmdapi.Context{Cluster: "a", AuthInfo: "a", Namespace: w.namespace}
	config.CurrentContext = "a"
	file := filepath.Join(t.TempDir(), "kubeconfig")
	w.succeeds(clientcmd.WriteToFile(*config, file))
	t.Setenv("KUBECONFIG", file)
	return w
}

// onlyLeaseIsReleased waits until the namespace's one lease is Released.
func (w *world) onlyLeaseIsReleased() {
	w.t.Helper()
	leases, err := w.leases.List(w.t.Context(), metav1.ListOptions{})
	w.succeeds(err)
	if len(leases.Items) != 1 {
		w.t.Fatalf("there are %d leases", len(leases.Items))
	}
	w.phase(leases.Items[0].Name, v1alpha1.LeaseReleased)
}

func TestTheExampleLeasesAndReleases(t *testing.T) {
	w := exampleWorld(t)
	spare := w.slot(0)
	t.Setenv("POOL", poolName)
	var printed strings.Builder
	defer log.SetOutput(log.Writer())
	log.SetOutput(&printed)
	Example()
	if !strings.HasSuffix(printed.String(), "leased "+spare.Status.APIEndpoint+"\n") {
		t.Errorf("the example printed %q for the cluster at %s", &printed, spare.Status.APIEndpoint)
	}
	w.onlyLeaseIsReleased()
	w.destroyed(spare)
}

func TestTheExampleReleasesAfterAnInterrupt(t *testing.T) {
	w := exampleWorld(t)
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	err := withCluster(ctx, poolName, func(*rest.Config) error {
		interrupt()
		return ctx.Err()
	})
	if !errors.Is(err, context.Canceled) {
		t.Errorf("got %v", err)
	}
	w.onlyLeaseIsReleased()
}
