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

// FSGroup returns the fsGroup with which a step's pod can write to a new volume. On OpenShift that is the namespace's
// first group: the restricted SCCs accept no other, and an SCC such as nonroot-v2 does not set one by itself.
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

// allocatedGroup returns the namespace's first group, or nil if that is unknown, in which case the SCC chooses.
func (c Clients) allocatedGroup(namespace string) *int64 {
	var group int64
	if ns, err := c.Namespaces.Get(namespace); err != nil {
		return nil
	} else if _, err := fmt.Sscanf(ns.Annotations[groupsAnnotation], "%d", &group); err != nil {
		return nil
	}
	return &group
}
