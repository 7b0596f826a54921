package plan

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"
	"strconv"
	"time"

	"k8s.io/apimachinery/pkg/api/validate/content"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/base/backoff"
	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/internal/host/hostreset"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

const (
	maxCheckBatch     = 50
	firstCheckBackoff = 15 * time.Second
	// checkInterval is the longest backoff, and the interval for Available hosts.
	checkInterval = 10 * time.Minute
	// checkLifetime is how long a check that has passed allows an allocation.
	checkLifetime = 24 * time.Hour
)

// checkInputs hashes the settings whose change invalidates a check.
func (f HostFacts) checkInputs() string {
	t := hostjob.NewTarget(f.Inventory, f.Host)
	inputs := fmt.Appendf(nil, "%v %v %v%s", t.Server, t.Bastion, f.Inventory.Spec.RegenerateMachineID, t.NodeAddress)
	if t.FollowsSSH() { // the checks of earlier releases stay valid
		inputs = append(inputs, t.NodeAddressSource...)
	}
	sum := sha256.Sum256(inputs)
	return fmt.Sprintf("%x", sum[:8])
}

func (f HostFacts) checked() bool {
	check := f.Host.Status.LastCheck
	return check != nil && check.Inputs == f.checkInputs()
}

// checkOutdated is true for a check as old as one from a restored snapshot of etcd. The host may have joined a cluster
// since then, and an SSHMachine that gets it would delete its Node. The next check is already due.
func checkOutdated(h *v1alpha1.Host, now time.Time) bool {
	return now.Sub(h.Status.LastCheck.Time.Time) > checkLifetime
}

// LoginFailed says whether the host is Unavailable because its last check got no root shell with these credentials.
func (f HostFacts) LoginFailed() bool {
	check := f.Host.Status.LastCheck
	return check != nil && loginProblem(check.Problem) && hostIsIdle(f.Host) && f.checked()
}

func loginProblem(p *v1alpha1.HostProblem) bool {
	return p != nil && (p.Reason == v1alpha1.ReasonAuthenticationFailed || p.Reason == v1alpha1.ReasonSudoFailed)
}

// DueChecks returns the hosts to check now, by credentials Secret, and the time
// until the next other host is due. A batch also takes hosts that are almost due.
func DueChecks(hosts []HostFacts, now time.Time) (batches map[string][]HostFacts, next time.Duration) {
	type pending struct {
		facts HostFacts
		wait  time.Duration
	}
	var queue []pending
	for _, f := range hosts {
		if wait, ok := f.nextCheck(now); ok {
			queue = append(queue, pending{f, wait})
		}
	}
	slices.SortStableFunc(queue, func(a, b pending) int { return cmp.Compare(a.wait, b.wait) })
	batches, next = map[string][]HostFacts{}, checkInterval
	for _, p := range queue {
		secret := hostjob.NewTarget(p.facts.Inventory, p.facts.Host).Credentials
		if size := len(batches[secret]); size < maxCheckBatch && (p.wait <= 0 || (size > 0 && p.wait < firstCheckBackoff)) {
			batches[secret] = append(batches[secret], p.facts)
		} else if p.wait > 0 {
			next = min(next, p.wait)
		}
	}
	return batches, next
}

// nextCheck says how long it is until the host's next check, zero or less if it is due.
// It returns false for a host that must not be checked.
func (f HostFacts) nextCheck(now time.Time) (time.Duration, bool) {
	h := f.Host
	if !hostIsIdle(h) || f.paused() || h.DeletionTimestamp != nil || !metav1.IsControlledBy(h, f.Inventory) {
		return 0, false
	}
	if !f.checked() {
		return -checkInterval, true // ahead of repeated checks
	}
	check, wait := h.Status.LastCheck, checkInterval
	if check.Problem != nil || f.Duplicate() != nil {
		wait = checkBackoff(check.Failures)
	}
	return check.Time.Add(wait).Sub(now), true
}

func checkBackoff(failures int32) time.Duration {
	return backoff.Doubled(firstCheckBackoff, checkInterval, failures-1)
}

// CheckTarget describes the host for a check run. Its Revision changes with the
// credentials or the bastion, when a result is recorded, and while the host is in use or drained.
func (f HostFacts) CheckTarget() hostjob.CheckTarget {
	unpinned := HostFacts{Host: f.Host.DeepCopy(), Inventory: f.Inventory}
	unpinned.Host.Spec.HostKey, unpinned.Host.Spec.BastionHostKey = "", ""
	last := cmp.Or(f.Host.Status.LastCheck, &v1alpha1.HostCheck{})
	return hostjob.CheckTarget{
		Target:              hostjob.NewTarget(f.Inventory, f.Host),
		Revision:            fmt.Sprintf("%s/%s/%s/%t", f.Host.UID, last.ID, unpinned.checkInputs(), hostIsIdle(f.Host)),
		RegenerateMachineID: f.Inventory.Spec.RegenerateMachineID && f.State().Reason == v1alpha1.ReasonDuplicateMachineID,
	}
}

