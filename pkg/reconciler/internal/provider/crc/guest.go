package crc

import (
	"context"
	"errors"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"knative.dev/pkg/controller"

	"opdev.io/guestcluster/internal/base/topology"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/internal/kit"
	"opdev.io/guestcluster/pkg/reconciler/internal/provider"
)

// strategyAlways brings a machine back whatever ended it.
const strategyAlways = "Always"

// Sync starts a stopped VM, follows a restarted one and reports a deleted one.
func (p *Provider) Sync(ctx context.Context, i *v1alpha1.ClusterInstance, m provider.Monitor) (plan.GuestPlan, error) {
	facts, machine, err := p.guestFacts(ctx, i, m)
	if err != nil {
		return plan.GuestPlan{}, err
	}
	next := plan.Guest(facts)
	switch next.Step {
	case plan.GuestStart:
		err = p.startMachine(ctx, i, machine)
	case plan.GuestAdopt:
		i.MarkMachine(facts.Running)
	case plan.GuestGiveUp:
		if next.Reason == v1alpha1.ReasonGuestRestarted {
			p.FailDisrupted(i, next.Reason, next.Message)
		}
	}
	if facts.Running != "" && next.Step != plan.GuestGiveUp {
		err = errors.Join(err, p.prepareForDrains(ctx, i))
	}
	if next.Down() && facts.Reason != next.Reason {
		// What it answered before it went down says nothing of what comes up.
		m.ForgetProbes()
	}
	return next, err
}

func (p *Provider) guestFacts(ctx context.Context, i *v1alpha1.ClusterInstance, m provider.Monitor) (plan.GuestFacts, *unstructured.Unstructured, error) {
	facts := plan.GuestFacts{Name: i.DerivedName(), Known: i.VMIUID(), Reason: i.Status.ReachableReason()}
	facts.Spare = i.Spec.ClaimRef == nil && !i.Standalone()
	machine, err := p.Get(ctx, i, topology.VirtualMachines, i.DerivedName(), func(o *unstructured.Unstructured) bool { return provider.Active(i, o) && runsAlways(o) })
	if err != nil {
		return facts, nil, err
	}
	if machine == nil || !provider.Active(i, machine) {
		facts.Gone = "VirtualMachine " + facts.Name
		return facts, nil, nil
	}
	facts.Halted = !runsAlways(machine)
	running, err := p.Get(ctx, i, topology.VirtualMachineInstances, i.DerivedName(), func(o *unstructured.Unstructured) bool { return isRunning(machine, o) && o.GetUID() == facts.Known })
	if err != nil {
		return facts, nil, err
	}
	if running != nil && isRunning(machine, running) {
		facts.Running = running.GetUID()
		facts.Paused = provider.ConditionText(running, topology.ConditionPaused, metav1.ConditionTrue)
	}
	facts.Gone, err = p.lostDisk(ctx, i, m)
	return facts, machine, err
}

// lostDisk names the claim when it is gone or going; a machine that still runs
// on it cannot restart. Its DataVolume is watched, the claim itself is not.
func (p *Provider) lostDisk(ctx context.Context, i *v1alpha1.ClusterInstance, m provider.Monitor) (string, error) {
	name := i.DerivedName()
	volume := p.Cached(topology.DataVolumes, i.Namespace, name)
	if !m.PollDue(provider.PollInterval) && volume != nil && provider.Active(i, volume) {
		return "", nil
	}
	claim, err := p.Kube.CoreV1().PersistentVolumeClaims(i.Namespace).Get(ctx, name, metav1.GetOptions{})
	switch {
	case apierrors.IsNotFound(err) || (err == nil && claim.DeletionTimestamp != nil):
		return "PersistentVolumeClaim " + name, nil
	case err != nil:
		m.PollFailed()
		return "", fmt.Errorf("read PersistentVolumeClaim %s: %w", name, err)
	}
	return "", nil
}

// startMachine undoes what stopped the machine; spec.running excludes the run strategy.
func (p *Provider) startMachine(ctx context.Context, i *v1alpha1.ClusterInstance, machine *unstructured.Unstructured) error {
	restart := func(stopped *unstructured.Unstructured) *unstructured.Unstructured {
		started := stopped.DeepCopy()
		unstructured.RemoveNestedField(started.Object, "spec", "running")
		_ = unstructured.SetNestedField(started.Object, strategyAlways, "spec", "runStrategy") // the spec is an object
		return started
	}
	patch := fmt.Appendf(nil, `{"metadata":{"uid":%q,"resourceVersion":%q},"spec":{"runStrategy":%q,"running":null}}`,
		machine.GetUID(), machine.GetResourceVersion(), strategyAlways)
	write := func(*unstructured.Unstructured) (*unstructured.Unstructured, error) {
		machines := p.Dynamic.Resource(topology.VirtualMachines).Namespace(i.Namespace)
		return machines.Patch(ctx, machine.GetName(), types.MergePatchType, patch, metav1.PatchOptions{})
	}
	child := kit.Child{Owner: i, Kind: "VirtualMachine", Name: machine.GetName(), Watched: true}
	_, err := kit.Repair(ctx, p.Repairs, child, machine, restart, write)
	if err != nil {
		return err
	}
	controller.GetEventRecorder(ctx).Eventf(i, corev1.EventTypeWarning, string(v1alpha1.ReasonGuestStopped),
		"VirtualMachine %s was stopped externally: restored its run strategy to %s", machine.GetName(), strategyAlways)
	return nil
}

func runsAlways(machine *unstructured.Unstructured) bool {
	strategy, _, _ := unstructured.NestedString(machine.Object, "spec", "runStrategy")
	return strategy == strategyAlways
}

// isRunning says whether a machine runs that is of the VirtualMachine. One that
// waits for a node does not.
func isRunning(machine, running *unstructured.Unstructured) bool {
	phase, _, _ := unstructured.NestedString(running.Object, "status", "phase")
	return metav1.IsControlledBy(running, machine) && running.GetDeletionTimestamp() == nil && phase == "Running"
}
