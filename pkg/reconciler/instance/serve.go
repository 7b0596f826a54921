package instance

import (
	"context"
	"errors"
	"fmt"
	"math"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/internal/base/health"
	"opdev.io/guestcluster/internal/base/kubeconfig"
	"opdev.io/guestcluster/internal/base/topology"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/index"
	"opdev.io/guestcluster/pkg/reconciler/internal/provider"
	"opdev.io/guestcluster/pkg/reconciler/probe"
	"opdev.io/guestcluster/pkg/runs"
)

const (
	repairEvery = provider.PollInterval
	// repairSoon is for a guest that does not answer: its Service may be gone.
	repairSoon  = 30 * time.Second
	revokeEvery = 24 * time.Hour
)

// serve looks after a provisioned instance: machine, network, probes, its old
// run and rights.
func (r *Reconciler) serve(ctx context.Context, i *v1alpha1.ClusterInstance) (time.Duration, error) {
	guest, guestErr := r.tend(ctx, i)
	if i.IsFailed() {
		return 0, nil
	}
	if wait := r.turns.Wait(i.UID, r.clock); wait > 0 && i.IsReady() && guest.Reason == "" {
		return wait, guestErr
	}
	after := r.probe(i, guest)
	if i.IsFailed() {
		return 0, nil
	}
	left, err := r.dropRun(ctx, i)
	if left > 0 {
		after = min(after, left)
	}
	return after, errors.Join(guestErr, err, r.revokeOnce(ctx, i), r.repairSometimes(ctx, i))
}

// revokeOnce catches rights that outlived the acceptance of the kubeconfig,
// made by another leader or left by an older version.
func (r *Reconciler) revokeOnce(ctx context.Context, i *v1alpha1.ClusterInstance) error {
	if !r.revoked.due(i.UID, r.clock.Now(), revokeEvery) {
		return nil
	}
	err := r.revoke(ctx, i)
	if err != nil {
		r.revoked.forget(i.UID)
	}
	return err
}

// repairSometimes looks at Service and Route: sooner when the guest does not
// answer, at once when the watch saw a change of the Route. Services are not watched,
// and neither are the step roles.
func (r *Reconciler) repairSometimes(ctx context.Context, i *v1alpha1.ClusterInstance) error {
	if !r.repaired.due(i.UID, r.clock.Now(), r.repairPause(i)) {
		return nil
	}
	err := errors.Join(r.provider(i).EnsureNetwork(ctx, i), r.secureDeprovisionRole(ctx, i))
	if !i.IsProvisioned() {
		err = errors.Join(err, r.reviewLentRoles(ctx, i))
	}
	if err != nil {
		r.repaired.forget(i.UID)
		return err
	}
	i.MarkAllowed()
	return nil
}

func (r *Reconciler) repairPause(i *v1alpha1.ClusterInstance) time.Duration {
	result, _ := r.prober.Result(keyOf(i), probed(i))
	if result.Err != nil {
		return repairSoon
	}
	return plan.Upkeep(repairEvery, result.Guests)
}

func keyOf(i *v1alpha1.ClusterInstance) types.NamespacedName {
	return types.NamespacedName{Namespace: i.Namespace, Name: i.Name}
}

// probed is what a probe speaks of: the instance, and the machine behind it. A
// machine that runs anew must answer itself.
func probed(i *v1alpha1.ClusterInstance) types.UID {
	if vmi := i.VMIUID(); vmi != "" {
		return i.UID + "/" + vmi
	}
	return i.UID
}

// probe applies the newest result and asks for the next one when it is due.
func (r *Reconciler) probe(i *v1alpha1.ClusterInstance, guest plan.GuestPlan) time.Duration {
	key := keyOf(i)
	result, _ := r.prober.Result(key, probed(i))
	facts := r.probeFacts(i, result)
	facts.Good, facts.Awaited = facts.Good && !guest.Down(), guest.Reason != "" && guest.Step != plan.GuestAils
	facts.Degraded = guest.Step == plan.GuestAils
	reported := facts.Degraded && result.Err == nil && guest.Reason != v1alpha1.ReasonBootstrapHostResetting
	if reported || shortfall(i, result) != "" {
		// The guest or its provider has reported the fault, so no further probe has to confirm it.
		facts.Good, facts.Misses = false, math.MaxInt
	}
	if !i.IsReady() && result.Health.AwaitsRenewal(i.Status.HealthyAtReady) {
		// The next probe follows soon, because until then the pool may delete the spare for a lease's slot.
		facts.Good, facts.Awaited = false, true
	}
	if errors.Is(result.Err, health.ErrList) {
		facts.Misses++ // two such probes withhold a spare, which takes less than three minutes
	}
	next := plan.Probe(facts, r.clock.Now())
	r.applyProbe(i, next.Verdict, guest, result)
	if next.Now && !i.IsFailed() {
		target := r.target(i, plan.Recovering(i, result.Misses))
		// A full probe deletes a namespace, which stays Terminating while an APIService is unavailable.
		target.Full = target.Full && shortfall(i, result) == ""
		r.prober.Request(key, target)
	}
	return next.After
}

