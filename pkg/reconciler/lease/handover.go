package lease

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"knative.dev/pkg/controller"

	"opdev.io/guestcluster/internal/base/denial"
	"opdev.io/guestcluster/internal/base/printable"
	"opdev.io/guestcluster/internal/decision"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/access"
	"opdev.io/guestcluster/pkg/reconciler/catalog"
	"opdev.io/guestcluster/pkg/reconciler/claim"
	"opdev.io/guestcluster/pkg/reconciler/internal/handoff"
	"opdev.io/guestcluster/pkg/reconciler/internal/kit"
	"opdev.io/guestcluster/pkg/runs"
)

// handOver copies the kubeconfig into the access Secret and marks the lease Bound.
func (r *Reconciler) handOver(ctx context.Context, lease *v1alpha1.ClusterLease, instance *v1alpha1.ClusterInstance, ttl *v1alpha1.Duration) error {
	source, obstacle, err := r.kubeconfig(ctx, instance)
	if err == nil && obstacle == nil {
		obstacle, err = r.deliver(ctx, lease, instance, source)
	}
	if err != nil {
		return err
	}
	if obstacle != nil {
		return r.blocked(ctx, lease, *obstacle)
	}
	before := lease.DeepCopy()
	lease.MarkBound(v1alpha1.BoundFacts{
		Secret: lease.AccessSecretName(), OCPVersion: printable.Text(instance.Status.OCPVersion), ConsoleURL: instance.Status.ConsoleURL,
		Topology: instance.Status.Topology, APIEndpoint: instance.Status.APIEndpoint, TTL: ttl,
	}, metav1.NewTime(r.Clock.Now()))
	catalogs := meta.FindStatusCondition(instance.Status.Conditions, v1alpha1.ConditionCatalogsReady)
	if catalogs != nil { // a lessee may not read the instance
		meta.SetStatusCondition(&lease.Status.Conditions, *catalogs)
	}
	if err := claim.WriteStatus(ctx, r.Client, before, lease); err != nil {
		return errors.Join(err, r.takeBack(ctx, lease))
	}
	r.unseen.Add(before, lease.ResourceVersion)
	r.Metrics.Bound(ctx, lease, instance)
	controller.GetEventRecorder(ctx).Event(lease, corev1.EventTypeNormal, string(v1alpha1.ReasonInstanceBound), boundRecord(lease))
	return nil
}

// boundRecord names the lessee, because the Event and its line in the log outlast the lease.
func boundRecord(lease *v1alpha1.ClusterLease) string {
	text := lease.Status.BoundMessage()
	if lease.Spec.RequestedBy != "" {
		text += fmt.Sprintf("; requested by %q", lease.Spec.RequestedBy)
	}
	if lease.Spec.HolderRef != nil {
		text += "; held by PipelineRun " + lease.Spec.HolderRef.Name
	}
	return text
}

// restoreEvery is how often a Bound lease's Secret is looked for: Secrets are not watched.
const restoreEvery = 3 * time.Minute

// justBound is how long after the hand-over events tell only of the hand-over.
const justBound = 5 * time.Second

// restore makes the access Secret of a Bound lease again if somebody deleted
// it. Without a kubeconfig to copy the lease ends: nobody could use its cluster.
func (r *Reconciler) restore(ctx context.Context, lease *v1alpha1.ClusterLease, instance *v1alpha1.ClusterInstance) error {
	if r.Clock.Since(lease.Status.BoundTime.Time) < justBound {
		return nil
	}
	obstacle, err := r.restoreSecret(ctx, lease, instance)
	before := lease.DeepCopy()
	switch {
	case err != nil:
		return err
	case obstacle == nil:
		lease.MarkRecovered()
	case obstacle.Final:
		return r.end(ctx, lease, plan.LeasePlan{Step: plan.LeaseEnd, Reason: obstacle.Reason, Message: obstacle.Message})
	default:
		lease.MarkDegraded(obstacle.Reason, obstacle.Message)
		r.EnqueueAfter(lease, kit.RetryInterval)
	}
	return claim.WriteStatus(ctx, r.Client, before, lease)
}

