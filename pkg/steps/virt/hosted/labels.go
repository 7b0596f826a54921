package hosted

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/steps/kube"
)

// selectorKeys are used by the control plane's Deployments and Services (openshift/hypershift,
// control-plane-operator/controllers/hostedcontrolplane/v2/assets).
var selectorKeys = []string{"app", "name", "k8s-app", "olm.catalogSource"}

// PodLabels returns the template's labels for pods beside the control plane.
// They overwrite HyperShift's own, so the keys that it selects on are left out.
func PodLabels(owner kube.Owner) map[string]string {
	labels := owner.Template.Children().Meta(metav1.ObjectMeta{}).Labels
	for _, key := range selectorKeys {
		delete(labels, key)
	}
	return labels
}
