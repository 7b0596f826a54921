package memoryapi

import (
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
)

// collectorDelay lets the controllers see objects whose owner is gone, as they can in a cluster.
const collectorDelay = 50 * time.Millisecond

func (a *API) collectSoon() {
	if !a.collecting {
		a.collecting = true
		time.AfterFunc(collectorDelay, a.collect)
	}
}

// collect deletes the objects that have lost their namespace or all their owners.
// See attemptToDeleteItem in kubernetes/pkg/controller/garbagecollector.
func (a *API) collect() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.collecting = false
	all := map[types.UID]*revision{}
	for _, objects := range a.live {
		for _, object := range objects {
			all[object.uid] = object
		}
	}
	for _, object := range all {
		owned := slices.ContainsFunc(object.owners, func(ref metav1.OwnerReference) bool {
			owner := all[ref.UID]
			return owner != nil && slices.Contains([]string{"", object.namespace}, owner.namespace)
		})
		if orphan := len(object.owners) > 0 && !owned; orphan || a.namespaceIsMissing(object.namespace) {
			a.remove(object)
		}
	}
}
