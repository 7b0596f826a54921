//go:build integration

package inspect

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"

	"opdev.io/guestcluster/test/internal/manual"
	"opdev.io/guestcluster/test/internal/server"
)

const (
	internalRegistry = "image-registry.openshift-image-registry.svc:5000"
	deployment       = "deployment guestcluster-controller -n guestcluster-system"
	controllerLogin  = "serviceaccount guestcluster-controller -n guestcluster-system"
	// pullerLogin is what the script of commit c0b44ec9 stored.
	pullerLogin = `{"auths": {"` + internalRegistry + `": {"username": "puller", "password": "a.b.c"}}}`
	ownLogin    = `{"auths": {"` + internalRegistry + `": {"username": "puller", "password": "a.b.c"}, "quay.io": {}}}`
)

// onOpenShift has the real kubectl as oc. Stubs replace the logins, the registry's Route, the build and the rollout.
func onOpenShift(t *testing.T) *fixture {
	f := newFixture(t)
	f.applied("kind: Namespace, metadata: {name: $NS, labels: {team: a}, annotations: {openshift.io/node-selector: a=b}}")
	f.file("kubectl", "#!/bin/sh")
	f.file("ko", "#!/bin/sh\n[ $1 = version ] || cat config/100-namespace.yaml")
	f.file("oc", `#!/bin/sh
case "$*" in
*'{.spec.defaultRoute}') echo "$DEFAULT_ROUTE" ;;
whoami* | *default-route* | *configs.imageregistry* | rollout*) echo stub ;;
wait*serviceaccount*)
  `+kubectlDir+`/kubectl patch `+controllerLogin+` -p 'imagePullSecrets: [{name: dockercfg}]'
  exec `+kubectlDir+`/kubectl "$@" ;;
*) exec `+kubectlDir+`/kubectl "$@" ;;
esac`)
	f.Cleanup(func() { f.shell("kubectl patch "+controllerLogin+" -p 'imagePullSecrets: null'", "") })
	return f
}

func deployOpenShift() string {
	return "make -s -C " + server.Root() + " deploy-openshift NAMESPACES='$NS $CI'"
}

// installedFrom leaves the settings, the Deployment and the pull secrets of an earlier installation.
func (f *fixture) installedFrom(registry, setting, loginOfPools string) {
	f.controller()
	f.settings("ingress-domain: a.test, step-pull-secrets: '" + setting + "'")
	f.shell("kubectl patch "+deployment+" -p 'spec: {template: {spec: {imagePullSecrets: [{name: guestcluster-registry}], "+
		`containers: [{name: c, image: "`+registry+`/controller"}]}}}'`, "")
	for namespace, login := range map[string]string{"guestcluster-system": pullerLogin, f.ns: loginOfPools} {
		f.applied(fmt.Sprintf("kind: Secret, metadata: {name: guestcluster-registry, namespace: %s}, "+
			"type: kubernetes.io/dockerconfigjson, stringData: {.dockerconfigjson: %q}", namespace, login+"\n"))
	}
	f.Cleanup(f.deleteRegistrySecrets)
}

func (f *fixture) deleteRegistrySecrets() {
	f.shell("kubectl delete secrets --all-namespaces --field-selector=metadata.name=guestcluster-registry", "")
}

func TestDeployOpenShiftErasesNothing(t *testing.T) {
	f := onOpenShift(t)
	f.settings("ingress-domain: a.test")
	for range 2 {
		f.match(f.bash(deployOpenShift()), "every ServiceAccount of the cluster can pull")
	}
	f.has("namespace $NS", "team: a", "node-selector: a=b")
	f.has("namespace $CI", "Active")
	f.has("namespace guestcluster-system", "enforce: restricted")
	f.has(settingsMap, "ingress-domain: a.test", "not step-pull-secrets")
	f.has("rolebindings -n guestcluster-images", "name: system:image-puller", "name: system:serviceaccounts\n")
}

func TestDeployOpenShiftSaysWhenItRestartsTheAPIServers(t *testing.T) {
	f := onOpenShift(t)
	f.match(f.bash(deployOpenShift()), "restarts OpenShift's API servers.*single node")
	f.match(f.bash("DEFAULT_ROUTE=true "+deployOpenShift()), "not restarts")
}

