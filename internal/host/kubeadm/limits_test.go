package kubeadm

import (
	"fmt"
	"strings"
	"testing"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func TestYAMLOverALimitIsRefused(t *testing.T) {
	list := "[&a " + strings.Repeat("a", 5000) + strings.Repeat(", *a", 200) + "]"
	patchErr := Validate(&v1alpha1.HostTemplate{
		KubernetesVersion: "v1.36.3", KubeadmPatches: "kind: KubeletConfiguration\ntlsCipherSuites: " + list,
	})
	_, podErr := DrainOnShutdown([]byte("spec: {containers: [{command: " + list + "}]}"))
	for source, err := range map[string]error{"kubeadmPatches": patchErr, "the API server's manifest": podErr} {
		message := fmt.Sprint(err)
		if !strings.Contains(message, source) || !strings.Contains(message, "aliases expand") {
			t.Errorf("%s: got %.200s", source, message)
		}
	}
}
