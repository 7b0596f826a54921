package catalog

import (
	"cmp"
	"fmt"
	"sync"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"opdev.io/guestcluster/internal/base/topology"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// VirtualizationPause is how old an answer about KubeVirt and CDI may be, and
// how often one that waits for them should ask.
const VirtualizationPause = time.Minute

// VirtualizationError says which API is missing that instances of a type are made of.
type VirtualizationError struct {
	Type v1alpha1.ClusterType
	// API is group and version, and what is missing of it.
	API string
}

func (e *VirtualizationError) Error() string {
	install := cmp.Or(topology.Of(e.Type).Operator, "OpenShift Virtualization (KubeVirt and CDI)")
	return fmt.Sprintf("the cluster does not serve %s: install %s", e.API, install)
}

// Reason is the condition reason that says so.
func (e *VirtualizationError) Reason() v1alpha1.Reason {
	return cmp.Or(topology.Of(e.Type).OperatorMissing, v1alpha1.ReasonVirtualizationMissing)
}

// virtualization remembers for a while whether the APIs are served. A cached
// answer decides nothing that must be right: a create tells.
type virtualization struct {
	discovery Discovery

	mu      sync.Mutex
	answers map[v1alpha1.ClusterType]answer
}

type answer struct {
	asked time.Time
	err   error
}

// CheckVirtualization says whether the cluster serves what instances of a type
// are made of. The error is a *VirtualizationError when it does not.
func (v *virtualization) CheckVirtualization(kind v1alpha1.ClusterType, now time.Time) error {
	if len(topology.Of(kind).Kinds) == 0 {
		return nil
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	last, known := v.answers[kind]
	if !known || now.Sub(last.asked) >= VirtualizationPause {
		err := v.ask(kind)
		if Reason(err) == "" && err != nil {
			return err // it is not known: ask again the next time
		}
		if v.answers == nil {
			v.answers = map[v1alpha1.ClusterType]answer{}
		}
		last = answer{now, err}
		v.answers[kind] = last
	}
	return last.err
}

func (v *virtualization) ask(kind v1alpha1.ClusterType) error {
	for api, resources := range topology.Of(kind).APIs() {
		served, err := served(v.discovery, api)
		if apierrors.IsNotFound(err) {
			return &VirtualizationError{Type: kind, API: api}
		}
		if err != nil {
			return fmt.Errorf("discover API %s: %w", api, err)
		}
		if !served.HasAll(resources...) {
			return &VirtualizationError{Type: kind, API: api + " with " + fmt.Sprint(resources)}
		}
	}
	return nil
}
