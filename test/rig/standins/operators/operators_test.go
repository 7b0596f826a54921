//go:build integration

package operators

import (
	"context"
	"regexp"
	"testing"
	"time"

	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/rest"

	"opdev.io/guestcluster/internal/cli/check"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/rig/apiserver"
	"opdev.io/guestcluster/test/rig/standins/crds"
)

func TestCheckTellsOperatorsFromTheirCRDs(t *testing.T) {
	server, err := apiserver.Start(t.Context(), apiserver.Options{Log: t.Logf})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = server.Stop() })
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	client := dynamic.NewForConfigOrDie(server.Config)
	kinds, err := crds.Manifests()
	if err != nil {
		t.Fatal(err)
	}
	for _, kind := range kinds {
		if err := apply(ctx, client, string(kind)); err != nil {
			t.Fatal(err)
		}
	}
	httpClient, err := rest.HTTPClientFor(server.Config)
	if err != nil {
		t.Fatal(err)
	}
	await := func(want string) {
		t.Helper()
		for text := ""; !regexp.MustCompile(want).MatchString(text); time.Sleep(100 * time.Millisecond) {
			report, err := check.Run(ctx, server.Config, httpClient, check.Request{Namespace: "default", Types: []v1alpha1.ClusterType{v1alpha1.TypeHCP}})
			if err != nil {
				t.Fatalf("%v; want %q in:\n%s", err, want, text)
			}
			text = report.Text()
		}
	}
	await("(?s)warn +Load balancer.*fail +KubeVirt operator.*fail +CDI operator.*fail +HyperShift operator: there is no Deployment")
	Simulated{KubeVirt: true, HyperShift: true, Pause: "pause"}.Install(ctx, client)
	// No node runs HyperShift's pod here.
	await("(?s)pass +KubeVirt operator.*pass +CDI operator.*fail +HyperShift operator: its Deployment has no available replica")
}
