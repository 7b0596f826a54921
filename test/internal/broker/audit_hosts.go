package broker

import (
	"encoding/json"
	"slices"
	"strings"
	"time"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"

	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	infrav1 "opdev.io/guestcluster/pkg/apis/infrastructure/v1alpha1"
	"opdev.io/guestcluster/pkg/runs"
)

// auditedHost is a Host with what has happened under its current claim.
type auditedHost struct {
	*v1alpha1.Host
	// resets holds the job IDs of the reset runs; verified is set when one has passed.
	resets   []string
	verified bool
	request  resetRequest
	// paused is the start of its latest pause.
	paused time.Time
}

// seeHost checks invariants 14, 15 and 17 on a write of a Host.
func (a *Audit) seeHost(h *v1alpha1.Host, gone bool) {
	known := a.hosts[h.UID]
	if gone {
		delete(a.hosts, h.UID)
		return
	}
	if known == nil {
		a.hosts[h.UID] = &auditedHost{Host: h}
		return
	}
	was, is, phase := known.Spec, h.Spec, known.Status.Phase
	a.seeResetRequest(known, h)
	known.Host = h
	switch {
	case is.ConsumerRef == nil || ptr.Equal(was.ConsumerRef, is.ConsumerRef):
	case was.ConsumerRef != nil:
		a.breach("14: Host %s passed from %s to %s", h.Name, was.ConsumerRef.Name, is.ConsumerRef.Name)
	case was.Claim != nil || phase != v1alpha1.HostAvailable:
		a.breach("15: Host %s was reserved while %s, with claim %v", h.Name, phase, was.Claim)
	}
	switch {
	case was.Claim != nil && is.Claim == nil:
		if !known.verified {
			a.breach("15: Host %s lost its claim without a verified reset", h.Name)
		}
		if i := a.activeConsumer(was.Claim.ConsumerUID); i != nil && i.Status.ReadyTime != nil && releasedEarly(i, h) {
			a.breach("9: instance %s was Ready before its bootstrap Host %s was reset", i.Name, h.Name)
		}
		known.resets, known.verified = nil, false
	case was.Claim == nil && is.Claim != nil && is.ConsumerRef != nil:
		if i := a.activeConsumer(is.ConsumerRef.UID); i != nil {
			if reserved, _ := a.hostsOf(i); reserved < wantedHosts(i) {
				a.breach("17: Host %s was claimed with %d of %d hosts reserved", h.Name, reserved, wantedHosts(i))
			}
		}
	case was.Reset == nil && is.Reset != nil && is.Reset.Mode == v1alpha1.HostResetNormal:
		if !a.released(h, was.ConsumerRef) {
			a.breach("15: Host %s is reset although no consumer released it", h.Name)
		}
	}
}

// released says whether a consumer has ended, or has recorded the release of its bootstrap host.
func (a *Audit) released(h *v1alpha1.Host, ref *v1alpha1.HostConsumer) bool {
	if ref != nil && a.machines[ref.UID] != nil {
		return a.machines[ref.UID].DeletionTimestamp != nil
	}
	if ref == nil || a.instances[ref.UID] == nil {
		return false
	}
	i := a.activeConsumer(ref.UID)
	return i == nil || (ref.Role == v1alpha1.HostRoleBootstrap && releasedEarly(i, h))
}

func releasedEarly(i *v1alpha1.ClusterInstance, h *v1alpha1.Host) bool {
	s := i.Status.Host
	return i.IsProvisioned() && s != nil && s.ReleasedHost != nil && s.ReleasedHost.UID == h.UID
}

func (a *Audit) activeConsumer(uid types.UID) *v1alpha1.ClusterInstance {
	if i := a.instances[uid]; i != nil && i.DeletionTimestamp == nil && !i.IsFailed() {
		return i
	}
	return nil
}

func wantedHosts(i *v1alpha1.ClusterInstance) int32 {
	t, wanted := i.Spec.Template.Host, int32(1)
	if t.ControlPlane != nil {
		wanted = ptr.Deref(t.ControlPlane.Replicas, 1)
	}
	if t.Workers != nil {
		wanted += ptr.Deref(t.Workers.Replicas, 1)
	}
	if t.Pivots() {
		wanted++
	}
	return wanted
}

func (a *Audit) hostsOf(consumer metav1.Object) (reserved, claimed int32) {
	for _, h := range a.hosts {
		if ref := h.Spec.ConsumerRef; ref != nil && ref.UID == consumer.GetUID() {
			reserved++
			if h.Spec.Claim != nil {
				claimed++
			}
		}
	}
	return reserved, claimed
}

func (a *Audit) seeConsumerGone(i *v1alpha1.ClusterInstance) {
	if _, claimed := a.hostsOf(i); claimed > 0 {
		a.breach("15: instance %s is gone and did not release %d hosts", i.Name, claimed)
	}
}

// seeHostRun checks invariants 15, 17 and 19 on a run that has not started.
func (a *Audit) seeHostRun(run *pipelinev1.PipelineRun, gone bool) {
	owner := metav1.GetControllerOf(run)
	if gone || owner == nil || run.HasStarted() {
		return
	}
	if i := a.instances[owner.UID]; i != nil && i.Spec.Template.Host != nil {
		if _, claimed := a.hostsOf(i); claimed != wantedHosts(i) {
			a.breach("17: run %s starts with %d of %d hosts claimed", run.Name, claimed, wantedHosts(i))
		}
	}
	if owner.Kind == infrav1.MachineKind {
		a.seeMachineRun(run.Name, owner.UID)
	}
	h := a.hosts[owner.UID]
	if h == nil {
		return
	}
	var job hostjob.Reset
	if json.Unmarshal(runs.HostJob(run), &job) != nil || h.Spec.Reset == nil || h.Spec.Reset.HostUID != h.UID || !ptr.Equal(job.Host.Claim, h.Spec.Claim) {
		a.breach("15: run %s resets Host %s without a request for its claim", run.Name, h.Name)
		return
	}
	a.seeReset(h, job)
	h.resets = append(h.resets, job.ID)
	for key, other := range a.runs {
		if strings.HasPrefix(key, string(h.Spec.Claim.ConsumerUID)+"/") && !other.ended && !other.gone {
			a.breach("19: Host %s is reset while a run of its consumer is active", h.Name)
		}
	}
}

// seeHostState notes the reports of resets.
func (a *Audit) seeHostState(state *corev1.ConfigMap, _ bool) {
	var report hostjob.Report
	if json.Unmarshal([]byte(state.Data[hostjob.ReportKey]), &report) != nil {
		return
	}
	for _, h := range a.hosts {
		if h.StateName() == state.Name && slices.Contains(h.resets, report.ID) {
			h.verified = report.Problem == nil
		}
	}
}