// shortfall says which part of a spare was healthy when it became Ready and no longer is, or is empty.
// A spare that its setup may have rebooted has no such record yet, so any unavailable operator counts.
func shortfall(i *v1alpha1.ClusterInstance, result probe.Result) string {
	if !provider.IsSpare(i) {
		return ""
	}
	if i.Status.ReadyTime == nil && plan.Recovering(i, 0) {
		return result.Health.Unavailable()
	}
	return result.Health.Shortfall(i.Status.HealthyAtReady, topology.Of(i.Spec.Type).Autoscaled)
}

func (r *Reconciler) target(i *v1alpha1.ClusterInstance, recovering bool) probe.Target {
	i = i.DeepCopy()
	return probe.Target{
		UID: probed(i), Endpoint: i.Status.APIEndpoint, ServerName: i.TLSServerName(),
		Full: i.Status.ReadyTime == nil || recovering, Rebooted: recovering,
		Inspect:    provider.IsSpare(i) && (i.Status.ReadyTime == nil || len(i.Status.HealthyAtReady) > 0),
		Kubeconfig: func(ctx context.Context) ([]byte, error) { return r.kubeconfig(ctx, i) },
	}
}

// kubeconfig returns the instance's kubeconfig. If its Secret is missing or the instance does not own it, the result is
// empty and there is no error. The health probe then counts as failed, because nobody can use such an instance.
func (r *Reconciler) kubeconfig(ctx context.Context, i *v1alpha1.ClusterInstance) ([]byte, error) {
	secret, err := r.readHandoff(ctx, i)
	if apierrors.IsNotFound(err) {
		return nil, nil
	}
	if err != nil || !metav1.IsControlledBy(secret, i) {
		return nil, err
	}
	return kubeconfig.OfInstance(i, secret), nil
}

func (r *Reconciler) probeFacts(i *v1alpha1.ClusterInstance, result probe.Result) plan.ProbeFacts {
	ready := i.Status.ReadyTime != nil
	facts := plan.ProbeFacts{
		Ready: ready, Claimed: i.Spec.ClaimRef != nil, Probed: result.At, Misses: result.Misses, Guests: result.Guests,
		Good: result.Err == nil && (result.Full || ready && !plan.Recovering(i, result.Misses)),
	}
	c := meta.FindStatusCondition(i.Status.Conditions, v1alpha1.ConditionGuestAPIReachable)
	if c != nil && c.Status == metav1.ConditionFalse {
		facts.UnreachableSince = c.LastTransitionTime.Time
	}
	if provider.IsSpare(i) && facts.Crowded() {
		pool, _ := index.InstancesOfPool(r.turns.Found, i.Namespace+"/"+i.Spec.PoolRef.Name) // budget.New has added the index
		facts.Ahead = plan.SparesAhead(i, pool)
	}
	return facts
}

func (r *Reconciler) applyProbe(i *v1alpha1.ClusterInstance, verdict plan.ProbeVerdict, guest plan.GuestPlan, result probe.Result) {
	if guest.Step == plan.GuestAwait && errors.Is(result.Err, probe.ErrNotRecovered) {
		i.MarkUnreachable(guest.Reason, r.unreachableText(i, result))
	}
	switch {
	case verdict == plan.ProbeReachable:
		r.streaks.forget(i.UID)
		r.markHealthy(i, result)
	case verdict != plan.ProbeUndecided && !errors.Is(result.Err, health.ErrNotProbed):
		r.handleUnhealthy(i, guest, result)
	}
}

func (r *Reconciler) markHealthy(i *v1alpha1.ClusterInstance, result probe.Result) {
	neverReady := i.Status.ReadyTime == nil
	i.MarkReachable(metav1.NewTime(r.clock.Now()))
	if neverReady && i.IsReady() {
		i.Status.HealthyAtReady = result.Health.Record()
		if !i.Standalone() {
			r.streaks.yielded.Remove(r.clock, string(i.Spec.PoolRef.UID))
		}
	}
	result.Health.RecordLeases(i.Status.HealthyAtReady)
}

// markUnreachable keeps the first text: the error's words change from probe to
// probe and would be a write each time.
func markUnreachable(i *v1alpha1.ClusterInstance, reason v1alpha1.Reason, message string) {
	c := meta.FindStatusCondition(i.Status.Conditions, v1alpha1.ConditionGuestAPIReachable)
	if c == nil || c.Status != metav1.ConditionFalse || c.Reason != string(reason) {
		i.MarkUnreachable(reason, message)
	}
}

func (r *Reconciler) unreachableText(i *v1alpha1.ClusterInstance, result probe.Result) string {
	cause := shortfall(i, result)
	if cause != "" && i.Status.ReadyTime == nil {
		return "waiting up to ten minutes for the cluster to settle after its setup: " + cause
	}
	if cause != "" {
		return "the cluster is less healthy than when it became Ready: " + cause
	}
	if errors.Is(result.Err, probe.ErrNotRecovered) {
		return runs.Redact(result.Err.Error())
	}
	return r.withRouteHint(i, runs.Redact(fmt.Sprintf("the guest API at %s is unreachable: %v", i.Status.APIEndpoint, result.Err)))
}
