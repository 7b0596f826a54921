//go:build e2e

package capi

import (
	"bufio"
	"encoding/json"
	"errors"
	"io"
	"os/exec"
	"regexp"
	"slices"
	"strings"

	"github.com/google/go-cmp/cmp"
	"k8s.io/apiextensions-apiserver/pkg/client/clientset/clientset"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/yaml"

	"opdev.io/guestcluster/test/internal/capi"
	"opdev.io/guestcluster/test/rig/apiserver"
)

// generateProvider shows that clusterctl's substitution and namespace rewriting change no object.
func (w world) generateProvider() {
	want := w.objects(w.exec("ko", "resolve", "-f", "config/", "-f", "tasks/", "-f", "pipelines/"))
	got := w.objects(w.exec("clusterctl", "generate", "provider", "--infrastructure", capi.Provider) + "\n" +
		w.exec("sh", "-c", `cat "$RIG_STATE"/clusterctl/infrastructure-guestcluster/*/crc-components.yaml`))
	delete(got, "Deployment/guestcluster-system/guestcluster-step-images")
	if diff := cmp.Diff(want, got); diff != "" || len(got) == 0 {
		w.Errorf("%d objects (-want +got):\n%s", len(got), diff)
	}
	w.mirroredImages()
}

// mirroredImages shows that the settings of docs/reference/cluster-api.md reach every image. Nothing pulls them.
func (w world) mirroredImages() {
	const mirror = "mirror.invalid/guestcluster"
	manifests := w.exec("sh", "-ec", `dir=$(mktemp -d); trap 'rm -r "$dir"' EXIT
printf '%s\n' "providers: [{name: guestcluster, type: InfrastructureProvider, url: $RIG_STATE/clusterctl/infrastructure-guestcluster/latest/infrastructure-components.yaml}]" \
  "images: {infrastructure-guestcluster: {repository: $0}}" "GUESTCLUSTER_IMAGE_REPOSITORY: $0" "CLUSTERCTL_DISABLE_VERSIONCHECK: 'true'" >"$dir/clusterctl.yaml"
clusterctl generate provider --config "$dir/clusterctl.yaml" --infrastructure "$1"
clusterctl generate yaml --config "$dir/clusterctl.yaml" --from "$RIG_STATE"/clusterctl/infrastructure-guestcluster/*/crc-template.yaml`, mirror, capi.Provider)
	images := regexp.MustCompile(`image: (\S+/\S+)`).FindAllStringSubmatch(manifests, -1)
	if len(images) == 0 || slices.ContainsFunc(images, func(m []string) bool { return !strings.HasPrefix(m[1], mirror+"/") }) {
		w.Errorf("got the images %q, want all in %s", images, mirror)
	}
}

// objects maps names to objects in JSON, without the fields that clusterctl and hack/clusterctl-layout add.
func (w world) objects(manifests string) map[string]string {
	all := map[string]string{}
	for decoder := yaml.NewYAMLToJSONDecoder(strings.NewReader(manifests)); ; {
		var o unstructured.Unstructured
		err := decoder.Decode(&o.Object)
		if errors.Is(err, io.EOF) {
			return all
		}
		noError(w, err)
		if o.GetKind() != "" {
			o.SetLabels(nil)
			unstructured.RemoveNestedField(o.Object, "status")
			unstructured.RemoveNestedField(o.Object, "spec", "strategy")
			unstructured.RemoveNestedField(o.Object, "spec", "template", "spec", "tolerations")
			text, err := json.Marshal(o.Object)
			noError(w, err)
			all[o.GetKind()+"/"+o.GetNamespace()+"/"+o.GetName()] = string(text)
		}
	}
}

// outside returns a kubectl or clusterctl that runs outside the rig, where it reaches both API servers.
func (w world) outside(program, kubeconfig string, args ...string) *exec.Cmd {
	return exec.CommandContext(w.Context(), w.c.Pool.Lab.State.Path("bin", program), append(args, "--kubeconfig="+kubeconfig)...)
}

func (w world) output(cmd *exec.Cmd, stdin string) string {
	w.Helper()
	cmd.Stdin = strings.NewReader(stdin)
	out, err := cmd.CombinedOutput()
	if err != nil {
		w.Fatalf("%s: %v\n%s", cmd, err, out)
	}
	return string(out)
}

// moveTarget starts an API server with the rig's providers but no controllers, and returns its kubeconfig.
func (w world) moveTarget() string {
	server, err := apiserver.Start(w.Context(), apiserver.Options{})
	noError(w, err)
	w.Cleanup(func() { noError(w, server.Stop()) })
	crds, err := clientset.NewForConfigOrDie(w.c.Rig.Config).ApiextensionsV1().CustomResourceDefinitions().List(w.Context(), metav1.ListOptions{})
	noError(w, err)
	target := clientset.NewForConfigOrDie(server.Config).ApiextensionsV1().CustomResourceDefinitions()
	for _, crd := range crds.Items {
		if strings.HasSuffix(crd.Name, ".cluster.x-k8s.io") {
			crd.ObjectMeta, crd.Spec.Conversion = metav1.ObjectMeta{Name: crd.Name, Labels: crd.Labels}, nil
			_, err := target.Create(w.Context(), &crd, metav1.CreateOptions{})
			noError(w, err)
		}
	}
	w.output(w.outside("kubectl", server.Kubeconfig, "wait", "crds", "--all", "--for=condition=Established", timeout), "")
	providers := w.exec("kubectl", "get", "namespaces,providers", "--all-namespaces", "--selector=clusterctl.cluster.x-k8s.io", "--output=json")
	w.output(w.outside("kubectl", server.Kubeconfig, "create", "--filename=-"), providers)
	return server.Kubeconfig
}

func (w world) move(target string) *exec.Cmd {
	return w.outside("clusterctl", w.c.Pool.Lab.State.Path("kubeconfig"), "move", "--to-kubeconfig="+target, "--namespace="+w.c.Pool.Namespace)
}

// blockedMove interrupts clusterctl, which would wait for minutes.
func (w world) blockedMove() {
	move := w.move(w.moveTarget())
	stderr, err := move.StderrPipe()
	noError(w, err)
	noError(w, move.Start())
	log := ""
	for lines := bufio.NewScanner(stderr); lines.Scan(); {
		log += lines.Text() + "\n"
		if strings.Contains(lines.Text(), "Move blocked") {
			noError(w, move.Process.Kill())
		}
	}
	if move.Wait() == nil {
		w.Fatal("the move succeeded")
	}
	w.contains(log, "Move blocked")
	w.setPaused(false)
	w.ready(2)
}
