//go:build e2e

package e2e

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/internal/manual"
)

// leaseDocs joins the blocks of one language in a section of docs/use/tekton.md.
// Only the names of the namespace, the ServiceAccount, the pool and the image are replaced.
func leaseDocs(t *testing.T, heading, language, ns string) string {
	t.Helper()
	text := strings.Join(manual.Blocks(t, filepath.Join(rig.Root, "docs", "use", "tekton.md"), heading, language), "")
	return forQuickstart(text, ns)
}

func forQuickstart(text, ns string) string {
	quickstart := strings.NewReplacer("guestcluster-pods", ns, "Name: quickstart", "Name: pipeline",
		"value: quickstart}", "value: "+poolName+"}, {name: pool-namespace, value: clusters}",
		"registry.k8s.io/kubectl:v1.38.0", rig.GuestImage)
	text = quickstart.Replace(text)
	return regexp.MustCompile(` ci\b`).ReplaceAllString(strings.ReplaceAll(text, "okd-pool", poolName), " "+ns)
}

func runScript(t *testing.T, dir, script string) {
	t.Helper()
	_, err := rig.Exec(t.Context(), "", "env", "--chdir="+dir, "bash", "-e", "-o", "pipefail", "-c", script)
	noError(t, err)
}

// documentedNamespace prepares an empty namespace with the documented commands.
func documentedNamespace(t *testing.T) string {
	t.Helper()
	namespaces := rig.Kube.CoreV1().Namespaces()
	meta := metav1.ObjectMeta{GenerateName: "docs-", Labels: map[string]string{ciLabel: "true"}}
	ns, err := namespaces.Create(t.Context(), &corev1.Namespace{ObjectMeta: meta}, metav1.CreateOptions{})
	noError(t, err)
	t.Cleanup(func() { noError(t, namespaces.Delete(context.Background(), ns.Name, metav1.DeleteOptions{})) })
	script := leaseDocs(t, "Prepare a CI namespace", "sh", ns.Name)
	bin := t.TempDir()
	if out, err := exec.CommandContext(t.Context(), "go", "build", "-C", rig.Root, "-o", bin, "./cmd/kubectl-guestcluster").CombinedOutput(); err != nil {
		t.Fatalf("build the plugin: %v\n%s", err, out)
	}
	runScript(t, bin, "PATH=$PWD:$PATH\n"+script)
	return ns.Name
}

func documentedPipelineRuns(t *testing.T) {
	t.Parallel()
	ns := documentedNamespace(t)
	const heading = "Lease from a pipeline"
	manifest, script := leaseDocs(t, heading, "yaml", ns), leaseDocs(t, heading, "sh", ns)
	dir := t.TempDir()
	noError(t, os.WriteFile(filepath.Join(dir, "pipelinerun.yaml"), []byte(manifest), 0o600))
	runScript(t, dir, strings.Replace(script, "--timeout=1h", "--timeout=6m", 1))
	checkSCC(t, ns, "tekton.dev/pipelineTask=test", "pipelines-scc")
	if logs := podLogs(t, ns); !strings.Contains(logs, "kube-system ") {
		t.Errorf("the test has not listed the namespaces:\n%s", logs)
	}
	run := runPipeline(t, ns, "with-a-volume", leaseDocs(t, "Lease OKD on OpenShift", "yaml", ns))
	if !waitRun(t, ns, run.Name).IsSuccessful() || !strings.Contains(podLogs(t, ns), "  namespace: default\n") {
		t.Errorf("the ConfigMap was not created in default:\n%s", podLogs(t, ns))
	}
}

func documentedLeaseWorks(t *testing.T) {
	t.Parallel()
	ns := documentedNamespace(t)
	const heading = "Lease with kubectl"
	manifest, script := leaseDocs(t, heading, "yaml", ns), leaseDocs(t, heading, "sh", ns)
	dir := t.TempDir()
	noError(t, os.WriteFile(filepath.Join(dir, "lease.yaml"), []byte(manifest), 0o600))
	runScript(t, dir, script+"test -s kubeconfig")
	waitLease(t, ns, "a released lease", func(l *v1alpha1.ClusterLease) bool { return l.Status.BoundReason() == v1alpha1.ReasonReleased })
}
