package lease

import (
	"context"
	"fmt"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"knative.dev/pkg/controller"

	"opdev.io/guestcluster/internal/base/denial"
	"opdev.io/guestcluster/internal/base/kubeconfig"
	"opdev.io/guestcluster/internal/decision"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/lease/resources"
)

// withdrawSecret deletes the access Secret. A pod that mounts a missing Secret never starts, so a run that goes on
// gets a notice in its place: a Secret without credentials, whose kubeconfig says why the lease has ended.
func (r *Reconciler) withdrawSecret(ctx context.Context, lease *v1alpha1.ClusterLease) (left string, err error) {
	left, err = r.deleteSecret(ctx, lease)
	deleted := err == nil && left == ""
	if !deleted || !r.runMayUse(ctx, lease) {
		return left, err
	}
	var template *v1alpha1.ChildTemplate
	ref := lease.Status.InstanceRef
	instance, err := r.Instances.ClusterInstances(ref.Namespace).Get(ref.Name)
	if err == nil {
		template = instance.Spec.Template.Children()
	}
	secret := withMetadata(notice(lease), lease, template)
	_, err = r.Kube.CoreV1().Secrets(lease.Namespace).Create(ctx, secret, metav1.CreateOptions{})
	switch {
	case err == nil:
		decision.Log(ctx, lease, "AccessSecretReplaced", "created Secret "+secret.Name+" without credentials")
	case apierrors.IsAlreadyExists(err), apierrors.IsNotFound(err):
	case denial.Is(err): // A quota or a policy must not keep a lease from ending.
		decision.Log(ctx, lease, "AccessSecretNotReplaced", denial.Message(err, nil))
	default:
		return "", fmt.Errorf("replace access secret: %w", err)
	}
	return "", nil
}

// runMayUse reports whether a task of the holder may still mount the Secret of a lease that has ended or was deleted.
func (r *Reconciler) runMayUse(ctx context.Context, lease *v1alpha1.ClusterLease) bool {
	// The release by a finally task takes effect only when no other task is left.
	releasedInFinally := lease.Status.BoundReason() == v1alpha1.ReasonReleased && !lease.Spec.Release
	if lease.Status.BoundTime == nil || releasedInFinally {
		return false
	}
	state, err := r.Holders.Cached(ctx, lease)
	return err != nil || state == plan.HolderRunning
}

// reportToRun records the end of a lease as an Event of its PipelineRun, if that goes on.
func (r *Reconciler) reportToRun(ctx context.Context, lease *v1alpha1.ClusterLease) {
	if !r.runMayUse(ctx, lease) {
		return
	}
	ref, kind := lease.Spec.HolderRef, corev1.EventTypeWarning
	if lease.Status.BoundReason() == v1alpha1.ReasonReleased {
		kind = corev1.EventTypeNormal
	}
	run := &corev1.ObjectReference{
		APIVersion: ref.APIVersion, Kind: ref.Kind, Namespace: lease.Namespace, Name: ref.Name, UID: ref.UID,
	}
	controller.GetEventRecorder(ctx).Event(run, kind, "LeaseEnded", endCause(lease))
}

// endCause describes a lease that has ended or was deleted.
func endCause(lease *v1alpha1.ClusterLease) string {
	reason, cause := v1alpha1.ReasonLeaseDeleted, "it was deleted"
	if lease.Ending() {
		reason = lease.Status.BoundReason()
		cause, _, _ = strings.Cut(lease.Status.BoundMessage(), secretNote(lease))
	}
	return fmt.Sprintf("lease %s/%s has ended: %s: %s", lease.Namespace, lease.Name, reason, cause)
}

// notice has every key of an access Secret, because a pod that refers to a missing key does not start either.
func notice(lease *v1alpha1.ClusterLease) *corev1.Secret {
	ref := lease.Spec.HolderRef
	return &corev1.Secret{
		Name: lease.AccessSecretName(), Namespace: lease.Namespace,
		Labels:          map[string]string{guestcluster.ManagedByLabel: guestcluster.ManagedBy},
		Annotations:     map[string]string{guestcluster.EndedLeaseAnnotation: lease.Name},
		OwnerReferences: []metav1.OwnerReference{{APIVersion: ref.APIVersion, Kind: ref.Kind, Name: ref.Name, UID: ref.UID}},
		Data: map[string][]byte{
			guestcluster.KubeconfigKey:        kubeconfig.Ended(endCause(lease)),
			guestcluster.OCPVersionKey:        []byte(lease.Status.OCPVersion),
			guestcluster.KubeadminPasswordKey: {},
		},
	}
}

// replaceable reports whether a Secret was created for a lease of the same name, as its access Secret or its notice.
func replaceable(secret *corev1.Secret, lease *v1alpha1.ClusterLease) bool {
	return resources.OfLease(secret, lease.Name) || secret.Annotations[guestcluster.EndedLeaseAnnotation] == lease.Name
}
