//go:build (integration || e2e) && linux

package install

import (
	"fmt"
	"strings"
	"testing"

	"opdev.io/guestcluster/test/compat"
	"opdev.io/guestcluster/test/internal/server"
)

const checkCRDs = "bash hack/check-crds.sh"

// otherProviderCRD has everything of Guestcluster's SSHMachine that a provider for SSH might choose too.
func otherProviderCRD(version string) string {
	return fmt.Sprintf(`---
{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition,
 metadata: {name: sshmachines.infrastructure.cluster.x-k8s.io, labels: {cluster.x-k8s.io/v1beta2: %[1]s, clusterctl.cluster.x-k8s.io: ""}},
 spec: {group: infrastructure.cluster.x-k8s.io, scope: Namespaced, names: {kind: SSHMachine, plural: sshmachines, shortNames: [sshm], categories: [cluster-api]},
  versions: [{name: %[1]s, served: true, storage: true,
   schema: {openAPIV3Schema: {type: object, properties: {spec: {type: object, properties: {hostSelector: {type: object}}}}}}}]}}
`, version)
}

// The policy and both scripts have their own copy of the rule.
func TestWhichCRDsAreOurs(t *testing.T) {
	_, s := withoutNodes(t)
	s.installProtected()
	s.expect(2, "", checkCRDs+" --context other", "usage:")
	s.expect(1, "", "KUBECONFIG=hack/check-crds.sh "+checkCRDs, "cannot read the CRDs")

	trees := []string{server.Root()}
	for _, release := range compat.Releases {
		trees = append(trees, t.TempDir())
		must(t, compat.Export(server.Root(), release, trees[len(trees)-1]))
	}
	for _, tree := range trees {
		crds := ` $(printf ' -f %s' "` + tree + `"/config/300-*.yaml)`
		s.run("kubectl apply"+crds+" >/dev/null; "+checkCRDs, "^$")
		if out := s.expect(1, "", "kubectl delete --dry-run=server"+crds, "confirm-deletion"); strings.Contains(out, "deleted") {
			t.Errorf("the policy does not protect all CRDs of %s:\n%s", tree, out)
		}
		if out := s.run(uninstall + "--dry-run"); strings.Contains(out, "that stay") {
			t.Errorf("the uninstaller takes CRDs of %s for another project's:\n%s", tree, out)
		}
		s.run("kubectl annotate guestcluster.opdev.io/confirm-deletion=true" + crds + "; kubectl delete" + crds)
		s.run(checkCRDs, "^$")
	}

	s.expect(0, otherCRDs(), "kubectl create -f -")
	s.expect(1, "", checkCRDs, `another project:\n( +(cluster|crc)\w+\.guestcluster\.opdev\.io\n){4}Use another cluster`)
	s.expect(0, otherCRDs(), "kubectl delete -f -")
	for _, version := range []string{"v1alpha1", "v1beta1"} {
		s.expect(0, otherProviderCRD(version), "kubectl create -f -")
		s.expect(1, "", checkCRDs, `another project:\n +sshmachines\.infrastructure\.cluster\.x-k8s\.io\nUse another cluster`)
		s.expect(0, otherProviderCRD(version), "kubectl delete -f -")
	}

	s.expect(0, otherProviderCRD("v1alpha1"), "kubectl create -f -; kubectl apply -f config/300-hosts.yaml")
	s.run(uninstall+"--yes", `provider that stay:\n +sshmachines`, `CRDs to delete:\n +hosts\.guestcluster\.opdev\.io\n\n`)
	s.run("kubectl get crd sshmachines.infrastructure.cluster.x-k8s.io -o jsonpath={.metadata.deletionTimestamp}{.metadata.annotations}", "^$")
}
