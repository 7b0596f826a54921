package capi

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/base/clusterapi"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	infrav1 "opdev.io/guestcluster/pkg/apis/infrastructure/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/catalog"
	"opdev.io/guestcluster/pkg/reconciler/event"
	"opdev.io/guestcluster/pkg/reconciler/internal/kit"
)

// repairInterval is how often the Service, Route and EndpointSlice of an SSHCluster are read. They are not watched.
const repairInterval = 30 * time.Second

func (r *clusterAPI) reconcileCluster(ctx context.Context, namespace, name string) (time.Duration, error) {
	read := r.CAPI.SSHClusters.Cached(namespace, name)
	if read == nil {
		return 0, nil
	}
	c := read.DeepCopy()
	after, err := r.advanceCluster(ctx, c)
	if blocked := kit.Classify(err, read.Status.Conditions); blocked != nil {
		c.MarkReady(blocked.Reason, blocked.Message)
		after = max(blocked.After, kit.RetryInterval)
	} else if err != nil {
		return 0, err
	}
	c, retry, err := saveOrReport(ctx, r.CAPI.API.SaveCluster, read, c, read.Status.Conditions)
	if err != nil {
		return 0, err
	}
	recordTransition(ctx, read, read.Status.Conditions, c.Status.Conditions)
	event.Change(ctx, read, infrav1.ConditionExposureValid, read.Status.Conditions, c.Status.Conditions)
	event.Change(ctx, read, infrav1.ConditionEndpointIndependent, read.Status.Conditions, c.Status.Conditions)
	return cmp.Or(retry, after), nil
}

func (r *clusterAPI) advanceCluster(ctx context.Context, c *infrav1.SSHCluster) (time.Duration, error) {
	deleting := c.DeletionTimestamp != nil
	if metav1.HasAnnotation(c.ObjectMeta, clusterapi.ManagedByAnnotation) || (deleting && r.Terminating(c.Namespace)) {
		r.finalizeCluster(c)
		return 0, nil
	}
	cluster, err := r.CAPI.Clusters.Find(ctx, c.Namespace, clusterapi.Owner(c, "Cluster").Name)
	if err != nil {
		return 0, err
	}
	paused := clusterapi.Paused(c.ObjectMeta, cluster)
	c.MarkPaused(paused)
	switch {
	case paused:
		c.MarkReady(v1alpha1.ReasonPaused, "the endpoint is not maintained while the Cluster or this SSHCluster is paused")
		return 0, nil
	case deleting:
		return 0, r.awaitMachines(ctx, c)
	case cluster == nil:
		c.MarkReady(infrav1.ReasonWaitingForOwner, "no Cluster owns this SSHCluster: check that Cluster API 1.11 or later is running, and the Cluster's spec.infrastructureRef")
		return 0, nil
	case !slices.Contains(c.Finalizers, infrav1.ClusterFinalizer):
		c.Finalizers = append(c.Finalizers, infrav1.ClusterFinalizer)
		return 0, nil
	case !r.CAPI.SSHMachines.Informer.HasSynced():
		return time.Second, nil // an empty cache would empty the EndpointSlice
	}
	c.Status.FailureDomains = c.Spec.FailureDomains
	err = r.publishEndpoint(ctx, c, cluster)
	// Cluster API stops the health checks of all Machines while this is not Ready, and the endpoint still works.
	invalid := ""
	waiting, waits := errors.AsType[*kit.WaitError](err)
	if waits && waiting.Reason == infrav1.ReasonInvalidExposure && c.Status.Initialization.Provisioned {
		invalid, err = waiting.Message, nil
	}
	setWarning(c, infrav1.ConditionExposureValid, infrav1.ReasonInvalidExposure, invalid)
	setWarning(c, infrav1.ConditionEndpointIndependent, infrav1.ReasonEndpointOnHost, endpointWarning(c, r.candidateHosts(c, cluster)))
	if err != nil {
		return 0, err
	}
	c.Status.Initialization.Provisioned = true
	c.MarkReady(v1alpha1.ReasonProvisioned, "")
	return repairInterval, nil
}

// setWarning makes a condition False, or removes it if the message is empty.
func setWarning(c *infrav1.SSHCluster, condition string, reason v1alpha1.Reason, message string) {
	if message == "" {
		meta.RemoveStatusCondition(&c.Status.Conditions, condition)
		return
	}
	meta.SetStatusCondition(&c.Status.Conditions, metav1.Condition{
		Type: condition, Status: metav1.ConditionFalse, Reason: string(reason), Message: message, ObservedGeneration: c.Generation,
	})
}

// awaitMachines keeps the endpoint, through which nodes are drained, until a live list shows no machine.
func (r *clusterAPI) awaitMachines(ctx context.Context, c *infrav1.SSHCluster) error {
	cluster := cmp.Or(clusterapi.Owner(c, "Cluster").Name, c.Labels[clusterapi.ClusterNameLabel])
	list, err := r.CAPI.API.Machines(c.Namespace).List(ctx, metav1.ListOptions{LabelSelector: clusterapi.ClusterNameLabel + "=" + cluster})
	if err != nil && !catalog.NotServed(err) {
		return fmt.Errorf("list SSHMachines: %w", err)
	}
	if len(list.Items) == 0 {
		r.finalizeCluster(c)
		return nil
	}
	if r.CAPI.SSHMachines.Informer.HasSynced() && c.Spec.ControlPlaneEndpoint != nil {
		err = r.maintainEndpoint(ctx, c, r.target(ctx, c, r.clusterInventory(c), plan.ClusterExposure(c)))
	}
	return cmp.Or[error](err, kit.Waitf(infrav1.ReasonWaitingForMachines, "waiting for the deletion of the SSHMachines of Cluster %s: %d left, such as %s", cluster, len(list.Items), list.Items[0].Name))
}

// finalizeCluster leaves the children to the garbage collector.
func (r *clusterAPI) finalizeCluster(c *infrav1.SSHCluster) {
	r.readyz.Forget(c.UID)
	c.Finalizers = kit.Without(c.Finalizers, infrav1.ClusterFinalizer)
}
