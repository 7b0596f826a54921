package kit

import (
	"fmt"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"opdev.io/guestcluster/pkg/reconciler/catalog"
)

// qemuGroup is the group with which CDI and KubeVirt read disks.
const qemuGroup int64 = 107

// groupsAnnotation has the groups that OpenShift has allocated to a namespace, such as 1000650000/10000.
const groupsAnnotation = "openshift.io/sa.scc.supplemental-groups"

// FSGroup lets the steps in a namespace write a new volume. OpenShift's restricted SCCs accept only the
// namespace's first group, and assign it. An SCC that allows a fixed user, such as nonroot-v2, assigns none.
func (c Clients) FSGroup(namespace string) (*int64, error) {
	for _, resource := range []schema.GroupVersionResource{
		{Group: "route.openshift.io", Version: "v1", Resource: "routes"},
		{Group: "security.openshift.io", Version: "v1", Resource: "securitycontextconstraints"},
	} {
		if openShift, err := catalog.Serves(c.Kube.Discovery(), resource); openShift || err != nil {
			return c.allocatedGroup(namespace), err
		}
	}
	return new(qemuGroup), nil
}

// allocatedGroup returns nil if it is unknown, which leaves the choice to the SCC.
func (c Clients) allocatedGroup(namespace string) *int64 {
	var group int64
	if ns, err := c.Namespaces.Get(namespace); err != nil {
		return nil
	} else if _, err := fmt.Sscanf(ns.Annotations[groupsAnnotation], "%d", &group); err != nil {
		return nil
	}
	return &group
}
