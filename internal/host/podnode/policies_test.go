package podnode

import (
	"strings"
	"testing"

	"opdev.io/guestcluster/internal/host/podjob"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func TestOnlyTheBuiltInNetworkEnforcesPolicies(t *testing.T) {
	for cni, refused := range map[v1alpha1.PodCNI]bool{v1alpha1.PodCNIRouted: false, v1alpha1.PodCNINone: true} {
		err := Validate(podjob.New(&v1alpha1.ClusterTemplate{Pod: &v1alpha1.PodTemplate{
			CNI: cni, ManifestsRef: &v1alpha1.LocalReference{Name: "network"}, NetworkPolicies: v1alpha1.NetworkPoliciesEnforce,
		}}))
		if (err != nil) != refused || refused && !strings.Contains(err.Error(), "networkPolicies") {
			t.Errorf("cni %s: %v", cni, err)
		}
	}
}