func (r *Reconciler) restoreSecret(ctx context.Context, lease *v1alpha1.ClusterLease, instance *v1alpha1.ClusterInstance) (*plan.Obstacle, error) {
	found, err := r.Kube.CoreV1().Secrets(lease.Namespace).Get(ctx, lease.AccessSecretName(), metav1.GetOptions{})
	switch {
	case err == nil && metav1.IsControlledBy(found, lease):
		return nil, nil
	case err == nil && !replaceable(found, lease):
		return foreignSecret(found), nil
	case err != nil && !apierrors.IsNotFound(err):
		return nil, fmt.Errorf("get access secret: %w", err)
	}
	source, obstacle, err := r.kubeconfig(ctx, instance)
	if err != nil || obstacle != nil {
		return obstacle, err
	}
	obstacle, err = r.deliver(ctx, lease, instance, source)
	return obstacle, errors.Join(err, r.takeBack(ctx, lease))
}

// takeBack deletes the access Secret of a lease that has ended meanwhile: a
// leader that was stopped for a while may have made it long after that.
func (r *Reconciler) takeBack(ctx context.Context, lease *v1alpha1.ClusterLease) error {
	live, err := r.Client.GuestclusterV1alpha1().ClusterLeases(lease.Namespace).Get(ctx, lease.Name, metav1.GetOptions{})
	if catalog.ObjectNotFound(err) {
		return nil // its Secret is garbage
	}
	if err != nil {
		return fmt.Errorf("read lease: %w", err)
	}
	if live.UID != lease.UID || !live.Ending() {
		return nil
	}
	_, err = r.withdrawSecret(ctx, live)
	return err
}

// blocked tells what stands in the way of a hand-over. A person may remove it,
// but a claimed cluster is not held for that longer than plan.BlockedLimit.
func (r *Reconciler) blocked(ctx context.Context, lease *v1alpha1.ClusterLease, o plan.Obstacle) error {
	if plan.BlockedTooLong(lease, o, r.Clock.Now(), r.groupOf(lease)...) {
		return r.end(ctx, lease, plan.LeasePlan{Step: plan.LeaseEnd, Reason: o.Reason, Message: o.Message})
	}
	before := lease.DeepCopy()
	lease.MarkBlocked(o.Reason, o.Message)
	r.EnqueueAfter(lease, kit.RetryInterval)
	err := claim.WriteStatus(ctx, r.Client, before, lease)
	if err == nil && before.Status.BoundReason() != o.Reason {
		controller.GetEventRecorder(ctx).Event(lease, corev1.EventTypeWarning, string(o.Reason), o.Message)
	}
	return err
}

// kubeconfig reads the instance's kubeconfig and checks it as when the instance
// was accepted: whoever can write Secrets there could have changed it since.
func (r *Reconciler) kubeconfig(ctx context.Context, instance *v1alpha1.ClusterInstance) (*corev1.Secret, *plan.Obstacle, error) {
	source, problem, err := handoff.Read(ctx, r.Kube, instance)
	switch {
	case apierrors.IsForbidden(err):
		return nil, &plan.Obstacle{Reason: v1alpha1.ReasonAccessMissing,
			Message: plan.AccessMissing(instance.Namespace, access.Command(instance.Namespace, access.InstancesRole))}, nil
	case err != nil:
		return nil, nil, err
	case problem != "":
		return nil, lostKubeconfig(instance, problem), nil
	}
	return source, nil, nil
}

func lostKubeconfig(instance *v1alpha1.ClusterInstance, why string) *plan.Obstacle {
	return &plan.Obstacle{Reason: v1alpha1.ReasonInstanceLost, Final: true, Message: fmt.Sprintf(
		"Secret %s/%s cannot be copied to the lease: %s; create another lease", instance.Namespace, instance.KubeconfigSecretName(), why)}
}