func TestDeployOpenShiftRemovesOnlyItsOwnPullSetting(t *testing.T) {
	for name, row := range map[string]struct{ setting, login, removed, before, after string }{
		"the script's":    {setting: "guestcluster-registry", login: pullerLogin, removed: "not "},
		"a second Secret": {setting: "guestcluster-registry,mine", login: pullerLogin},
		"a second login":  {setting: "guestcluster-registry", login: ownLogin},
		"a second Secret of the controller": {setting: "guestcluster-registry", login: pullerLogin,
			before: "kubectl patch " + deployment + " -p 'spec: {template: {spec: {imagePullSecrets: [{name: mine}]}}}'"},
		"a Secret of Tekton": {setting: "guestcluster-registry", login: pullerLogin,
			before: "kubectl create configmap config-defaults -n $NS --from-literal=default-pod-template='imagePullSecrets: [{name: a}]'",
			after:  "kubectl delete configmap config-defaults -n $NS"},
	} {
		t.Run(name, func(t *testing.T) {
			f := onOpenShift(t)
			f.installedFrom(internalRegistry, row.setting, row.login)
			f.shell(row.before, "")
			defer f.shell(row.after, "")
			f.match(f.bash(deployOpenShift()), row.removed+"each new namespace needs")
			f.has(settingsMap, "ingress-domain: a.test", row.removed+"step-pull-secrets: "+row.setting)
			f.has(deployment, row.removed+"name: guestcluster-registry")
			f.has("secret guestcluster-registry -n $NS", "dockerconfigjson")
		})
	}
}

func TestDeployOpenShiftKeepsAnInstallationThatCouldNotPullAfterwards(t *testing.T) {
	f := onOpenShift(t)
	f.installedFrom("quay.io", "guestcluster-registry", ownLogin)
	f.match(f.bash("! "+deployOpenShift()), "nothing was changed")
	f.has(settingsMap, "step-pull-secrets: guestcluster-registry")
}

func TestTheManualTurnsOnOnlyARegistryThatIsOffAndHasNoStorage(t *testing.T) {
	const config = "configs.imageregistry.operator.openshift.io/cluster"
	f := newFixture(t)
	f.file("oc", "#!/bin/sh\n[ $1 != patch ] || exec kubectl \"$@\"")
	f.shell("kubectl create -f -", `---
{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition,
 metadata: {name: configs.imageregistry.operator.openshift.io},
 spec: {group: imageregistry.operator.openshift.io, scope: Cluster, names: {kind: Config, plural: configs}, versions: [
  {name: v1, served: true, storage: true,
   schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}]}}`)
	const crd = "crd/configs.imageregistry.operator.openshift.io"
	defer f.shell("kubectl delete "+crd, "")
	f.shell("kubectl wait --for=condition=Established "+crd, "")
	blocks := manual.Blocks(t, server.Root()+"/docs/install/registry.md", "Use OpenShift's internal registry", "sh")
	patch := blocks[slices.IndexFunc(blocks, func(block string) bool { return strings.Contains(block, config) })]
	for before, after := range map[string]string{
		`"Removed","storage":{}`:                       `"Managed","storage":{"pvc":{"claim":""}}`,
		`"Removed","storage":{"pvc":{"claim":"mine"}}`: "",
		`"Managed","storage":{"pvc":{"claim":"mine"}}`: "",
		`"Managed","storage":{"s3":{"bucket":"b"}}`:    "",
		`"Unmanaged","storage":{}`:                     "",
	} {
		f.shell("kubectl create -f -", `{"apiVersion": "imageregistry.operator.openshift.io/v1", "kind": "Config",
			"metadata": {"name": "cluster"}, "spec": {"managementState":`+before+"}}")
		out := f.bash(patch + "true")
		got := f.shell("kubectl get "+config+" -o jsonpath={.spec}; kubectl delete "+config, "")
		if !strings.HasPrefix(got, `{"managementState":`+cmp.Or(after, before)+"}") {
			t.Errorf("%s became %s:\n%s", before, got, out)
		}
	}
}
