package pool

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/catalog"
	"opdev.io/guestcluster/pkg/reconciler/index"
	"opdev.io/guestcluster/pkg/reconciler/internal/kit"
)

func (r *Reconciler) observe(pool *v1alpha1.ClusterPool, hash string, allowed v1alpha1.Verdict) (plan.PoolFacts, error) {
	facts := plan.PoolFacts{Namespace: pool.Namespace, Spec: pool.Spec, Status: pool.Status, Allowed: allowed}
	pool = pool.DeepCopy()
	pool.MarkAllowed(allowed) // plan.Outdated must see this verdict before it is stored
	var err error
	if facts.Instances, err = r.instances(pool, hash); err != nil {
		return facts, err
	}
	if allowed.OK {
		r.markIrreplaceable(pool, facts.Instances)
	}
	r.begin.Do(func() { r.began = r.Clock.Now() })
	r.protectUnhealthy(pool, facts.Instances)
	// Leases that were created while no controller ran do not count as demand yet, so an earlier surplus proves nothing.
	began := metav1.NewTime(r.began).Rfc3339Copy() // The status stores whole seconds.
	clockWentBack := began.After(r.Clock.Now())
	if facts.Status.SurplusSince.Before(&began) && !clockWentBack {
		facts.Status.SurplusSince = &began
	}
	if facts.Budget, err = r.budget.Plan(pool.Namespace); err != nil {
		return facts, err
	}
	facts.TooLarge = r.budget.Limits(pool.Namespace).TooLarge(pool.Spec.Type, &pool.Spec.Template)
	pending, err := r.demand().Of(pool)
	facts.Pending, facts.SizeInBudget = len(pending), facts.Budget.Full[pool.UID]
	return facts, err
}

func (r *Reconciler) markIrreplaceable(pool *v1alpha1.ClusterPool, instances []plan.PoolInstance) {
	var outdated []types.UID
	for _, i := range instances {
		if i.Stale && !i.Foreign && !i.Claimed && !i.Named && i.DeletionTime.IsZero() {
			outdated = append(outdated, i.UID)
		}
	}
	if p, ok := r.providers()[pool.Spec.Type]; ok && len(outdated) > 0 {
		replaceable := p.Replaceable(pool, outdated)
		for n, i := range instances {
			instances[n].Irreplaceable = slices.Contains(outdated, i.UID) && !slices.Contains(replaceable, i.UID)
		}
	}
}

// instances are all objects whose name is a slot of the pool, whoever owns them.
func (r *Reconciler) instances(pool *v1alpha1.ClusterPool, hash string) ([]plan.PoolInstance, error) {
	all, err := index.InstancesInSlots(r.Instances, pool.Namespace+"/"+pool.Name)
	if err != nil {
		return nil, err
	}
	var found []plan.PoolInstance
	for _, i := range all {
		slot, ok := slotOf(pool.Name, i.Name)
		if !ok {
			continue
		}
		named, err := index.LeasesOfInstance(r.Leases, string(i.UID))
		if err != nil {
			return nil, err
		}
		facts := instanceFacts(pool, i, slot, hash, len(named) > 0)
		facts.Stale = facts.Stale && !r.awaited(pool, i, hash)
		facts.Rejected = facts.Stale && facts.Ready && !facts.Claimed && r.rejected(pool, i, hash)
		facts.Blocked = plan.InstanceBlockage(i, named)
		facts.Kept = i.IsKept()
		facts.BlocksLease = facts.Kept && r.blocksLease(i)
		found = append(found, facts)
	}
	return found, nil
}

// awaited reports whether a pending lease may still bind an instance that would be deleted because it is stale.
func (r *Reconciler) awaited(pool *v1alpha1.ClusterPool, i *v1alpha1.ClusterInstance, hash string) bool {
	if i.Status.ReadyTime != nil && !plan.Withheld(pool, i, hash) {
		return false
	}
	leases, err := index.LeasesOfPool(r.Leases, pool.Namespace+"/"+pool.Name)
	return err == nil && slices.ContainsFunc(leases, func(l *v1alpha1.ClusterLease) bool {
		return l.Wanted() && l.Status.BoundTime == nil && r.demand().Counts(pool, l) && plan.ServesDespiteInputs(pool, i, hash, l)
	})
}

