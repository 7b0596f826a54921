package main

import (
	"encoding/json"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"
)

const (
	source     = "../../config/clusterctl"
	controller = "---\nkind: Deployment\nmetadata: {name: controller, namespace: guestcluster-system}\n"
	// withVariables continues controller, and escaped is both as the components have them.
	withVariables = "spec:\n  template:\n    spec:\n      hostname: $(a) ${b} $$ c$\n"
	escaped       = `---
kind: Deployment
metadata:
  name: controller
  namespace: guestcluster-system
spec:
  selector: null
  strategy: {}
  template:
    metadata: {}
    spec:
      containers: null
      hostname: $(a) $${b} $$$$ c$
      tolerations:
      - effect: NoSchedule
        key: node-role.kubernetes.io/control-plane
status: {}
`
	bundles = `---
kind: Namespace
metadata: {name: guestcluster-bundles}
---
kind: Task
metadata: {name: "${unescaped}", namespace: guestcluster-bundles}
---
kind: ClusterRoleBinding
subjects: [{name: default, namespace: guestcluster-bundles}]
`
)

func TestLayout(t *testing.T) {
	manifests := controller + withVariables + "---\n# no object\n" + bundles
	l := layout{source: source, out: t.TempDir(), version: "v0.1.2-rc.1"}
	for _, saved := range []string{manifests, "\ufeff" + strings.ReplaceAll(strings.TrimSpace(manifests), "\n", "\r\n")} {
		if err := l.write(strings.NewReader(saved)); err != nil {
			t.Fatal(err)
		}
		for file, want := range map[string]string{
			"infrastructure-components.yaml": escaped,
			"crc-components.yaml":            bundles,
			"metadata.yaml":                  read(t, source, "metadata.yaml"),
			"cluster-template.yaml":          read(t, source, "cluster-template.yaml"),
		} {
			if diff := cmp.Diff(want, read(t, l.out, "infrastructure-guestcluster", "v0.1.2-rc.1", file)); diff != "" {
				t.Errorf("%s (-want +got):\n%s", file, diff)
			}
		}
	}
	if flavor := read(t, l.dir(), "cluster-template-endpoint.yaml"); !strings.Contains(flavor, "\n  controlPlaneEndpoint:\n") {
		t.Errorf("the flavor has no endpoint:\n%s", flavor)
	}
}

// In a cluster that manages itself, only the control plane is left while its only worker is replaced.
func TestTheControllerToleratesTheControlPlane(t *testing.T) {
	deployment := func(manifests string) (d appsv1.Deployment) {
		_, rest, _ := strings.Cut(manifests, "apiVersion: apps/v1\n")
		document, _, _ := strings.Cut(rest, "\n---\n")
		if err := yaml.UnmarshalStrict([]byte(document), &d); err != nil || d.Name != "guestcluster-controller" {
			t.Fatalf("got the Deployment %q: %v", d.Name, err)
		}
		return d
	}
	const account = "\n      serviceAccountName: guestcluster-controller\n"
	own := strings.Replace(shipped(t), account, account+"      tolerations: [{key: own}]\n", 1)
	for name, manifests := range map[string]string{"as it is shipped": shipped(t), "with a toleration of its own": own} {
		components, _, err := split(strings.NewReader(manifests))
		if err != nil {
			t.Fatal(err)
		}
		want := deployment(manifests)
		want.Spec.Template.Spec.Tolerations = append(want.Spec.Template.Spec.Tolerations,
			corev1.Toleration{Key: "node-role.kubernetes.io/control-plane", Effect: corev1.TaintEffectNoSchedule})
		if diff := cmp.Diff(want, deployment(components)); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}

func TestBadInputWritesNothing(t *testing.T) {
	for name, tt := range map[string]struct{ version, manifests, want string }{
		"no version":          {"", controller, "not a semantic version"},
		"no prefix":           {"0.1.0", controller, "not a semantic version"},
		"an unlisted series":  {"v9.8.0", controller, "series 9.8 is not in"},
		"no manifests":        {"v0.1.0", "", "no Deployment"},
		"invalid YAML":        {"v0.1.0", "kind: [", "parse the manifests"},
		"an unresolved image": {"v0.1.0", controller + "image: ko://example.com/x\n", "ko resolve"},
		"a third namespace":   {"v0.1.0", controller + "---\nkind: RoleBinding\nsubjects: [{namespace: ci}]\n", "would replace"},
	} {
		t.Run(name, func(t *testing.T) {
			l := layout{source: source, out: t.TempDir(), version: tt.version}
			if err := l.write(strings.NewReader(tt.manifests)); err == nil || !strings.Contains(err.Error(), tt.want) {
				t.Errorf("got %v, want %q", err, tt.want)
			}
			if files, err := os.ReadDir(l.out); err != nil || len(files) > 0 {
				t.Errorf("got files %v, %v", files, err)
			}
		})
	}
}

func read(t *testing.T, path ...string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(path...))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestTheFlavorKubeVIPHasItsPodAndAHealthCheck(t *testing.T) {
	flavor, err := layout{source: source}.kubeVIPFlavor(read(t, source, "cluster-template.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	var kinds []string
	var pod corev1.Pod
	for document := range strings.SplitSeq(regexp.MustCompile(`\$\{[^}]*\}`).ReplaceAllString(flavor, "x"), "\n---\n") {
		var object struct {
			Kind string
			Spec struct {
				KubeadmConfigSpec struct{ Files []struct{ Content string } }
				MachineTemplate   struct {
					Spec struct {
						Deletion struct{ NodeDeletionTimeoutSeconds int }
					}
				}
			}
		}
		err = errors.Join(err, yaml.Unmarshal([]byte(document), &object))
		kinds = append(kinds, object.Kind)
		patience := object.Spec.MachineTemplate.Spec.Deletion.NodeDeletionTimeoutSeconds
		if object.Kind == "KubeadmControlPlane" && patience < 60 {
			t.Errorf("a Node's deletion is tried for %d seconds, during which the virtual IP can be moving", patience)
		}
		for _, file := range object.Spec.KubeadmConfigSpec.Files {
			err = errors.Join(err, yaml.UnmarshalStrict([]byte(file.Content), &pod))
		}
	}
	if err != nil || pod.Name != "kube-vip" || !slices.Contains(kinds, "MachineHealthCheck") {
		t.Errorf("the flavor has %v and the pod %q: %v", kinds, pod.Name, err)
	}
}

// A host that is turned off meets any condition on readiness, and its reset would delete its local volumes.
func TestTheHealthCheckHasOnlyAStartupTimeout(t *testing.T) {
	var check struct {
		Spec struct{ Checks map[string]json.RawMessage }
	}
	if err := yaml.Unmarshal([]byte(read(t, source, "health-check.yaml")), &check); err != nil {
		t.Fatal(err)
	}
	if got := slices.Sorted(maps.Keys(check.Spec.Checks)); !slices.Equal(got, []string{"nodeStartupTimeoutSeconds"}) {
		t.Errorf("got the checks %v, want only the startup timeout", got)
	}
}
