package host

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"knative.dev/pkg/controller"

	"opdev.io/guestcluster/internal/base/denial"
	"opdev.io/guestcluster/internal/host/hostreset"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/catalog"
	"opdev.io/guestcluster/pkg/reconciler/claim"
	"opdev.io/guestcluster/pkg/reconciler/event"
	"opdev.io/guestcluster/pkg/reconciler/internal/kit"
)

func (r *dependencies) reconcileHost(ctx context.Context, namespace, name string) (time.Duration, error) {
	h := r.Hosts.Host(namespace, name)
	if h == nil {
		return 0, nil
	}
	facts, err := r.observe(ctx, h)
	if err != nil {
		return 0, err
	}
	state := facts.State()
	requested := hostreset.RequestTime(h, state.Reason, r.Clock.Now())
	if requested != nil && !requested.Equal(h.Status.ResetRequestTime) {
		return 0, r.writeState(ctx, facts, state, requested) // no reset starts before its time is stored
	}
	saved, after, err := r.advanceHost(ctx, facts, state)
	if blocked := kit.Classify(err, h.Status.Conditions); blocked != nil {
		state.Reason, state.Message, after = blocked.Reason, blocked.Message, cmp.Or(blocked.After, kit.RetryInterval)
		if state.Phase == v1alpha1.HostResetting {
			state.Message = denial.Message(errors.New("the reset waits: "+blocked.Message), h.Status.Conditions)
		}
	} else if saved || err != nil {
		return 0, err
	}
	return after, r.writeState(ctx, facts, state, requested)
}

// advanceHost takes a Host's next step. Saved means that the step writes the Host, whose state is then out of date.
func (r *dependencies) advanceHost(ctx context.Context, facts plan.HostFacts, state plan.HostState) (saved bool, after time.Duration, err error) {
	h := facts.Host
	if h.DeletionTimestamp != nil && (facts.Deletable() || r.Terminating(h.Namespace)) {
		return true, 0, r.finalizeHost(ctx, facts)
	}
	if action := facts.Action(); action != nil {
		return true, 0, r.apply(ctx, facts, action)
	}
	if facts.MaintenanceBegins() { // it may repair the host's password
		if err := r.RetryPassword(ctx, facts.Inventory, h); err != nil {
			return false, 0, err
		}
	}
	if spare := facts.SpareToDelete(); spare != nil {
		return false, 0, r.deleteSpare(ctx, h, spare)
	}
	now := r.Clock.Now()
	after, repeated := facts.NextReset(now)
	due := state.Reason == v1alpha1.ReasonHostResetting || (repeated && after <= 0)
	overdue := hostreset.Overdue(h, state.Reason, now)
	if due || overdue != "" {
		var ended *v1alpha1.Host
		if ended, after, err = r.reset(ctx, facts, overdue); ended != nil {
			return true, 0, r.Hosts.Save(ctx, h, ended)
		}
	}
	return false, after, errors.Join(err, r.deleteEarlierResets(ctx, h))
}

// deleteSpare loses against a lease that claims the instance first. One that has only reserved it returns to the queue.
func (r *dependencies) deleteSpare(ctx context.Context, h *v1alpha1.Host, spare *v1alpha1.ClusterInstance) error {
	if err := kit.Unchanged(ctx, r.Hosts.Hosts(h.Namespace), h); err != nil {
		return err
	}
	if err := claim.DeleteOpen(ctx, r.Client, spare.Namespace, spare.Name, spare.UID, spare.ResourceVersion); err != nil {
		return err
	}
	controller.GetEventRecorder(ctx).Eventf(h, corev1.EventTypeNormal, "InstanceDeleted", "deleted instance %s: it has no lease, and the host is drained", spare.Name)
	return nil
}

