//go:build (integration || e2e) && linux

package install

import (
	"context"
	"testing"

	"opdev.io/guestcluster/test/internal/server"
	"opdev.io/guestcluster/test/rig/apiserver"
)

const uninstall = "bash hack/uninstall.sh "

const usersObjects = `---
{apiVersion: guestcluster.opdev.io/v1alpha1, kind: ClusterLease, metadata: {name: busy, namespace: ci, finalizers: [guestcluster.opdev.io/lease]},
 spec: {poolRef: {name: p}, requestedBy: alice, holderRef: {apiVersion: tekton.dev/v1, kind: PipelineRun, name: nightly, uid: u}}}
---
{apiVersion: guestcluster.opdev.io/v1alpha1, kind: ClusterInstance, metadata: {name: cloud, namespace: clusters},
 spec: {type: custom, template: {}, provisioning: {pipeline: up, deprovisionPipeline: down}}}
---
{apiVersion: guestcluster.opdev.io/v1alpha1, kind: ClusterInstance, metadata: {name: borrowed, namespace: clusters},
 spec: {type: custom, template: {exposure: {type: External}}, provisioning: {pipeline: up}}}
---
{apiVersion: guestcluster.opdev.io/v1alpha1, kind: CRCBundle, metadata: {name: crc-4.22.7-amd64}, spec: {version: 4.22.7, arch: amd64}}
---
{apiVersion: guestcluster.opdev.io/v1alpha1, kind: Host, metadata: {name: lab-1, namespace: clusters},
 spec: {address: 192.0.2.10, inventoryRef: {name: lab}, credentialsRef: {name: ssh}}}
---
{apiVersion: infrastructure.cluster.x-k8s.io/v1alpha1, kind: SSHCluster, spec: {inventoryRef: {name: lab}},
 metadata: {name: prod-x, namespace: clusters, labels: {cluster.x-k8s.io/cluster-name: production}}}
---
{apiVersion: tekton.dev/v1beta1, kind: CustomRun, spec: {},
 metadata: {name: waiting, namespace: ci, finalizers: [example.com/other, guestcluster.opdev.io/custom-run]}}
---
{apiVersion: tekton.dev/v1, kind: Pipeline, spec: {},
 metadata: {name: my-copy, namespace: guestcluster-system, labels: {app.kubernetes.io/part-of: guestcluster}}}
---
{apiVersion: tekton.dev/v1, kind: Task, metadata: {name: acquire-cluster, namespace: clusters}, spec: {}}
---
{apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRole, metadata: {name: guestcluster-bind-mine, labels: {app.kubernetes.io/part-of: guestcluster}}}
---
{apiVersion: v1, kind: Secret, metadata: {name: mine, namespace: guestcluster-quickstart}}
`

// withoutNodes returns a new API server and a shell for it.
func withoutNodes(t *testing.T) (*server.Server, shell) {
	api, err := server.Start(context.Background(), server.Options{Tekton: true, ControllerManager: true})
	must(t, err)
	t.Cleanup(func() { must(t, api.Stop()) })
	kubectl, err := apiserver.Kubectl(t.Context())
	must(t, err)
	return api, inRepository(t, "-i", "KUBECONFIG="+api.Kubeconfig, "HOME="+t.TempDir(), "PATH="+onlyPrograms(t, kubectl, "bash", "sleep"))
}

// installedWithoutNodes returns a shell for an API server on which the controller never runs.
func installedWithoutNodes(t *testing.T) shell {
	_, s := withoutNodes(t)
	s.run(`kubectl apply -f config -f tasks -f pipelines -f examples/quickstart -f examples/quickstart-pods -f examples/crc/namespace.yaml -f examples/host/namespace.yaml -f examples/ci-namespace.yaml
		kubectl apply -n ci -f tasks/lessee; bash hack/apply-policy.sh
		` + until(deletionRefused))
	s.run("kubectl create -f examples/quickstart-pods/first -f examples/quickstart/first/first-run.yaml")
	s.expect(0, usersObjects, "kubectl create -f -")
	return s
}

