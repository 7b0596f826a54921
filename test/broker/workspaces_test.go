package broker_test

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/internal/broker"
)

func TestAWorkspaceThatIsAddedLaterReachesTheTeardown(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := running(t, byAttempt(map[string]broker.Act{"deprovision-0": {Hang: true}}))
		patch := func(spec string) {
			_, err := w.pools.Patch(t.Context(), poolName, types.MergePatchType, []byte(`{"spec":`+spec+`}`), metav1.PatchOptions{})
			w.succeeds(err)
		}
		name := w.server.Name("delete")
		pipeline := broker.HookPipeline(guestcluster.SystemNamespace, name)
		w.applyManifest(pipeline)
		w.pool(func(s *v1alpha1.ClusterPoolSpec) { one(s); s.Provisioning.DeprovisionPipeline = name })
		w.available(1)
		i := w.slot(0)

		patch(`{"template":{"workspaces":[{"name":"keys","secret":{"secretName":"cloud"}}]}}`)
		w.poolCondition(v1alpha1.ConditionProvisioningAllowed, v1alpha1.ReasonInvalidTemplate, `"keys", which no Pipeline declares`)
		// Once the Pipeline declares the workspace, the pool is valid again, and replaces its spare.
		w.applyManifest(strings.Replace(pipeline, "spec:", "spec:\n  workspaces: [{name: keys}]", 1))
		w.deprovisioning(v1alpha1.ReasonDeprovisioning, i.DeprovisionRunName(0))
		w.onlyRuns(i.DeprovisionRunName(0))
		run, err := w.server.Tekton.TektonV1().PipelineRuns(w.namespace).Get(t.Context(), i.DeprovisionRunName(0), metav1.GetOptions{})
		w.succeeds(err)
		if bound := run.Spec.Workspaces; len(bound) != 1 || bound[0].Secret.SecretName != "cloud" {
			t.Errorf("the teardown has the workspaces %v", bound)
		}
		if group := run.Spec.TaskRunTemplate.PodTemplate.SecurityContext.FSGroup; group != nil {
			t.Errorf("a run without a claim has the fsGroup %d", *group)
		}
		w.endHolder(run.Name, corev1.ConditionTrue, "Succeeded")
		w.destroyed(i)
	})
}
