package check

import (
	"context"
	"fmt"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/cli/kubeapi"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
)

const (
	externalClusters = "External clusters"
	printSecretData  = `-o go-template='{{range $key, $value := .data}}{{$key}}={{base64decode $value}}{{"\n"}}{{end}}'`
)

// externalState reports the state Secrets that have outlived their instances, as after a restore.
// The controller's sweep cannot find them, because it may not list Secrets.
func (c *checker) externalState(ctx context.Context, use usage) {
	before := len(c.Checks)
	secrets, err := kubeapi.ListMetadata(ctx, c.client, kubeapi.Secrets, c.Namespace, guestcluster.InstanceUIDLabel)
	for _, secret := range secrets.Items {
		if owner, isState := stateOwner(&secret); isState && !slices.Contains(use.instanceUIDs, owner.UID) {
			c.strayState(ctx, secret.Name, owner)
		}
	}
	if len(c.Checks) == before && slices.ContainsFunc(use.specs, deprovisions) {
		c.recommend(externalClusters, true, err, "the namespace's Secrets were not found", "")
	}
}

func deprovisions(spec v1alpha1.ClusterPoolSpec) bool {
	return spec.Provisioning != nil && spec.Provisioning.DeprovisionPipeline != ""
}

// stateOwner returns the instance of a state Secret, the only Secret that names its instance in an annotation.
func stateOwner(secret *metav1.PartialObjectMetadata) (owner plan.InstanceID, isState bool) {
	naming := plan.Names(secret)
	annotated := naming.Proof == plan.ProofOwner && metav1.HasAnnotation(secret.ObjectMeta, guestcluster.OwnerInstanceAnnotation)
	if !annotated || metav1.GetControllerOf(secret) != nil {
		return owner, false
	}
	return naming.Instances[0], true
}

// strayState reports a state Secret whose instance was not listed, unless that exists.
// It compares UIDs, because a restored pool gives its new instances the old names.
// The instance of a copied Secret may still exist in another namespace.
func (c *checker) strayState(ctx context.Context, secret string, owner plan.InstanceID) {
	instance, err := kubeapi.Get[metav1.PartialObjectMetadata](ctx, c.client, kubeapi.Instances, owner.Namespace, owner.Name)
	if instance.UID == owner.UID {
		return
	}
	if apierrors.IsNotFound(c.exists(ctx, kubeapi.Secrets, c.Namespace, secret)) {
		return // deprovisioning has just ended
	}
	if err != nil && !apierrors.IsNotFound(err) {
		c.add(Warn, "Secret "+secret,
			fmt.Sprintf("its instance %s/%s cannot be read, so an external cluster may run without one; "+
				"ask an administrator to run this command", owner.Namespace, owner.Name),
			"kubectl guestcluster check -n "+c.Namespace)
		return
	}
	c.add(Warn, "Secret "+secret,
		fmt.Sprintf("its instance %s (UID %s) is gone, so an external cluster may still run; "+
			"read its state with this command, delete the cluster if it exists, then delete the Secret", owner.Name, owner.UID),
		"kubectl get secret "+secret+" -n "+c.Namespace+" "+printSecretData)
}