func TestUninstallRestoresPodSecurity(t *testing.T) {
	_, s := withoutNodes(t)
	const enabled = "guestcluster.opdev.io/pod-nodes=true pod-security.kubernetes.io/enforce="
	s.run(`kubectl apply -f config/211-pod-nodes-rbac.yaml -f examples/pod/namespace.yaml
		for name in raised changed unrecorded; do kubectl create namespace $name; done
		kubectl label namespace raised unrecorded ` + enabled + `privileged; kubectl label namespace changed ` + enabled + `restricted
		kubectl annotate namespace raised changed guestcluster.opdev.io/previous-pod-security=baseline`)
	s.run(uninstall+"--dry-run", `pod-clusters none\n +raised baseline\n +unrecorded\n`)
	s.run(uninstall + "--yes")
	s.run(`kubectl get namespaces pod-clusters raised changed unrecorded -o jsonpath='{range .items[*]}{.metadata.labels.pod-security\.kubernetes\.io/enforce},{end}'`,
		"^,baseline,restricted,privileged,$")
	s.run("kubectl get rolebindings,serviceaccounts -n pod-clusters --field-selector=metadata.name!=default", "^No resources found")
	s.run(uninstall, "nothing to remove")
}

func TestUninstallGuards(t *testing.T) {
	s := installedWithoutNodes(t)
	const controller = " -n guestcluster-system deployment/guestcluster-controller "
	for _, bad := range []string{"--dryrun", "--context", "--context=", "--context --dry-run", "--timeout=5"} {
		s.expect(2, "", uninstall+"--yes "+bad, "usage:")
	}
	s.expect(1, "", uninstall+"--yes --context=absent", "nothing was removed")
	s.expect(1, "", uninstall+"--yes", `Context: \S+\nServer: +https://127`, `busy .* nightly +alice`, "crc-4.22.7-amd64", "192.0.2.10",
		"cloud: destroyed by Pipeline down", "borrowed: no deprovision", "prod-x +production", "Cluster API clusters exist")
	s.run("kubectl delete sshcluster prod-x -n clusters; kubectl scale --replicas=0" + controller)
	s.expect(1, "", uninstall+"--yes", "controller is not running")
	s.run("kubectl patch" + controller + `-p '{"spec":{"replicas":1},"metadata":{"ownerReferences":[
		{"apiVersion":"operators.coreos.com/v1alpha1","kind":"ClusterServiceVersion","name":"g","uid":"u"}]}}'`)
	s.expect(1, "", uninstall+"--yes", "OLM manages")
	s.run("kubectl patch" + controller + `-p '{"metadata":{"ownerReferences":null,"labels":{"olm.operatorframework.io/owner-kind":"ClusterExtension"}}}'`)
	s.expect(1, "", uninstall+"--yes", "OLM manages")
	s.run("kubectl label" + controller + "olm.operatorframework.io/owner-kind-")
	s.run(uninstall+"--dry-run --yes", "dry run", "RoleBinding clusters/guestcluster-bind-provision-crc", "ClusterRole guestcluster-bind-mine")
	s.run(uninstall+"--dry-run --keep-opt-ins", `ClusterRole guestcluster-aggregate-view\n +ClusterRole guestcluster-bind-provision-crc\n`)
	s.expect(1, "no\n", uninstall, "not confirmed")
	s.expect(1, "", uninstall, "not confirmed")
	// Pools are the first objects that the script deletes.
	s.run("kubectl get clusterpool quickstart -n guestcluster-quickstart")

	s.expect(1, "", uninstall+"--yes --timeout 1s", "clusterleases remain")
	s.run(`kubectl patch clusterlease busy -n ci --type=merge -p '{"metadata":{"finalizers":null}}'`)
	s.run(uninstall + "--yes --clusters-only")
	s.run("kubectl get"+controller+"; kubectl get clusterinstances,hosts,crcbundles -A", "No resources found")

	s.expect(0, "yes\r\n", uninstall, "uninstall: done")
	s.run("kubectl get tasks,pipelines,secrets,deployments -A -o jsonpath='{range .items[*]}{.metadata.namespace}/{.metadata.name} {end}'",
		"^clusters/acquire-cluster guestcluster-system/my-copy guestcluster-quickstart/mine $")
	s.run("kubectl get -n ci serviceaccount/pipeline customrun/waiting -o jsonpath='{.items[1].metadata.finalizers}'", `^\["example.com/other"\]$`)
	s.run("kubectl get validatingadmissionpolicies,validatingadmissionpolicybindings", "^No resources found")
	s.run(uninstall, "nothing to remove")
	s.run(uninstall+"--yes --purge", `--purge deletes:\s+Pipeline guestcluster-system/my-copy`)
	s.run("kubectl get namespaces -o jsonpath='{.items[*].metadata.name}'", "^ci clusters default kube-")
}
