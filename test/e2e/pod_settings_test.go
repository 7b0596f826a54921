//go:build e2e

package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/rand"
	"sigs.k8s.io/yaml"

	"opdev.io/guestcluster/internal/base/podrecord"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/rig/confine"
	"opdev.io/guestcluster/test/rig/nodeimage"
	"opdev.io/guestcluster/test/rigtest"
)

// The pool is examples/pod/custom-nodes.yaml, with a Secret and with patches of what type pod sets by other routes.
func TestPodSettings(t *testing.T) {
	const registry = confine.NodeIP + ":5000"
	ctx, w := t.Context(), &podWorld{PodPool: podPool(t, "pod-settings", 1)}
	site := strings.NewReplacer(rigtest.PodExampleNamespace, w.Namespace, "registry.example.com:5000", registry)
	policy, poolText, _ := strings.Cut(site.Replace(example(t, "pod/custom-nodes.yaml", "")), "\n---\n")
	var pool v1alpha1.ClusterPool
	noError(t, yaml.UnmarshalStrict([]byte(poolText), &pool))
	noError(t, rig.ApplyText(ctx, "", policy))
	_, err := rig.Kube.CoreV1().Secrets(w.Namespace).Create(ctx, &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Name: "keys"}, Data: map[string][]byte{"a": {0, 255}, "b": nil}}, metav1.CreateOptions{})
	noError(t, err)
	template := pool.Spec.Template.Pod
	(*template.Nodes)[0].Files = []v1alpha1.NodeFile{{Path: "/opt/keys", SecretRef: &v1alpha1.LocalReference{Name: "keys"}, Mode: new(int32(0o600))}}
	template.KubeadmPatches += `etcd: {local: {extraArgs: {unsafe-no-fsync: "true"}}}` + "\n---\n{kind: KubeletConfiguration, systemReserved: {ephemeral-storage: 1Gi}}"
	*template.ContainerdPatches = append(*template.ContainerdPatches, "version = 3\n[plugins.'io.containerd.cri.v1.runtime'.containerd.runtimes.added]\nruntime_type = 'io.containerd.runc.v2'")
	w.Pool.Spec.Template.Pod = template
	noError(t, w.CreatePool(ctx))
	w.HostCluster, err = w.Acquire(ctx, "settings")
	noError(t, err)
	if w.nodes, err = w.NodePods(ctx); err != nil || len(w.nodes) != 2 {
		t.Fatalf("%d node pods: %v", len(w.nodes), err)
	}
	has := func(what, got string, wants ...string) {
		t.Helper()
		for _, want := range wants {
			if !strings.Contains(got, want) {
				t.Errorf("%s: no %q in %s", what, want, got)
			}
		}
	}

	r := w.nodes[1].Spec.Containers[0].Resources
	has("the node pod", fmt.Sprint(r.Requests.Cpu(), r.Limits.StorageEphemeral()), "250m 4Gi")
	for n, node := range w.guestNodes(t) {
		status := node.Status
		reserved := status.Capacity.StorageEphemeral().Value() - status.Allocatable.StorageEphemeral().Value()
		bounded := status.Allocatable.Memory().Cmp(*w.Pool.Spec.Template.Memory) < 0
		has(node.Name, fmt.Sprintln(node.Labels, node.Spec.Taints, "pods", status.Allocatable.Pods(), "reserved", reserved>>20, bounded, status.RuntimeHandlers), [][]string{
			{"{node-role.kubernetes.io/control-plane  NoSchedule", corev1.LabelNodeExcludeBalancers, "pods 110 reserved 1024 true", "{added "},
			{"zone:a", "node-role.kubernetes.io/worker:", "{example.com/spot  PreferNoSchedule", "pods 50 reserved 1024 true", "{added "},
		}[n]...)
		has("the gates of "+node.Name, w.onNode(t, n, "cat /var/lib/kubelet/config.yaml"), "ContextualLogging: false")
	}
	for name, wants := range map[string][]string{
		"etcd":           {"--unsafe-no-fsync=true"},
		"kube-apiserver": {"ContextualLogging=false", " 208Mi"}, "kube-controller-manager": {"ContextualLogging=false", " 40Mi"}, "kube-scheduler": {"ContextualLogging=false", " 16Mi"},
	} {
		var pod corev1.Pod
		noError(t, yaml.Unmarshal([]byte(w.onNode(t, 0, "cat /etc/kubernetes/manifests/"+name+".yaml")), &pod))
		has(name, fmt.Sprintln(pod.Spec.Containers[0].Command, pod.Spec.Containers[0].Resources.Requests.Memory()), wants...)
	}
	proxy, err := w.Kube.CoreV1().ConfigMaps("kube-system").Get(ctx, "kube-proxy", metav1.GetOptions{})
	noError(t, err)
	has("kube-proxy", proxy.Data["config.conf"], "ContextualLogging: false")

	has("the audit log", w.onNode(t, 0, "grep -m 1 "+podrecord.Name+" /var/log/audit/audit.log"), `"level":"Metadata"`)
	has("the keys", w.onNode(t, 0, "test ! -e /opt/keys; head -n 1 /etc/kubernetes/pki/ca.key"), "RSA")
	has("the Secret's files", w.onNode(t, 1, "stat -c '%n %a %s' /opt/keys/*; base64 /opt/keys/a"), "/opt/keys/a 600 2\n/opt/keys/b 600 0\nAP8=")
	stored, err := w.Kube.CoreV1().ConfigMaps(podrecord.Namespace).Get(ctx, podrecord.Name, metav1.GetOptions{})
	noError(t, err)
	var record podrecord.Record
	noError(t, json.Unmarshal([]byte(stored.Data[podrecord.Key]), &record))
	digest, _, _ := strings.Cut(w.onNode(t, 1, "sha256sum /opt/keys/a"), " ")
	has("the record", fmt.Sprintln(*record.Template.FeatureGates, len(record.Files), record.Files), "map[ContextualLogging:false] 4 ", "{worker-1 /opt/keys/a "+digest+"}")

	w.runOn(t, 1, nodeimage.Workload, "true", corev1.PodSucceeded)
	w.runOn(t, 1, strings.Replace(nodeimage.Workload, registry, "localhost:5001", 1), "true", corev1.PodSucceeded)
}

