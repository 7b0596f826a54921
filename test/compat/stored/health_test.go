//go:build integration

package stored

import (
	"net/http"
	"testing"

	"opdev.io/guestcluster/test/internal/broker"
)

const unavailableAPIService = `{"items": [{"metadata": {"name": "v1.autoscaling"},
  "status": {"conditions": [{"type": "Available", "status": "False"}]}}]}`

// TestStoredHealthBaseline has its own guests and controllers, because it degrades all guests,
// and because a restart saves the minute until the next probe.
func TestStoredHealthBaseline(t *testing.T) {
	const example = "../../../examples/custom-topology/"
	apply(t, "../../../tasks/publish-kubeconfig.yaml", example+"boot-kubernetes.yaml", example+"single-pod-kubernetes.yaml")
	guests := broker.NewGuests(t)
	pools := restore(t, "testdata/c0b44ec/health.jsonl", guests)[0]
	before := pools.Snapshot()
	options := broker.SetOptions{Guests: guests, Namespace: pools.Name}
	controllers := broker.StartSet(t, shared.Config, options)
	pools.RequireKept(before)
	controllers.Stop()

	pools.Patch("ClusterPool/demo-pool", "spec: {paused: true}")
	guests.Respond("/apis/apiregistration.k8s.io/v1/apiservices", http.StatusOK, unavailableAPIService)
	broker.StartSet(t, shared.Config, options)
	pools.AwaitDegraded("demo-pool", "v1.autoscaling")
}
