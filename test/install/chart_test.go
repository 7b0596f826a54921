//go:build e2e

package install

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/yaml"

	"opdev.io/guestcluster/test/internal/server"
	"opdev.io/guestcluster/test/rig/builds"
)

const (
	template      = "helm template guestcluster helm/*.tgz -n guestcluster-system --kube-version 1.30.0 "
	helmStatus    = "helm status guestcluster -n guestcluster-system"
	addedField    = "kubectl get crd clusterleases.guestcluster.opdev.io -o jsonpath={.spec.versions[0].schema.openAPIV3Schema.properties.spec.properties.addedLater.type}"
	deploymentKey = "Deployment guestcluster-system/guestcluster-controller"
)

// helmProgram returns the program that HELM names, or compiles one.
func helmProgram(t *testing.T) string {
	if path := os.Getenv("HELM"); path != "" {
		return path
	}
	return compiledProgram(t, builds.Helm)
}

// compiledProgram returns the path of one of the rig's programs, and compiles it if the cache lacks it.
func compiledProgram(t *testing.T, program builds.Program) string {
	builder, err := builds.New()
	must(t, err)
	dir, err := builder.Ensure(t.Context(), program)
	must(t, err)
	return filepath.Join(dir, program.Name)
}

func replaceInFile(t *testing.T, name, old, replacement string) {
	t.Helper()
	text, err := os.ReadFile(name)
	must(t, err)
	if !strings.Contains(string(text), old) {
		t.Fatalf("%s lacks %q", name, old)
	}
	must(t, os.WriteFile(name, []byte(strings.ReplaceAll(string(text), old, replacement)), 0o644))
}

// nextChart replaces the chart in dir by a later one, whose leases have one more field.
func (s shell) nextChart(dir string) {
	s.run("tar -xzf helm/*.tgz")
	const property = "\n              acquireTimeout:\n"
	replaceInFile(s.t, filepath.Join(dir, "guestcluster/manifests/core/customresourcedefinition-clusterleases.guestcluster.opdev.io.yaml"),
		property, "\n              addedLater: {type: string}"+property)
	must(s.t, os.RemoveAll(filepath.Join(dir, "helm")))
	s.run("helm package guestcluster --version 0.2.0 --destination helm")
}

// chartUser has the manifests and the chart of a release whose images do not exist.
type chartUser struct {
	shell
	dir, bin string
}

// TestChart needs no rig.
func TestChart(t *testing.T) {
	dist, bin, digest := t.TempDir(), t.TempDir(), ":v0.1.0@sha256:"+strings.Repeat("a", 64)+"\n"
	must(t, os.WriteFile(filepath.Join(dist, "images.txt"), []byte("registry.test/gc/controller"+digest+"registry.test/gc/step"+digest+"registry.test/gc/steps"+digest), 0o644))
	must(t, os.Symlink(helmProgram(t), filepath.Join(bin, "helm")))
	inRepository(t, "BIN="+bin, "DIST="+dist).run(`go build -ldflags=-s -o "$BIN" ./cmd/controller; go build -C hack/release -ldflags=-s -o "$BIN/release" .
		for part in manifests chart; do "$BIN/release" -version v0.1.0 -out "$DIST" $part; done`)
	for name, scenario := range map[string]func(chartUser){
		"defaults": chartUser.defaults, "values": chartUser.values, "bad values": chartUser.badValues, "lifecycle": chartUser.lifecycle,
		"null values": chartUser.nullValues, "hook": chartUser.hook, "config": chartUser.config, "gitops examples": chartUser.gitOpsExamples,
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			must(t, os.CopyFS(dir, os.DirFS(dist)))
			scenario(chartUser{shell{t, []string{"env", "-i", "--chdir=" + dir, "HOME=" + t.TempDir(), "PATH=" + bin + ":" + os.Getenv("PATH")}}, dir, bin})
		})
	}
}

// objects returns what a script prints, by "KIND NAMESPACE/NAME".
func (u chartUser) objects(script string) map[string]*unstructured.Unstructured {
	u.t.Helper()
	u.run(script + " > objects.yaml")
	list, err := server.ReadFile(filepath.Join(u.dir, "objects.yaml"))
	must(u.t, err)
	objects := map[string]*unstructured.Unstructured{}
	for _, o := range list {
		objects[o.GetKind()+" "+o.GetNamespace()+"/"+o.GetName()] = o
	}
	return objects
}

