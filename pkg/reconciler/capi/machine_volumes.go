package capi

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	typedcorev1 "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"

	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/internal/kit"
)

const (
	reasonVolumeEmptied = "VolumeEmptied"
	// emptiedAnnotation keeps the warning on a PersistentVolumeClaim after its Event has expired.
	emptiedAnnotation = guestcluster.GroupName + "/volume-emptied"
)

// warnOfEmptiedVolumes tells the owners of the local volumes that a new Node inherits by its name that their data is gone.
// Cluster API keeps pods off a worker until its machine is provisioned, so the warning comes first.
func (r *clusterAPI) warnOfEmptiedVolumes(ctx context.Context, f plan.MachineFacts, client typedcorev1.CoreV1Interface, node *corev1.Node) error {
	volumes, err := client.PersistentVolumes().List(ctx, metav1.ListOptions{})
	if err != nil {
		return workloadProblem(f, "list the PersistentVolumes", err)
	}
	inherited := slices.DeleteFunc(volumes.Items, func(v corev1.PersistentVolume) bool { return !inherits(node, &v) })
	if len(inherited) == 0 {
		return nil
	}
	emptied, err := r.emptiedDirectories(ctx, f)
	if err != nil {
		return err
	}
	for _, v := range inherited {
		if !isWithin(localPath(&v), emptied) {
			continue
		}
		claim := v.Spec.ClaimRef
		message := fmt.Sprintf("the data of PersistentVolumeClaim %s/%s is lost: Node %s was replaced, and the reset of its host "+
			"deleted %s; restore the data, or delete the claim", claim.Namespace, claim.Name, node.Name, localPath(&v))
		// A webhook that refuses this may itself be waiting for the Node, so the machine goes on.
		err := r.warnClaim(ctx, client, claim, node, message)
		if err != nil {
			message += "; its owner may not know: " + err.Error()
		}
		kit.Warn(ctx, f.Machine, reasonVolumeEmptied, message)
	}
	return nil
}

// emptiedDirectories returns the directories that had no content when the machine claimed its host.
func (r *clusterAPI) emptiedDirectories(ctx context.Context, f plan.MachineFacts) ([]string, error) {
	inventory, err := r.machineInventory(ctx, f)
	if err != nil {
		return nil, err
	}
	state, err := r.Kube.CoreV1().ConfigMaps(f.Host.Namespace).Get(ctx, f.Host.StateName(), metav1.GetOptions{})
	if err != nil && !apierrors.IsNotFound(err) {
		return nil, fmt.Errorf("read the baseline of Host %s: %w", f.Host.Name, err)
	}
	emptied := hostjob.DirectoriesWithoutData(state.Data[hostjob.BaselineKey])
	if inventory.Spec.Reset != nil {
		for _, directory := range inventory.Spec.Reset.EmptyDirectories {
			emptied = append(emptied, string(directory))
		}
	}
	return emptied, nil
}

func (r *clusterAPI) warnClaim(ctx context.Context, client typedcorev1.CoreV1Interface, claim *corev1.ObjectReference,
	node *corev1.Node, message string) error {
	now := metav1.NewTime(r.Clock.Now())
	_, err := client.Events(claim.Namespace).Create(ctx, &corev1.Event{
		Name:           fmt.Sprintf("%s.%s", claim.UID, node.UID),
		InvolvedObject: *claim, Source: corev1.EventSource{Component: guestcluster.ManagedBy},
		Type: corev1.EventTypeWarning, Reason: reasonVolumeEmptied, Message: message,
		Count: 1, FirstTimestamp: now, LastTimestamp: now,
	}, metav1.CreateOptions{})
	if apierrors.IsAlreadyExists(err) {
		err = nil
	}
	patch := fmt.Appendf(nil, `{"metadata":{"uid":%q,"annotations":{%q:%q}}}`, claim.UID, emptiedAnnotation, message)
	_, patchErr := client.PersistentVolumeClaims(claim.Namespace).Patch(ctx, claim.Name, types.MergePatchType, patch, metav1.PatchOptions{})
	return errors.Join(err, patchErr)
}

// inherits reports whether a claimed volume is older than a Node and is tied to it.
func inherits(node *corev1.Node, v *corev1.PersistentVolume) bool {
	claimed := v.Spec.ClaimRef != nil && v.Status.Phase == corev1.VolumeBound
	tied := v.Spec.NodeAffinity != nil && v.Spec.NodeAffinity.Required != nil && localPath(v) != ""
	older := v.CreationTimestamp.Before(&node.CreationTimestamp)
	if !claimed || !tied || !older {
		return false
	}
	matches, _ := nodeaffinity.NewLazyErrorNodeSelector(v.Spec.NodeAffinity.Required).Match(node) // an invalid term matches no Node
	return matches
}

func localPath(v *corev1.PersistentVolume) string {
	switch {
	case v.Spec.HostPath != nil:
		return v.Spec.HostPath.Path
	case v.Spec.Local != nil:
		return v.Spec.Local.Path
	}
	return ""
}

// isWithin reports whether a path is in one of the directories. On hosts that use OSTree, /opt is a link to /var/opt.
func isWithin(name string, directories []string) bool {
	for name = path.Join("/", name); name != "/"; name = path.Dir(name) {
		if slices.Contains(directories, name) || slices.Contains(directories, "/var"+name) {
			return true
		}
	}
	return false
}
