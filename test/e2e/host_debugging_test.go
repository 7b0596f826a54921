//go:build e2e

package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/rigtest"
)

func TestHostSetupHoldAndDiagnostics(t *testing.T) {
	pool := readyMadePool(t)
	cluster := holdReadyMadeCluster(t, &pool.ExamplePool, ciNamespace(t))
	noError(t, pool.Release(t.Context(), cluster.Lease))
	noError(t, pool.WaitClean(t.Context()))
}

// A test fails on a ready-made cluster. Its diagnostics have the log of the
// workload that setup installed, and the workload still answers during the hold.
func holdReadyMadeCluster(t *testing.T, pool *rigtest.ExamplePool, ns string) *rigtest.HostCluster {
	const run, greeting = "diagnostics-1", "installed by setup"
	ctx := t.Context()
	runPipeline(t, ns, run, strings.NewReplacer("value: "+poolName, "value: "+pool.Pool.Name, "value: "+poolNamespace, "value: "+pool.Namespace,
		"- name: ttl\n", "- name: hold-on-failure\n").Replace(example(t, "diagnostics.yaml", ns)))
	cluster, err := pool.WaitBound(ctx, waitLease(t, ns, "a lease", func(*v1alpha1.ClusterLease) bool { return true }))
	noError(t, err)
	web, err := cluster.Kube.AppsV1().Deployments("ready-made").Get(ctx, "web", metav1.GetOptions{})
	if err != nil || web.Status.ReadyReplicas != 1 {
		t.Fatalf("the lease was bound before the workload was ready: %v", err)
	}

	waitRun(t, ns, run)
	lease := waitLease(t, ns, "a held lease", (*v1alpha1.ClusterLease).Held)
	page, err := cluster.Kube.CoreV1().Services("ready-made").ProxyGet("http", "web", "80", "/", nil).DoRaw(ctx)
	if !strings.Contains(string(page), greeting) {
		t.Errorf("the held cluster answered %q: %v", page, err)
	}
	dir, secrets := filepath.Join(volumePath(t, ns, "diagnostics"), lease.Name), canaries(t, ns, lease)
	for pattern, want := range map[string]string{
		"nodes.txt": "control-plane", "events.txt": "Scheduled", "pods.yaml": "busybox",
		"logs/ready-made/*/web.log": greeting, "logs/kube-system/*/kube-apiserver.log": "Serving securely",
	} {
		files, _ := filepath.Glob(filepath.Join(dir, pattern))
		if len(files) != 1 {
			t.Fatalf("%s matches %q:\n%s", pattern, files, podLogs(t, ns))
		}
		text, err := os.ReadFile(files[0])
		noError(t, err)
		checkHostText(t, pattern, string(text), secrets, want)
	}
	nodes, err := cluster.Kube.CoreV1().Nodes().List(ctx, metav1.ListOptions{})
	noError(t, err)
	for _, node := range nodes.Items {
		for _, unit := range []string{"kubelet", "containerd"} {
			text, err := os.ReadFile(filepath.Join(dir, "nodes", node.Name, unit+".log"))
			if err != nil {
				t.Fatalf("%v:\n%s", err, podLogs(t, ns))
			}
			checkHostText(t, "the log of "+unit, string(text), secrets, unit+"[")
		}
	}
	return cluster
}

func readyMadePool(t *testing.T) *rigtest.HostPool {
	pool, err := rig.HostPool("host-debugging", 16)
	noError(t, err)
	setup, readyMade := readyMadeExample(t, pool.Namespace)
	patches := pool.Pool.Spec.Template.Host.KubeadmPatches // the test hosts need them
	pool.Pool = readyMade
	pool.Pool.Spec.Template.Host.KubeadmPatches = patches
	pool.Pool.Spec.MinSize, pool.Pool.Spec.MaxConcurrent = 0, 1
	pool.Pool.Spec.AllowedNamespaces = &v1alpha1.NamespaceSelector{MatchLabels: map[string]v1alpha1.LabelValue{ciLabel: "true"}}
	t.Cleanup(func() { noError(t, pool.Stop(t.Context())) })
	noError(t, pool.StartInventory(t.Context()))
	noError(t, rig.ApplyText(t.Context(), "", setup))
	noError(t, pool.CreatePool(t.Context()))
	return pool
}

// readyMadeExample returns the manifests of the setup Pipeline, and the pool.
func readyMadeExample(t *testing.T, namespace string) (setup string, pool v1alpha1.ClusterPool) {
	text := strings.ReplaceAll(example(t, "host/ready-made.yaml", "ci"), "namespace: clusters\n", "namespace: "+namespace+"\n")
	last := strings.LastIndex(text, "---\n")
	noError(t, yaml.UnmarshalStrict([]byte(text[last:]), &pool))
	return text[:last], pool
}

// volumePath is the directory of a claim's local volume.
func volumePath(t *testing.T, ns, name string) string {
	claim, err := rig.Kube.CoreV1().PersistentVolumeClaims(ns).Get(t.Context(), name, metav1.GetOptions{})
	noError(t, err)
	volume, err := rig.Kube.CoreV1().PersistentVolumes().Get(t.Context(), claim.Spec.VolumeName, metav1.GetOptions{})
	noError(t, err)
	return volume.Spec.Local.Path
}