func (u chartUser) defaults() {
	u.run("helm lint --strict -n guestcluster-system --kube-version 1.30.0 helm/*.tgz", "0 chart.s. failed")
	for flags, files := range map[string]string{
		"":                                    "admission-policy.yaml",
		"--kube-version v1.29.14+abc":         "",
		"--kube-version v1.30.1-eks-1":        "admission-policy.yaml",
		"--set admissionPolicy.enabled=false": "",
		"--set monitoring.enabled=true":       "admission-policy.yaml monitoring.yaml",
	} {
		want, got := u.objects("cat release.yaml "+files), u.objects(template+"--no-hooks "+flags)
		delete(want, "Namespace /guestcluster-system")
		for _, o := range want {
			if o.GetKind() == "CustomResourceDefinition" || o.GetKind() == "Namespace" || o.GetName() == "trusted-ca" {
				must(u.t, unstructured.SetNestedField(o.Object, "keep", "metadata", "annotations", "helm.sh/resource-policy"))
			}
		}
		if diff := cmp.Diff(want, got); diff != "" {
			u.t.Errorf("%q (-release +chart):\n%s", flags, diff)
		}
	}
}

const placement = `nodeSelector: {role: infra}
tolerations: [{key: infra, operator: Exists}]
affinity:
  nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: [{matchExpressions: [{key: zone, operator: Exists}]}]}}
  podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: host, labelSelector: {}}]}
topologySpreadConstraints: [{maxSkew: 1, topologyKey: zone, whenUnsatisfiable: ScheduleAnyway}]
priorityClassName: system-cluster-critical
imagePullSecrets: [{name: a}, {name: b}]
`

const allValues = placement + `images: {repository: "mirror.test:5000/team/"}
replicas: 2
resources: {requests: {memory: 1Gi}, limits: {cpu: null, memory: 2Gi}}
args: [--sweep-dry-run]
logLevel: debug
proxy: {httpsProxy: "http://proxy.test:3128", noProxy: .example.com}
monitoring: {enabled: true, labels: {release: prometheus}}
podLabels: {cost-center: "42"}
podAnnotations: {sidecar.istio.io/inject: "false"}
config: {ingress-domain: apps.test}
`

func (u chartUser) values() {
	must(u.t, os.WriteFile(filepath.Join(u.dir, "values.yaml"), []byte(allValues), 0o644))
	var got, want appsv1.Deployment
	must(u.t, runtime.DefaultUnstructuredConverter.FromUnstructured(u.objects("cat release.yaml")[deploymentKey].Object, &want))
	objects := u.objects(template + "--values values.yaml")
	must(u.t, runtime.DefaultUnstructuredConverter.FromUnstructured(objects[deploymentKey].Object, &got))
	want.Spec.Replicas = new(int32(2))
	want.Spec.Template.Labels["cost-center"], want.Spec.Template.Annotations = "42", map[string]string{"sidecar.istio.io/inject": "false"}
	must(u.t, yaml.UnmarshalStrict([]byte(placement), &want.Spec.Template.Spec))
	container := &want.Spec.Template.Spec.Containers[0]
	container.Image, container.Resources.Limits = strings.Replace(container.Image, "registry.test/gc", "mirror.test:5000/team", 1), nil
	must(u.t, yaml.UnmarshalStrict([]byte(`{args: [--step-pull-secret=a, --step-pull-secret=b, --sweep-dry-run],
 resources: {requests: {memory: 1Gi}, limits: {memory: 2Gi}}}`), container))
	if diff := cmp.Diff(want, got); diff != "" {
		u.t.Errorf("the controller (-want +got):\n%s", diff)
	}
	for key, parts := range map[string][]string{
		"ConfigMap guestcluster-system/config-logging":               {`"loglevel.guestcluster-controller":"debug"`},
		"ConfigMap guestcluster-system/guestcluster-lessee-tasks":    {`"image":"mirror.test:5000/team/steps:v0.1.0@sha256:`},
		"ServiceMonitor guestcluster-system/guestcluster-controller": {`"release":"prometheus"`},
		"Task guestcluster-bundles/fetch-bundle": {
			`"GOMEMLIMIT"`, `{"name":"HTTPS_PROXY","value":"http://proxy.test:3128"},{"name":"NO_PROXY","value":"$(KUBERNETES_SERVICE_HOST),.example.com"}`},
		"Pod guestcluster-system/guestcluster-uninstall-check": {
			container.Image, `"imagePullSecrets":[{"name":"a"}`, `"role":"infra"`, `"key":"infra"`, `"key":"zone"`, `"args":["--check-uninstall"]`,
			`"cost-center":"42"`, `"sidecar.istio.io/inject":"false"`, `"helm.sh/hook":"pre-delete"`, `"app.kubernetes.io/name":"guestcluster-uninstall-check"`},
	} {
		text, err := objects[key].MarshalJSON()
		must(u.t, err)
		for _, part := range parts {
			if !strings.Contains(string(text), part) {
				u.t.Errorf("%s lacks %s:\n%s", key, part, text)
			}
		}
	}
	u.expect(1, "", "grep registry.test objects.yaml")
	u.run(template+"--values values.yaml --set images.steps=other.test/my-steps:1 | grep -o 'image: [a-z]*[.]test[^@]*' | sort -u",
		`^image: mirror.test:5000/team/controller:v0.1.0\nimage: other.test/my-steps:1\n$`)
}

