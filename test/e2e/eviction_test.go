//go:build e2e

package e2e

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/rigtest"
)

func TestEvictedAcquireKeepsItsLease(t *testing.T) {
	const pool = "e2e-eviction"
	ctx, ns, pools := t.Context(), ciNamespace(t), rig.Guest.GuestclusterV1alpha1().ClusterPools(poolNamespace)
	noError(t, rig.ApplyText(ctx, "", strings.NewReplacer("name: "+poolName, "name: "+pool, "warmSpares: 1", "warmSpares: 0\n  paused: true").Replace(poolYAML)))
	t.Cleanup(func() { noError(t, pools.Delete(context.Background(), pool, metav1.DeleteOptions{})) })
	runPipeline(t, ns, "evicted", fmt.Sprintf(`
apiVersion: tekton.dev/v1
kind: PipelineRun
metadata: {name: evicted}
spec:
  taskRunTemplate: {serviceAccountName: pipeline}
  pipelineSpec:
    results: [{name: lease, value: $(tasks.acquire.results.lease)}]
    tasks:
    - name: acquire
      taskRef: {name: acquire-cluster}
      retries: 1
      params: [{name: pool, value: %s}, {name: pool-namespace, value: %s}]
`, pool, poolNamespace))
	queued := waitLease(t, ns, "a waiting lease", func(l *v1alpha1.ClusterLease) bool { return l.Status.BoundReason() == v1alpha1.ReasonPoolPaused })

	first := waitAcquirePod(t, ns, "created lease")
	noError(t, rig.Kube.CoreV1().Pods(ns).EvictV1(ctx, &policyv1.Eviction{ObjectMeta: metav1.ObjectMeta{Namespace: ns, Name: first}}))
	waitAcquirePod(t, ns, "adopting lease")
	_, err := pools.Patch(ctx, pool, types.MergePatchType, []byte(`{"spec":{"paused":false}}`), metav1.PatchOptions{})
	noError(t, err)

	run := waitRun(t, ns, "evicted")
	if results := run.Status.Results; !run.IsSuccessful() || len(results) != 1 || results[0].Value.StringVal != queued.Name {
		t.Errorf("the run has the results %+v: %+v", results, run.Status.Conditions)
	}
	ended := waitLease(t, ns, "an ended lease", (*v1alpha1.ClusterLease).Ended)
	if ended.UID != queued.UID {
		t.Errorf("the lease %s was replaced by %s", queued.UID, ended.UID)
	}
}

// waitAcquirePod returns the name of the pod whose acquire step has printed a text.
func waitAcquirePod(t *testing.T, ns, text string) (name string) {
	t.Helper()
	pods := rig.Kube.CoreV1().Pods(ns)
	noError(t, rigtest.Wait(t.Context(), "a pod that prints "+text, 3*time.Minute, func(ctx context.Context) (bool, string, error) {
		list, err := pods.List(ctx, metav1.ListOptions{LabelSelector: "tekton.dev/pipelineTask=acquire"})
		if err != nil {
			return false, "", err
		}
		var logs string
		for _, pod := range list.Items {
			log, err := pods.GetLogs(pod.Name, &corev1.PodLogOptions{Container: "step-acquire"}).DoRaw(ctx)
			if err == nil && strings.Contains(string(log), text) {
				name = pod.Name
			}
			logs += fmt.Sprintf("%s: %s\n", pod.Name, log)
		}
		return name != "", logs, nil
	}))
	return name
}