// Only a booted node shows these mistakes.
func TestPodSettingsThatANodeRefuses(t *testing.T) {
	for name, tt := range map[string]struct {
		template v1alpha1.PodTemplate
		says     string
	}{
		"a missing file": {
			v1alpha1.PodTemplate{KubeadmPatches: "{kind: ClusterConfiguration, apiServer: {extraVolumes: [{name: a, hostPath: /etc/kubernetes/audit.yaml, mountPath: /a, pathType: File}]}}"},
			"names /etc/kubernetes/audit.yaml, which does not exist as a File"},
		"a value of containerd": {
			v1alpha1.PodTemplate{ContainerdPatches: &[]string{"[plugins.'io.containerd.grpc.v1.cri']\nimage_pull_progress_timeout = 'soon'"}},
			"): containerd refuses template.pod.containerdPatches or files: invalid cri image config: invalid image pull progress timeout"},
		"a flag of etcd": {
			v1alpha1.PodTemplate{KubeadmPatches: "{kind: ClusterConfiguration, etcd: {local: {extraArgs: {no-such-flag: a}}}}"},
			"etcd keeps exiting: flag provided but not defined: -no-such-flag"},
	} {
		t.Run(name, func(t *testing.T) {
			pool := podPool(t, "pod-refusal-"+rand.String(5), 0)
			tt.template.Image = pool.Pool.Spec.Template.Pod.Image
			pool.Pool.Spec.WarmSpares, pool.Pool.Spec.Template.Pod = 1, &tt.template
			noError(t, pool.CreatePool(t.Context()))
			noError(t, rigtest.Wait(t.Context(), "the cause", 3*time.Minute, func(ctx context.Context) (bool, string, error) {
				causes, err := poolCauses(ctx, pool)
				all := strings.Join(causes, "\n")
				if strings.Contains(all, tt.says) {
					t.Log(causes[0])
				}
				return strings.Contains(all, tt.says), all, err
			}))
		})
	}
}