// ensureSecret makes the access Secret. A Secret of an older lease of the same
// name is deleted by UID and made anew; anybody else's is never written.
func (r *Reconciler) ensureSecret(ctx context.Context, lease *v1alpha1.ClusterLease, wanted *corev1.Secret) (*plan.Obstacle, error) {
	secrets := r.Kube.CoreV1().Secrets(lease.Namespace)
	_, err := secrets.Create(ctx, wanted, metav1.CreateOptions{})
	switch {
	case err == nil:
		decision.Log(ctx, lease, "AccessSecretCreated", "created Secret "+wanted.Name)
		return nil, nil
	case apierrors.IsForbidden(err):
		o := refusedSecret(wanted, err)
		o.Message = denial.Message(errors.New(o.Message), lease.Status.Conditions)
		return o, nil
	case denial.Is(err):
		return refusal(lease, fmt.Errorf("create access secret: %w", err)), nil
	case !apierrors.IsAlreadyExists(err):
		return nil, fmt.Errorf("create access secret: %w", err)
	}
	found, err := secrets.Get(ctx, wanted.Name, metav1.GetOptions{})
	if err != nil {
		return nil, fmt.Errorf("get access secret: %w", err)
	}
	switch {
	case metav1.IsControlledBy(found, lease) && found.DeletionTimestamp == nil && sameData(found, wanted):
		return nil, nil
	case replaceable(found, lease):
		if err = r.replaceSecret(ctx, lease, found, wanted); denial.Is(err) {
			return refusal(lease, err), nil
		}
		return nil, err
	}
	return foreignSecret(found), nil
}

func foreignSecret(found *corev1.Secret) *plan.Obstacle {
	return &plan.Obstacle{Reason: v1alpha1.ReasonAccessSecretConflict, Message: fmt.Sprintf(
		"Secret %s/%s already exists and is not owned by this lease: delete or rename it", found.Namespace, found.Name)}
}

// refusedSecret tells a missing right from a quota or a policy, which no
// RoleBinding helps against.
func refusedSecret(wanted *corev1.Secret, err error) *plan.Obstacle {
	o := &plan.Obstacle{Reason: v1alpha1.ReasonAccessMissing, Message: plan.AccessMissing(wanted.Namespace, access.Command(wanted.Namespace, access.LeasesRole))}
	if !strings.Contains(err.Error(), "cannot create resource") {
		o.Message = fmt.Sprintf("Secret %s/%s with the kubeconfig cannot be created: %s", wanted.Namespace, wanted.Name, runs.Redact(err.Error()))
	}
	return o
}

// replaceSecret looks first whether the other Secret is a newer lease's: a leader
// that was stopped for a while may not have seen that one.
func (r *Reconciler) replaceSecret(ctx context.Context, lease *v1alpha1.ClusterLease, old, wanted *corev1.Secret) error {
	live, err := r.Client.GuestclusterV1alpha1().ClusterLeases(lease.Namespace).Get(ctx, lease.Name, metav1.GetOptions{})
	if err != nil {
		return fmt.Errorf("read lease: %w", err)
	}
	if live.UID != lease.UID {
		return fmt.Errorf("lease %s/%s was deleted and recreated", lease.Namespace, lease.Name)
	}
	if !live.Wanted() {
		return fmt.Errorf("lease %s/%s has ended", lease.Namespace, lease.Name)
	}
	secrets := r.Kube.CoreV1().Secrets(wanted.Namespace)
	err = secrets.Delete(ctx, old.Name, metav1.DeleteOptions{Preconditions: &metav1.Preconditions{UID: &old.UID}})
	if err != nil && !apierrors.IsNotFound(err) {
		return fmt.Errorf("delete access secret of an older lease: %w", err)
	}
	if _, err := secrets.Create(ctx, wanted, metav1.CreateOptions{}); err != nil {
		return fmt.Errorf("create access secret: %w", err)
	}
	decision.Log(ctx, lease, "AccessSecretCreated", "replaced the outdated Secret "+wanted.Name)
	return nil
}

func sameData(a, b *corev1.Secret) bool {
	return maps.EqualFunc(a.Data, b.Data, func(x, y []byte) bool { return string(x) == string(y) })
}