// observe confirms by a live read what would quarantine the host.
func (r *dependencies) observe(ctx context.Context, h *v1alpha1.Host) (plan.HostFacts, error) {
	facts := r.Hosts.Facts(r.Hosts.Inventory(h.Namespace, h.Spec.InventoryRef.Name), h)
	if facts.Inventory == nil {
		live, err := r.Hosts.Inventories(h.Namespace).Get(ctx, h.Spec.InventoryRef.Name, metav1.GetOptions{})
		if err == nil {
			facts.Inventory = live
		} else if !catalog.ObjectNotFound(err) {
			return facts, fmt.Errorf("read inventory: %w", err)
		}
	}
	ref := h.Spec.ConsumerRef
	if ref == nil {
		return facts, nil
	}
	if i, err := r.instances.ClusterInstances(h.Namespace).Get(ref.Name); err == nil && i.UID == ref.UID {
		facts.Instance = i
		return facts, nil
	}
	if m := r.CAPI.SSHMachines.Cached(h.Namespace, ref.Name); m != nil && m.ConsumerUID() == ref.UID {
		return facts, nil
	}
	exists, _, err := r.liveConsumer(ctx, h.Namespace, ref)
	facts.ConsumerGone = !exists
	return facts, err
}

func (r *dependencies) writeState(ctx context.Context, facts plan.HostFacts, state plan.HostState, requested *metav1.Time) error {
	h := facts.Host
	updated := h.DeepCopy()
	updated.Status.ResetRequestTime = requested
	updated.MarkPhase(state.Phase, state.Reason, state.Message)
	if state.Reason == v1alpha1.ReasonHostDrained {
		updated.ExpireCheck() // maintenance may begin as soon as this state shows
	}
	duplicate := ""
	if others := r.Hosts.SameHostname(h); len(others) > 0 {
		duplicate = fmt.Sprintf("Host %s also has the hostname %q; both are usable, because Nodes are named after their Hosts", others[0].Name, h.Status.NodeInfo.Hostname)
	}
	updated.MarkDuplicateHostname(duplicate)
	updated.MarkSharedMachine(facts.SharedMachine())
	updated.MarkLimited(facts.Limits())
	if h.DeletionTimestamp != nil {
		updated.MarkRemovalPending("the Host is deleted after its consumer has released it and its reset has ended")
	}
	if err := r.Hosts.Save(ctx, h, updated); err != nil {
		return err
	}
	event.Transition(ctx, updated, h.Status.Conditions, updated.Status.Conditions)
	event.Change(ctx, updated, v1alpha1.ConditionMachineUnique, h.Status.Conditions, updated.Status.Conditions)
	event.Change(ctx, updated, v1alpha1.ConditionSuitable, h.Status.Conditions, updated.Status.Conditions)
	return nil
}

// apply removes an annotation in the write that acts on it, so it applies once.
func (r *dependencies) apply(ctx context.Context, facts plan.HostFacts, action *plan.HostAction) error {
	h := facts.Host
	if action.Refused == nil {
		// A stale annotation must not allow a second attempt.
		if err := kit.Unchanged(ctx, r.Hosts.Hosts(h.Namespace), h); err != nil {
			return err
		}
		if err := r.RetryPassword(ctx, facts.Inventory, h); err != nil {
			return err
		}
	}
	if err := r.Hosts.Save(ctx, h, action.Host); err != nil {
		return err
	}
	events := controller.GetEventRecorder(ctx)
	if action.Refused != nil {
		events.Eventf(h, corev1.EventTypeWarning, "AnnotationRefused", "%s had no effect: %v", action.Annotation, action.Refused)
	} else {
		events.Eventf(h, corev1.EventTypeNormal, "AnnotationApplied", "applied %s", action.Annotation)
	}
	return nil
}

func (r *dependencies) finalizeHost(ctx context.Context, facts plan.HostFacts) error {
	h := facts.Host
	if !slices.Contains(h.Finalizers, guestcluster.HostFinalizer) {
		return nil
	}
	if err := r.DeleteState(ctx, h); err != nil {
		return err
	}
	finalized := h.DeepCopy()
	finalized.Finalizers = kit.Without(h.Finalizers, guestcluster.HostFinalizer)
	if err := r.Hosts.Save(ctx, h, finalized); err != nil || h.Spec.Claim == nil {
		return err
	}
	reason := facts.State().Reason
	controller.GetEventRecorder(ctx).Eventf(h, corev1.EventTypeWarning, "DeletedWithoutReset",
		"%s keeps its claim file (%s); if it is listed again, it shows HostOccupied", h.Spec.Address, reason)
	return nil
}
