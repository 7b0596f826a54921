package bundle

import (
	"k8s.io/apimachinery/pkg/runtime/schema"

	"opdev.io/guestcluster/pkg/reconciler/catalog"
)

// qemuGroup is the group with which CDI and KubeVirt read disks.
const qemuGroup int64 = 107

// fsGroup lets steps write a new volume. It is nil on OpenShift, which assigns one and rejects others.
func (r *Reconciler) fsGroup() (*int64, error) {
	for _, resource := range []schema.GroupVersionResource{
		{Group: "route.openshift.io", Version: "v1", Resource: "routes"},
		{Group: "security.openshift.io", Version: "v1", Resource: "securitycontextconstraints"},
	} {
		if openShift, err := catalog.Serves(r.clients.Kube.Discovery(), resource); openShift || err != nil {
			return nil, err
		}
	}
	return new(qemuGroup), nil
}