func (u chartUser) badValues() {
	for flags, want := range map[string]string{
		"-n default":                                      "pass --namespace guestcluster-system",
		"--kube-version 1.28.0":                           "kubeVersion",
		"--set replicaCount=2":                            "replicaCount",
		"--set replicas=-1":                               "replicas",
		"--set 'imagePullSecrets={a}'":                    "imagePullSecrets",
		"--set imagePullSecrets[0].name=ns/a":             "name",
		"--set images.repository=https://mirror.test":     "repository",
		"--set 'images.steps=a b'":                        "steps",
		"--set resources.limits.memory=1GB":               "memory",
		"--set proxy.httpsProxy=http://a:b@proxy.test":    "httpsProxy",
		"--set logLevel=verbose":                          "logLevel",
		"--set nodeSelector.infra=true":                   "infra",
		"--set uninstallCheck.enabled=no":                 "enabled",
		"--set podLabels.team=a/b":                        "team",
		"--set podAnnotations.inject=false":               "inject",
		`--set 'podLabels.app\.kubernetes\.io/name=mine'`: "app.kubernetes.io/name",
		`--set 'podAnnotations.helm\.sh/hook=test'`:       "helm.sh/hook",
		"--set config.ingressDomain=apps.test":            "ingressDomain",
		"--set config.threads-per-controller=0":           "threads-per-controller",
		"--set config.sweep-dry-run=yes":                  "sweep-dry-run",
	} {
		u.expect(1, "", template+flags, want)
	}
}

// asKubelet runs the check's pod as a process with the permissions of its ServiceAccount, while helm waits for it.
const asKubelet = `pod() { kubectl -n guestcluster-system "$1" pod guestcluster-uninstall-check "${@:2}"; }
helm uninstall guestcluster -n guestcluster-system --timeout 1m & helm=$!
until [ "$(pod get --ignore-not-found -o jsonpath={.status.phase})" = Pending ]; do kill -0 $helm; sleep 0.2; done
KUBECONFIG=controller.kubeconfig controller $(pod get -o 'jsonpath={.spec.containers[0].args[*]}') && phase=Succeeded || phase=Failed
pod patch --subresource=status -p '{"status": {"phase": "'$phase'"}}'
wait $helm`

