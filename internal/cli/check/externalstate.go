package check

import (
	"cmp"
	"context"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/sets"

	"opdev.io/guestcluster/internal/cli/kubeapi"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
)

// externalState reports the state Secrets of instances that ended without deprovisioning, as after a restore.
// The controller's sweep cannot find them, because it may not list Secrets.
func (c *checker) externalState(ctx context.Context, use usage) {
	const name = "External clusters"
	// An instance is older than its Secret, so reading the instances last misses no new one.
	secrets, secretsErr := kubeapi.ListMetadata(ctx, c.client, kubeapi.Secrets, c.Namespace, guestcluster.InstanceUIDLabel)
	instances, instancesErr := kubeapi.ListMetadata(ctx, c.client, kubeapi.Instances, c.Namespace, "")
	err := cmp.Or(secretsErr, instancesErr)
	var orphans []orphanedState
	if err == nil {
		orphans = orphanedStates(secrets.Items, instances.Items)
	}
	for _, orphan := range orphans {
		c.add(Warn, "Secret "+orphan.secret,
			"its instance "+orphan.instance.Name+" (UID "+string(orphan.instance.UID)+") is gone and was not deprovisioned, so its external cluster may still run; "+
				"delete that cluster, then this Secret",
			"kubectl get secret "+orphan.secret+" -n "+c.Namespace+` -o go-template='{{range $key, $value := .data}}{{$key}}={{base64decode $value}}{{"\n"}}{{end}}'`)
	}
	if len(orphans) == 0 && slices.ContainsFunc(use.specs, deprovisions) {
		c.recommend(name, true, err, "the Secrets or instances of this namespace were not found", "")
	}
}

func deprovisions(spec v1alpha1.ClusterPoolSpec) bool {
	return spec.Provisioning != nil && spec.Provisioning.DeprovisionPipeline != ""
}

type orphanedState struct {
	secret   string
	instance plan.InstanceID
}

// orphanedStates compares UIDs, because a restored pool gives its new instances the old names.
func orphanedStates(secrets, instances []metav1.PartialObjectMetadata) (orphans []orphanedState) {
	existing := sets.New[types.UID]()
	for _, instance := range instances {
		existing.Insert(instance.UID)
	}
	for _, secret := range secrets {
		naming := plan.Names(&secret)
		isState := naming.Proof == plan.ProofOwner && len(secret.OwnerReferences) == 0
		if isState && !existing.Has(naming.Instances[0].UID) {
			orphans = append(orphans, orphanedState{secret.Name, naming.Instances[0]})
		}
	}
	return orphans
}