// Record returns a copy of the Host with a report's keys, facts and result.
func (f HostFacts) Record(report hostjob.Report, now time.Time) *v1alpha1.Host {
	h := f.Host.DeepCopy()
	f.Host = h
	h.Spec.HostKey = cmp.Or(report.HostKey, h.Spec.HostKey)
	h.Spec.BastionHostKey = cmp.Or(report.BastionHostKey, h.Spec.BastionHostKey)
	if info := report.NodeInfo; info != nil {
		h.Spec.MachineID, h.Status.NodeInfo = info.MachineID, info
		setFactLabels(h, info)
	}
	check := &v1alpha1.HostCheck{ID: report.ID, Time: metav1.NewTime(now), Inputs: f.checkInputs(), Problem: bounded(report.Problem)}
	if report.Problem != nil || f.Duplicate() != nil {
		check.Failures = 1
		if f.checked() {
			check.Failures += h.Status.LastCheck.Failures
		}
	}
	h.Status.LastCheck = check
	return h
}

// bounded shortens a problem's message, to leave room for the remedy in a condition.
func bounded(p *v1alpha1.HostProblem) *v1alpha1.HostProblem {
	if p = p.DeepCopy(); p != nil {
		p.Message = v1alpha1.Truncate(p.Message, 700)
	}
	return p
}

// setFactLabels omits facts that are no valid label value.
func setFactLabels(h *v1alpha1.Host, info *v1alpha1.HostNodeInfo) {
	for name, value := range map[string]string{
		"architecture":     info.Architecture,
		"operating-system": info.OperatingSystem,
		"hostname":         info.Hostname,
		"interface":        info.Interface,
		"cpus":             strconv.Itoa(int(info.CPUs)),
		"memory-gib":       strconv.FormatInt((info.MemoryMiB+1023)/1024, 10),
		"root-volume-gib":  strconv.FormatInt(info.RootVolumeGiB, 10),
	} {
		key := guestcluster.GroupName + "/" + name
		delete(h.Labels, key)
		if value != "" && len(content.IsLabelValue(value)) == 0 {
			metav1.SetMetaDataLabel(&h.ObjectMeta, key, value)
		}
	}
}

// EndReset returns a copy of the Host after its reset run ended. Only a report
// without a problem removes the claim (invariant 15). Without a report, cause
// says why; the run is repeated unless it timed out.
func (f HostFacts) EndReset(report *hostjob.Report, cause string, timedOut bool, now time.Time) *v1alpha1.Host {
	h := f.Host.DeepCopy()
	switch reset := h.Spec.Reset; {
	case report != nil && report.Problem == nil:
		h = f.Record(*report, now)
		if h.Spec.Claim != nil && lastMachine(h).UID == h.Spec.Claim.ConsumerUID {
			lastMachine(h).ResetTime = new(metav1.NewTime(now))
		}
		h.Spec.Claim, h.Spec.Reset = nil, nil
		if want := h.Spec.NodeAddress; want != "" && report.NodeInfo != nil && report.NodeInfo.InternalIP != want {
			h.Status.LastCheck = nil // the entry changed during the reset, or the host lacks the address; a check tells which
		}
		if report.Recheck {
			h.Status.LastCheck = nil
		}
	case report != nil && hostreset.MetAnotherClaim(reset, report.Problem):
		h = f.postponeReset(report.Problem, now)
	case hostreset.MetAnotherClaim(reset, reset.Failure) && (report == nil || report.Problem.Reason == v1alpha1.ReasonHostUnreachable):
		h = f.postponeReset(reset.Failure, now) // its other user may be rebooting it
	case report != nil && hostreset.WasUnreachable(reset, report.Problem):
		if report.NodeInfo == nil {
			return f.postponeReset(report.Problem, now)
		}
		h = f.Record(hostjob.Report{ID: hostreset.DisconnectedID(reset), Problem: report.Problem}, now)
		h.Spec.Reset.Failure = bounded(report.Problem)
	case report != nil:
		reset.Failure = bounded(report.Problem)
	case timedOut || reset.Attempt+1 >= hostreset.MaxAttempts:
		reset.Failure = bounded(&v1alpha1.HostProblem{Reason: v1alpha1.ReasonResetFailed, Message: cause})
	default:
		reset.Attempt++
	}
	return h
}