func (u chartUser) lifecycle() {
	api, s := withoutNodes(u.t)
	must(u.t, os.Symlink(strings.TrimSpace(s.run("command -v kubectl")), filepath.Join(u.bin, "kubectl")))
	u.prefix = append(u.prefix, "KUBECONFIG="+api.Kubeconfig)
	config, err := clientcmd.LoadFromFile(api.Kubeconfig)
	must(u.t, err)
	for _, user := range config.AuthInfos {
		user.Impersonate = "system:serviceaccount:guestcluster-system:guestcluster-controller"
	}
	must(u.t, clientcmd.WriteToFile(*config, filepath.Join(u.dir, "controller.kubeconfig")))
	install := func(flags string) string {
		return strings.Replace(docBlocks(u.t, "install/helm", "Install with Helm")[0], "--wait", flags, 1)
	}
	const controller = "kubectl get deployment guestcluster-controller -n guestcluster-system "
	u.run("kubectl delete -f crds.yaml; cp -r helm first")

	must(u.t, os.WriteFile(filepath.Join(u.dir, "values.yaml"), []byte(allValues), 0o644))
	u.run(install("--values values.yaml --set monitoring.enabled=false"), "STATUS: deployed")
	u.run(bothPolicies+"; "+addedField, `guestcluster-deletion.*\n$`)
	u.expect(1, "", "bash uninstall.sh --yes", "Helm manages")
	u.expect(0, `{apiVersion: guestcluster.opdev.io/v1alpha1, kind: ClusterInstance, metadata: {name: busy, namespace: default}, spec: {type: custom, template: {}, provisioning: {pipeline: up}}}`,
		"(echo ---; cat) | kubectl create -f -")
	u.expect(0, `{apiVersion: infrastructure.cluster.x-k8s.io/v1alpha1, kind: SSHCluster, metadata: {name: prod, namespace: default}, spec: {inventoryRef: {name: lab}}}`,
		"(echo ---; cat) | kubectl create -f -")
	u.run(`kubectl apply -f examples/crc/bundle.yaml; kubectl patch configmap trusted-ca -n guestcluster-bundles -p '{"data": {"ca-bundle.crt": "mine"}}'`)

	u.expect(1, "", asKubelet, "clusterinstances/busy in namespace default", "sshclusters/prod in namespace default")
	u.run(controller+"; "+helmStatus, "STATUS: uninstalling")
	u.run(docBlocks(u.t, "install/uninstall", "Uninstall with Helm")[1]+helmStatus, "STATUS: deployed")

	u.nextChart(u.dir)
	u.run(install("")+addedField, "string$")
	u.run(controller+"-o jsonpath={.spec.replicas}", "^2$")

	u.run("kubectl delete clusterinstance busy -n default")
	u.expect(1, "", asKubelet, "sshclusters/prod")
	u.run("kubectl delete sshcluster prod -n default")
	u.run(asKubelet, "uninstalled")
	u.run("kubectl get deployments,tasks,pipelines,validatingadmissionpolicies -A; kubectl get pods -A --field-selector metadata.name=guestcluster-uninstall-check", "^(No resources found\n){2}$")
	const kept = `kubectl get -f crds.yaml; kubectl get -f examples/crc/bundle.yaml; kubectl get namespace guestcluster-system guestcluster-bundles
		kubectl get configmap trusted-ca -n guestcluster-bundles -o jsonpath={.data}`
	u.run(kept, `guestcluster-system +Active`, `guestcluster-bundles +Active`, "mine")
	u.run(install("")+kept, "STATUS: deployed", "mine")

	u.run(`kubectl delete -f examples/crc/bundle.yaml; helm uninstall guestcluster -n guestcluster-system --no-hooks; bash uninstall.sh --yes`, `namespace "guestcluster-system" deleted`)
	u.run("kubectl apply -f release.yaml -f admission-policy.yaml")
	u.expect(1, "", install(""), "invalid ownership metadata")
	takeOver := strings.Replace(docBlocks(u.t, "install/helm", "Take over an installation")[0], "--wait", "", 1)
	if strings.HasPrefix(u.run("helm version --short"), "v3") {
		takeOver = strings.Replace(takeOver, "--server-side=false", "", 1)
	}
	// What the takeover leaves unchanged must not conflict with kubectl's fields when an upgrade changes it.
	u.run("rm -r helm guestcluster; mv first helm\n" + takeOver)
	u.nextChart(u.dir)
	u.run(install("--set replicas=3 --set images.repository=mirror.test/gc")+addedField, "string$")
	u.run(controller+"-o 'jsonpath={.spec.replicas} {.spec.template.spec.containers[0].image}'", "^3 mirror.test/gc/controller:")
}