func instanceFacts(pool *v1alpha1.ClusterPool, i *v1alpha1.ClusterInstance, slot int32, hash string, named bool) plan.PoolInstance {
	f := plan.PoolInstance{
		Name: i.Name, UID: i.UID, ResourceVersion: i.ResourceVersion, Slot: slot,
		Foreign: i.Spec.PoolRef == nil || i.Spec.PoolRef.UID != pool.UID,
		Ready:   i.IsReady(), Failed: i.IsFailed(),
		Claimed: i.Spec.ClaimRef != nil, Named: named,
		Stale: plan.Outdated(pool, i, hash), Failure: i.Status.Failure,
	}
	if i.DeletionTimestamp != nil {
		f.DeletionTime = i.DeletionTimestamp.Time
	}
	if len(i.Status.Conditions) == 0 {
		f.NoStatusSince = i.CreationTimestamp.Time
	}
	if i.Status.Run == nil || i.Status.Run.StartedAt == nil {
		f.UnstartedSince = i.CreationTimestamp.Time
	}
	if i.Status.ReadyTime != nil {
		f.ReadyTime = i.Status.ReadyTime.Time
	}
	if c := meta.FindStatusCondition(i.Status.Conditions, v1alpha1.ConditionGuestAPIReachable); c != nil && c.Status == metav1.ConditionFalse {
		f.UnreachableSince = c.LastTransitionTime.Time
	}
	if c := meta.FindStatusCondition(i.Status.Conditions, v1alpha1.ConditionReady); c != nil && c.Reason == string(v1alpha1.ReasonWaitingForHosts) {
		f.WaitingSince, f.WaitingFor = i.CreationTimestamp.Time, c.Message
	}
	return f
}

func slotOf(pool, instance string) (int32, bool) {
	number, ok := strings.CutPrefix(instance, pool+"-")
	if !ok {
		return 0, false
	}
	slot, err := strconv.ParseInt(number, 10, 32)
	if err != nil || slot < 0 || strconv.FormatInt(slot, 10) != number {
		return 0, false
	}
	return int32(slot), true
}

func (r *Reconciler) demand() kit.Demand {
	return kit.Demand{Instances: r.Instances, Leases: r.Leases, Namespaces: r.Namespaces}
}

// allowed says whether instances may be made: namespace, RoleBinding, Pipeline,
// virtualization, the provider's own checks.
func (r *Reconciler) allowed(ctx context.Context, pool *v1alpha1.ClusterPool) (v1alpha1.Verdict, error) {
	namespace, err := r.Namespaces.Get(pool.Namespace)
	if apierrors.IsNotFound(err) {
		return v1alpha1.Verdict{Reason: v1alpha1.ReasonNamespaceDisabled, Message: "the namespace is not known yet"}, nil
	}
	if err != nil {
		return v1alpha1.Verdict{}, fmt.Errorf("get namespace: %w", err)
	}
	if optIn := plan.NamespaceOptedIn(namespace); !optIn.OK {
		return optIn, nil
	}
	if supported := r.providers().Check(pool.Spec.Type); !supported.OK {
		return supported, nil
	}
	if problem := plan.TemplateProblem(pool.Spec.Type, &pool.Spec.Template); problem != "" {
		return v1alpha1.Verdict{Reason: v1alpha1.ReasonInvalidTemplate, Message: problem}, nil
	}
	p := r.providers()[pool.Spec.Type]
	if fits := p.CheckNamespace(pool.Namespace); !fits.OK {
		return fits, nil
	}
	command, ok, err := r.Access.Instances(ctx, pool.Namespace, pool.Spec.Type)
	if err != nil {
		return v1alpha1.Verdict{}, err
	}
	if !ok {
		return v1alpha1.Verdict{Reason: v1alpha1.ReasonAccessMissing, Message: plan.AccessMissing(pool.Namespace, command)}, nil
	}
	err = kit.Clients{Catalog: r.Catalog, Access: r.Access}.AuthorizeSteps(ctx, pool.Namespace, pool.Spec.Type, pool.Spec.Provisioning)
	if wait, ok := errors.AsType[*kit.WaitError](err); ok {
		return v1alpha1.Verdict{Reason: wait.Reason, Message: wait.Message}, nil
	} else if err != nil {
		return v1alpha1.Verdict{}, err
	}
	err = r.Catalog.Check(pool.Spec.Type, pool.Spec.Provisioning, &pool.Spec.Template)
	if err == nil {
		err = r.Catalog.CheckVirtualization(pool.Spec.Type, r.Clock.Now())
	}
	if reason := catalog.Reason(err); reason != "" {
		return v1alpha1.Verdict{Reason: reason, Message: err.Error()}, nil
	}
	if err != nil {
		return v1alpha1.Verdict{}, err
	}
	if valid, err := r.checkEgress(ctx, pool); err != nil || !valid.OK {
		return valid, err
	}
	if valid, err := r.checkLimits(ctx, pool); err != nil || !valid.OK {
		return valid, err
	}
	if valid, err := r.checkSetup(ctx, pool); err != nil || !valid.OK {
		return valid, err
	}
	return p.CheckPool(ctx, pool)
}
