package broker_test

import (
	"context"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// podStories are what the controllers do for a pod cluster in several writes.
var podStories = []story[podWorld]{
	keptStory,
	{
		name:  "pod provision",
		begin: func(w podWorld) { w.podPool(1, "") },
		missing: func(ctx context.Context, w podWorld) string {
			_, lacks := w.lacksNodes(ctx, "0")
			return w.lacksSpare(ctx) + lacks
		},
	},
	{
		name: "pod retry",
		prepare: func(w podWorld) {
			w.tekton.Intercept(func(run *pipelinev1.PipelineRun) bool { return run.Labels[guestcluster.AttemptLabel] == "0" })
			w.podPool(1, "")
			w.instanceCondition(poolName+"-0", v1alpha1.ConditionReady, v1alpha1.ReasonRunQueued)
		},
		begin: func(w podWorld) {
			w.succeeds(w.server.Tekton.TektonV1().PipelineRuns(w.namespace).Delete(w.t.Context(), w.slot(0).RunName(0), metav1.DeleteOptions{}))
		},
		missing: func(ctx context.Context, w podWorld) string {
			_, lacks := w.lacksNodes(ctx, "1")
			return w.lacksSpare(ctx) + lacks
		},
	},
	{
		name:    "pod lose",
		prepare: func(w podWorld) { w.podPool(0, ""); w.lease(job, nil); w.bound(job) },
		begin: func(w podWorld) {
			w.succeeds(w.server.Kube.CoreV1().Pods(w.namespace).Delete(w.t.Context(), w.nodes("0")[1].Name, metav1.DeleteOptions{}))
		},
		missing: func(ctx context.Context, w podWorld) string {
			lease, err := w.leases.Get(ctx, job, metav1.GetOptions{})
			if err != nil {
				return err.Error()
			}
			return conditionLacks(lease.Status.Conditions, v1alpha1.ConditionBound, v1alpha1.ReasonInstanceLost, nil) + w.children(ctx, "")
		},
	},
}
