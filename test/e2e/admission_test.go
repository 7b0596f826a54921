//go:build e2e

package e2e

import (
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"knative.dev/pkg/apis"

	"opdev.io/guestcluster/test/rig/standins/scc"
	"opdev.io/guestcluster/test/rigtest"
)

// TestOtherTasksRunInTheCINamespace: neither the installation nor the example
// namespace keeps pipelines-scc from admitting a team's own Tasks.
func TestOtherTasksRunInTheCINamespace(t *testing.T) {
	ns := ciNamespace(t)
	for name, row := range map[string]struct{ securityContext, scc string }{
		"ordinary":   {"{}", "pipelines-scc"},
		"build":      {"{runAsUser: 0, capabilities: {add: [SETFCAP]}}", "pipelines-scc"},
		"fixed-user": {"{runAsUser: 65532, seccompProfile: {type: RuntimeDefault}}", ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			runPipeline(t, ns, name, `{apiVersion: tekton.dev/v1, kind: PipelineRun, metadata: {name: `+name+`},
  spec: {taskRunTemplate: {serviceAccountName: pipeline}, pipelineSpec: {tasks: [{name: own, taskSpec: {steps: [
    {image: "`+rigtest.PlaceholderImage+`", command: [kubectl, version, --client], securityContext: `+row.securityContext+`}]}}]}}}`)
			task, err := rig.Tekton.TektonV1().TaskRuns(ns).Get(t.Context(), childOf(waitRun(t, ns, name), "own"), metav1.GetOptions{})
			noError(t, err)
			switch end := task.Status.GetCondition(apis.ConditionSucceeded); {
			case row.scc != "" && end.IsTrue():
				checkSCC(t, ns, "tekton.dev/pipelineRun="+name, row.scc)
			case row.scc != "" || !strings.Contains(end.Message, "any security context constraint"):
				t.Errorf("want SCC %q, but the TaskRun ended with %s: %s", row.scc, end.Reason, end.Message)
			}
		})
	}
}

// checkSCC requires that one SCC admitted all selected pods.
func checkSCC(t *testing.T, ns, selector, want string) {
	t.Helper()
	pods, err := rig.Kube.CoreV1().Pods(ns).List(t.Context(), metav1.ListOptions{LabelSelector: selector})
	if err != nil || len(pods.Items) == 0 {
		t.Fatalf("no pod in %s matches %q: %v", ns, selector, err)
	}
	for _, pod := range pods.Items {
		if got := pod.Annotations[scc.Annotation]; got != want {
			t.Errorf("pod %s has SCC %q, want %q", pod.Name, got, want)
		}
	}
}

func pipelineRunsWithoutSCCs(t *testing.T) {
	t.Parallel()
	ns := ciNamespace(t)
	noError(t, rig.LabelNamespace(t.Context(), ns, "rig.guestcluster.opdev.io/scc", "none"))
	waitSucceeded(t, ns, runPipeline(t, ns, "test-on-a-cluster-1", example(t, "ci-pipeline.yaml", ns)).Name)
	checkSCC(t, ns, "", "")
}
