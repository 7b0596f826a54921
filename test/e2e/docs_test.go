//go:build e2e

package e2e

import (
	"context"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// leaseDocs returns the first YAML block and the commands of a section of
// docs/leases.md. Only the names of the namespace and the pool are replaced.
func leaseDocs(t *testing.T, heading, ns string) (manifest, script string) {
	t.Helper()
	page, err := os.ReadFile(filepath.Join(rig.Root, "docs", "leases.md"))
	noError(t, err)
	_, section, found := strings.Cut(string(page), "\n## "+heading+"\n")
	if !found {
		t.Fatalf("docs/leases.md has no section %q", heading)
	}
	section, _, _ = strings.Cut(section, "\n## ")
	section = regexp.MustCompile(`\bci\b`).ReplaceAllString(strings.ReplaceAll(section, "crc-pool", poolName), ns)
	before, rest, _ := strings.Cut(section, "```yaml\n")
	manifest, after, _ := strings.Cut(rest, "```")
	return manifest, strings.Join(regexp.MustCompile(`(?m)^    .*\n`).FindAllString(before+after, -1), "")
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
	_, script := leaseDocs(t, "Once in each CI namespace", ns.Name)
	runScript(t, rig.Root, script+"kubectl wait --for=create serviceaccount/pipeline -n "+ns.Name)
	return ns.Name
}

func documentedPipelineRuns(t *testing.T) {
	t.Parallel()
	ns := documentedNamespace(t)
	manifest, _ := leaseDocs(t, "In the pipeline", ns)
	waitSucceeded(t, ns, runPipeline(t, ns, "first-test", manifest).Name)
	checkSCC(t, ns, "tekton.dev/pipelineTask=test", "pipelines-scc")
	if logs := podLogs(t, ns); !strings.Contains(logs, "  namespace: default\n") {
		t.Errorf("the ConfigMap was not created in default:\n%s", logs)
	}
}

func documentedLeaseWorks(t *testing.T) {
	t.Parallel()
	ns := documentedNamespace(t)
	manifest, script := leaseDocs(t, "Without Tekton", ns)
	noError(t, rig.ApplyText(t.Context(), "", manifest))
	runScript(t, t.TempDir(), script+"test -s kubeconfig")
	waitLease(t, ns, "a released lease", func(l *v1alpha1.ClusterLease) bool { return l.Status.BoundReason() == v1alpha1.ReasonReleased })
}
