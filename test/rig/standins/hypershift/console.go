package hypershift

import (
	"context"
	"fmt"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"opdev.io/guestcluster/test/rig/standins/crds"
)

// consoleURL is below the wildcard Route of openshift/hypershift, ReconcileDefaultIngressPassthroughRoute. Nothing serves it.
func consoleURL(c *hostedCluster) string {
	return "https://console-openshift-console.apps." + c.Name + "." + c.Spec.DNS.BaseDomain
}

// publishConsole follows openshift/console-operator, SyncConsoleConfig.
func (h hosted) publishConsole(ctx context.Context, url string) error {
	var crd, console unstructured.Unstructured
	if err := yaml.Unmarshal(crds.Console, &crd); err != nil {
		return fmt.Errorf("parse the CRD of Console: %w", err)
	}
	if err := h.apply(ctx, kinds, crd.Object); err != nil {
		return err
	}
	if err := console.UnmarshalJSON(fmt.Appendf(nil, `{"apiVersion": "config.openshift.io/v1", "kind": "Console",
		"metadata": {"name": "cluster"}, "spec": {}, "status": {"consoleURL": %q}}`, url)); err != nil {
		return err
	}
	return h.apply(ctx, clusterVersions.GroupVersion().WithResource("consoles"), console.Object)
}
