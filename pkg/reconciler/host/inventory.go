package host

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/decision"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/catalog"
	"opdev.io/guestcluster/pkg/reconciler/claim"
	"opdev.io/guestcluster/pkg/reconciler/event"
	"opdev.io/guestcluster/pkg/reconciler/internal/kit"
)

func (r *dependencies) reconcileInventory(ctx context.Context, namespace, name string) (time.Duration, error) {
	inventory := r.Hosts.Inventory(namespace, name)
	if inventory == nil {
		return 0, nil
	}
	hosts := r.Hosts.HostsOf(namespace, name)
	sync := plan.SyncHosts(inventory, hosts)
	var after time.Duration
	done, err := r.syncFinalizer(ctx, inventory)
	if err == nil {
		if done {
			return 0, nil
		}
		after, err = r.advanceInventory(ctx, inventory, hosts, sync)
	}
	var blocked *v1alpha1.HostProblem
	if wait := kit.Classify(err, inventory.Status.Conditions); wait != nil {
		blocked, after = &v1alpha1.HostProblem{Reason: wait.Reason, Message: wait.Message}, kit.RetryInterval
	} else if err != nil {
		return 0, err
	}
	updated := plan.InventoryStatus(inventory, hosts, sync, blocked)
	if equality.Semantic.DeepEqual(inventory.Status, updated.Status) {
		return after, nil
	}
	if _, err := r.Hosts.Inventories(namespace).UpdateStatus(ctx, updated, metav1.UpdateOptions{}); err != nil {
		return 0, fmt.Errorf("write status: %w", err)
	}
	event.Transition(ctx, updated, inventory.Status.Conditions, updated.Status.Conditions)
	return after, nil
}

// syncFinalizer adds or removes the finalizer. Done means that this reconcile has nothing else to do.
func (r *dependencies) syncFinalizer(ctx context.Context, inventory *v1alpha1.HostInventory) (done bool, err error) {
	switch {
	case inventory.DeletionTimestamp != nil:
		return r.finalizeInventory(ctx, inventory)
	case slices.Contains(inventory.Finalizers, guestcluster.InventoryFinalizer):
		return false, nil
	}
	return true, r.Hosts.SetInventoryFinalizers(ctx, inventory, append(slices.Clone(inventory.Finalizers), guestcluster.InventoryFinalizer))
}

func (r *dependencies) advanceInventory(ctx context.Context, inventory *v1alpha1.HostInventory, hosts []*v1alpha1.Host, sync plan.HostSync) (time.Duration, error) {
	if inventory.DeletionTimestamp != nil {
		return 0, r.syncHosts(ctx, inventory, sync)
	}
	if err := r.Authorize(ctx, inventory.Namespace, ""); err != nil {
		return 0, err
	}
	err := r.syncHosts(ctx, inventory, sync)
	if err == nil && len(sync.Create) > 0 {
		return kit.RetryInterval, nil // check once the cache has the new Hosts, so that they share a run
	}
	after, checkErr := r.checkHosts(ctx, inventory, hosts)
	return after, errors.Join(err, checkErr)
}

func (r *dependencies) syncHosts(ctx context.Context, inventory *v1alpha1.HostInventory, sync plan.HostSync) error {
	if len(sync.Create)+len(sync.Update)+len(sync.Delete) == 0 {
		return nil
	}
	if err := kit.Unchanged(ctx, r.Hosts.Inventories(inventory.Namespace), inventory); err != nil {
		return err
	}
	hosts := r.Hosts.Hosts(inventory.Namespace)
	var errs []error
	for _, h := range sync.Create {
		if _, err := hosts.Create(ctx, h, metav1.CreateOptions{}); err == nil {
			decision.Log(ctx, h, "HostCreated", "listed in inventory "+inventory.Name)
		} else if !apierrors.IsAlreadyExists(err) {
			errs = append(errs, fmt.Errorf("create Host %s: %w", h.Name, err))
		}
	}
	for _, update := range sync.Update {
		errs = append(errs, r.updateHost(ctx, inventory, update))
	}
	for _, h := range sync.Delete {
		if err := hosts.Delete(ctx, h.Name, claim.OnlyThis(h.UID)); err == nil {
			decision.Log(ctx, h, "HostDeleted", "removed from inventory "+inventory.Name)
		} else if !catalog.ObjectNotFound(err) {
			errs = append(errs, fmt.Errorf("delete Host %s: %w", h.Name, err))
		}
	}
	return errors.Join(errs...)
}

// updateHost gives a Host the settings of its entry.
func (r *dependencies) updateHost(ctx context.Context, inventory *v1alpha1.HostInventory, update plan.HostUpdate) error {
	listed := func(*v1alpha1.Host) *v1alpha1.Host { return update.To }
	save := func(to *v1alpha1.Host) (*v1alpha1.Host, error) {
		err := r.Hosts.Save(ctx, update.From, to)
		if to.ResourceVersion == update.From.ResourceVersion { // admission has undone the patch
			return update.From, err
		}
		return to, err
	}
	child := kit.Child{Owner: inventory, Kind: "Host", Name: update.From.Name, Watched: true, Tolerant: true}
	_, err := kit.Repair(ctx, r.repairs, child, update.From, listed, save)
	return err
}

// finalizeInventory removes the finalizer when a live list shows none of the
// inventory's Hosts: their resets need its credentials.
func (r *dependencies) finalizeInventory(ctx context.Context, inventory *v1alpha1.HostInventory) (done bool, err error) {
	if !slices.Contains(inventory.Finalizers, guestcluster.InventoryFinalizer) {
		return true, nil
	}
	list, err := r.Hosts.Hosts(inventory.Namespace).List(ctx, metav1.ListOptions{LabelSelector: guestcluster.InventoryLabel + "=" + inventory.Name})
	if err != nil {
		return false, fmt.Errorf("list Hosts: %w", err)
	}
	if slices.ContainsFunc(list.Items, func(h v1alpha1.Host) bool { return metav1.IsControlledBy(&h, inventory) }) {
		return false, nil
	}
	return true, r.Hosts.SetInventoryFinalizers(ctx, inventory, kit.Without(inventory.Finalizers, guestcluster.InventoryFinalizer))
}
