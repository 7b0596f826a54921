//go:build e2e

package e2e

import (
	"context"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/rand"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/test/rigtest"
)

// failingPool has the name NAME, as has its Pipeline.
const failingPool = `
apiVersion: tekton.dev/v1
kind: Pipeline
metadata: {name: NAME, namespace: guestcluster-system}
spec:
  params: [{name: instance}, {name: namespace}, {name: api-host}, {name: kubeconfig-secret}]
  results:
  - {name: api-endpoint, value: $(tasks.boot.results.api-endpoint)}
  - {name: ocp-version, value: $(tasks.boot.results.ocp-version)}
  tasks:
  - name: boot
    taskSpec:
      results: [{name: api-endpoint}, {name: ocp-version}]
      stepTemplate:
        image: ` + rigtest.PlaceholderImage + `
      steps:
      - {name: passes, command: [kubectl, version, --client]}
      - {name: fails, command: [kubectl, version, --no-such-flag]}
      - {name: skipped, command: [kubectl, version, --client]}
---
apiVersion: guestcluster.opdev.io/v1alpha1
kind: ClusterPool
metadata: {name: NAME, namespace: NAME}
spec:
  type: custom
  minSize: 1
  maxSize: 2
  provisioning: {pipeline: NAME}
  template: {}
`

func TestInitCheckAndDescribe(t *testing.T) {
	ctx, ns := t.Context(), "init-"+rand.String(5)
	program := filepath.Join(t.TempDir(), "kubectl-guestcluster")
	if out, err := exec.CommandContext(ctx, "go", "build", "-C", rig.Root, "-o", program, "./cmd/kubectl-guestcluster").CombinedOutput(); err != nil {
		t.Fatalf("build the plugin: %v\n%s", err, out)
	}
	plugin := func(want string, args ...string) string {
		t.Helper()
		out, err := rig.Exec(ctx, "", append([]string{program, "--namespace=" + ns}, args...)...)
		if err != nil || !strings.Contains(out, want) {
			t.Fatalf("%v: %v; want %q in:\n%s", args, err, want, out)
		}
		return out
	}
	plugin("task/acquire-cluster created", "init", "--ci", ns)
	t.Cleanup(func() {
		noError(t, rig.Kube.CoreV1().Namespaces().Delete(context.Background(), ns, metav1.DeleteOptions{}))
	})
	plugin("task/acquire-cluster unchanged", "init", "--ci", ns) // despite the defaults of Tekton's webhook
	noError(t, rig.LabelNamespace(ctx, ns, ciLabel, "true"))
	plugin(" 0 fail", "check", "--pool", poolNamespace+"/"+poolName)

	run := runPipeline(t, ns, "test-on-a-cluster-1", example(t, "ci-pipeline.yaml", ns))
	if done := waitRun(t, ns, run.Name); !done.IsSuccessful() {
		t.Fatalf("run failed: %+v", done.Status.Conditions)
	}
	plugin(poolNamespace+"/"+poolName+"  custom", "status")

	plugin("rolebinding/guestcluster-namespace created", "init", "--pools", ns)
	noError(t, rig.ApplyText(ctx, "", strings.ReplaceAll(failingPool, "NAME", ns)))
	t.Cleanup(func() {
		noError(t, rig.Tekton.TektonV1().Pipelines(guestcluster.SystemNamespace).Delete(context.Background(), ns, metav1.DeleteOptions{}))
	})
	failedStep := regexp.MustCompile(`Step fails: .*exit code 1\n(.*> .*\n)*.*> .*unknown flag: --no-such-flag`)
	noError(t, rigtest.Wait(ctx, "the log of the failed step", 3*time.Minute, func(context.Context) (bool, string, error) {
		tree := plugin("ClusterPool", "describe", "pool/"+ns)
		return failedStep.MatchString(tree), tree, nil
	}))
	noError(t, rigtest.Wait(ctx, "the log that the pool keeps", time.Minute, func(ctx context.Context) (bool, string, error) {
		pool, err := rig.Guest.GuestclusterV1alpha1().ClusterPools(ns).Get(ctx, ns, metav1.GetOptions{})
		if err != nil || pool.Status.LastFailure == nil {
			return false, "no failure yet", err
		}
		kept := pool.Status.LastFailure.LogTail
		return strings.Contains(kept, "unknown flag: --no-such-flag"), kept, nil
	}))
}
