//go:build e2e

package e2e

import (
	"strings"
	"testing"
)

// The refused run goes first, so the working one also reuses a volume with a reservation.
func TestMatrixSharesAWorkspace(t *testing.T) {
	ns := ciNamespace(t)
	matrix := example(t, "../test/e2e/testdata/workspace-matrix.yaml", ns)
	runPipeline(t, ns, "one-file", strings.Replace(matrix, "value: b.kubeconfig", "value: a.kubeconfig", 1))
	if done, logs := waitRun(t, ns, "one-file"), podLogs(t, ns); done.IsSuccessful() || !strings.Contains(logs, "a.kubeconfig of workspace kubeconfig belongs to lease") {
		t.Fatalf("two leases shared a file: %+v\n%s", done.Status.Conditions, logs)
	}
	waitSucceeded(t, ns, runPipeline(t, ns, "two-files", matrix).Name)
	// On a shared cluster, the second test could not create the namespace.
	if logs := podLogs(t, ns); strings.Count(logs, "namespace/demo created") != 2 {
		t.Errorf("want one test on each of two clusters:\n%s", logs)
	}
}

func TestALateBranchCannotTakeTheKubeconfigFile(t *testing.T) {
	ns := ciNamespace(t)
	run := runPipeline(t, ns, "branches", example(t, "../test/e2e/testdata/workspace-branches.yaml", ns))
	done, logs := waitRun(t, ns, run.Name), podLogs(t, ns)
	if done.IsSuccessful() || !strings.Contains(logs, "file kubeconfig of workspace kubeconfig belongs to lease") {
		t.Fatalf("two leases shared a file: %+v\n%s", done.Status.Conditions, logs)
	}
}
