package broker

import (
	"cmp"
	"slices"
	"time"

	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// These are the rows for hosts in the table of causes in docs/reference/lifecycle.md.
const (
	hostReleased  = "Host released"
	hostRecovered = "Host recovered"
	resetTime     = 2 * time.Hour
)

// resetRequest is the last event after which a host may be cleaned.
type resetRequest struct {
	cause string
	at    time.Time
}

// seeResetRequest notes a release, the end of a pause, and the annotations that recover sets.
func (a *Audit) seeResetRequest(known *auditedHost, h *v1alpha1.Host) {
	applied := slices.ContainsFunc(hostjob.Annotations(), func(key string) bool {
		return known.Annotations[key] != "" && h.Annotations[key] == ""
	})
	a.seePause(known, known.Spec.Paused, h.Spec.Paused)
	switch {
	case applied:
		known.request = resetRequest{hostRecovered, a.now}
	case known.Spec.ConsumerRef != nil && h.Spec.ConsumerRef == nil:
		known.request = resetRequest{hostReleased, a.now}
	}
}

// seePause takes the end of a pause as a request, unless the reset was already too late when the pause began.
func (a *Audit) seePause(h *auditedHost, was, is bool) {
	switch {
	case was == is:
	case is:
		h.paused = a.now
	case h.paused.Sub(h.request.at) < resetTime:
		h.request = resetRequest{hostRecovered, a.now}
	}
}

// seeInventory notes the end of a pause, and a new version of Kubernetes.
func (a *Audit) seeInventory(v *v1alpha1.HostInventory, _ bool) {
	before := cmp.Or(a.inventories[v.UID], v)
	a.inventories[v.UID] = v
	for _, h := range a.hosts {
		if h.Spec.InventoryRef.Name != v.Name {
			continue
		}
		a.seePause(h, before.Spec.Paused, v.Spec.Paused)
		if before.Spec.KubernetesVersion != v.Spec.KubernetesVersion && h.Spec.ConsumerRef != nil {
			cmp.Or(a.clusters[h.Spec.ConsumerRef.UID], &cluster{}).inputsChanged = true
		}
	}
}

// seeReset checks the invariant cause when a run that may clean a host is created.
func (a *Audit) seeReset(h *auditedHost, job hostjob.Reset) {
	if job.VerifyOnly {
		return
	}
	a.Causes[h.request.cause]++
	switch {
	case a.now.Sub(h.request.at) > resetTime+lag:
		a.breach("cause: Host %s is reset %s after the request", h.Name, a.now.Sub(h.request.at))
	case h.Spec.Drain && h.Spec.Reset.Failure != nil:
		a.breach("cause: the reset of the drained Host %s is repeated", h.Name)
	}
}
