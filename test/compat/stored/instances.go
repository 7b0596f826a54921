package stored

import (
	"strings"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// AwaitDegraded waits until a pool withholds its only spare for an unhealthy object.
// The spare still answers, so only its status.healthyAtReady makes that a fault.
func (n Namespace) AwaitDegraded(pool, unhealthy string) {
	n.T.Helper()
	spare := "ClusterInstance/" + pool + "-0"
	n.Await(spare, readyReason, string(v1alpha1.ReasonGuestDegraded))
	message := n.Get(spare, `{.status.conditions[?(@.type=="Ready")].message}`)
	if !strings.Contains(message, unhealthy) {
		n.T.Errorf("%s is withheld with the message %q, want it to name %s", spare, message, unhealthy)
	}
	n.Await("ClusterPool/"+pool, "{.status.availableInstances}", "0")
}

// EndKeeping shortens a pool's keepFailed, and waits until the deletion of its only instance has begun.
// A failed instance without the condition Kept would stay for an hour.
func (n Namespace) EndKeeping(pool string) {
	n.T.Helper()
	n.Patch("ClusterPool/"+pool, "spec: {provisioning: {keepFailed: 1s}}")
	n.AwaitChange("ClusterInstance", "{.items[*].metadata.name}{.items[*].metadata.deletionTimestamp}", pool+"-0")
}
