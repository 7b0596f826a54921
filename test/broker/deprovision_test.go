package broker_test

import (
	"context"
	"fmt"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/internal/broker"
)

var cloudDown = broker.Act{Fail: true, ExitCode: 1, Message: "the cloud is down"}

func withDeprovision(s *v1alpha1.ClusterPoolSpec) {
	one(s)
	s.Provisioning.DeprovisionPipeline = broker.DeprovisionPipeline
	s.Template.Exposure = &v1alpha1.Exposure{Type: v1alpha1.ExposureExternal}
}

func (w *world) deprovisioning(reason v1alpha1.Reason, texts ...string) *v1alpha1.ClusterInstance {
	w.t.Helper()
	return w.instanceCondition("pool-0", v1alpha1.ConditionDeprovisioned, reason, texts...)
}

// abandon applies the annotation that the condition prints.
func (w *world) abandon(i *v1alpha1.ClusterInstance, reason v1alpha1.Reason) {
	w.t.Helper()
	w.deprovisioning(reason, fmt.Sprintf("-n %s clusterinstance %s %s=%s", i.Namespace, i.Name, guestcluster.SkipDeprovisionAnnotation, i.UID))
	patch := fmt.Appendf(nil, `{"metadata":{"annotations":{%q:%q}}}`, guestcluster.SkipDeprovisionAnnotation, i.UID)
	_, err := w.instances.Patch(w.t.Context(), i.Name, types.MergePatchType, patch, metav1.PatchOptions{})
	w.succeeds(err)
	w.destroyed(i)
}

func TestDeprovisionFollowsAFailureOnceItsPodsEnded(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := running(t, byAttempt(map[string]broker.Act{"0": {Hang: true}}))
		w.pool(withDeprovision)
		i := w.instanceCondition("pool-0", v1alpha1.ConditionReady, v1alpha1.ReasonRunRunning)
		pods := w.server.Kube.CoreV1().Pods(w.namespace)
		for name, run := range map[string]string{"step": i.RunName(0), "guest": ""} {
			_, err := pods.Create(t.Context(), &corev1.Pod{
				ObjectMeta: metav1.ObjectMeta{Name: name, Labels: map[string]string{guestcluster.InstanceUIDLabel: string(i.UID), "tekton.dev/pipelineRun": run}},
				Spec:       corev1.PodSpec{ServiceAccountName: i.DerivedName(), Containers: []corev1.Container{{Name: "main", Image: "example.org/main"}}},
			}, metav1.CreateOptions{})
			w.succeeds(err)
		}
		w.endHolder(i.RunName(0), corev1.ConditionFalse, "Failed")
		w.deprovisioning(v1alpha1.ReasonDeprovisioning, "waiting for the end of pod step")
		w.onlyRuns(i.RunName(0))
		w.succeeds(pods.Delete(t.Context(), "step", metav1.DeleteOptions{}))
		if got := w.deprovisioning(v1alpha1.ReasonDeprovisioned); got.Status.Phase != v1alpha1.InstanceFailed {
			t.Errorf("deprovisioned in phase %s, want before the deletion", got.Status.Phase)
		}
		w.instanceCondition(i.Name, v1alpha1.ConditionDeleting, v1alpha1.ReasonDestroyed)
	})
}

func TestDeprovisionFollowsAnInvalidKubeconfig(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := running(t, always(broker.Act{Endpoint: "http://cloud." + broker.Domain}))
		w.pool(withDeprovision)
		w.instanceCondition("pool-0", v1alpha1.ConditionReady, v1alpha1.ReasonHandoffInvalid, "https")
		w.deprovisioning(v1alpha1.ReasonDeprovisioned)
	})
}

func TestDeprovisionPipelineAddedAndFixedLater(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := running(t, byAttempt(map[string]broker.Act{"deprovision-0": cloudDown, "deprovision-1": cloudDown}))
		w.pool(one)
		w.available(1)
		i, name := w.slot(0), w.server.Name("delete")
		_, err := w.pools.Patch(t.Context(), poolName, types.MergePatchType, []byte(`{"spec":{"provisioning":{"deprovisionPipeline":"`+name+`"}}}`), metav1.PatchOptions{})
		w.succeeds(err)
		w.poolCondition(v1alpha1.ConditionProvisioningAllowed, v1alpha1.ReasonPipelineNotFound, "provisioning.deprovisionPipeline", name)
		w.poolCondition(v1alpha1.ConditionAllInstancesCurrent, v1alpha1.ReasonAllCurrent)
		w.succeeds(w.pools.Delete(t.Context(), poolName, metav1.DeleteOptions{}))
		for attempt, role := range []string{"view", "edit"} {
			w.deprovisioning(v1alpha1.ReasonDeprovisionBlocked, name+`" is not in namespace`)
			annotated := "metadata: {annotations: {" + guestcluster.StepRoleAnnotation + ": " + role + "}, "
			w.applyManifest(strings.Replace(broker.HookPipeline(guestcluster.SystemNamespace, name), "metadata: {", annotated, 1))
			w.deprovisioning(v1alpha1.ReasonDeprovisionFailed, "in run "+i.DeprovisionRunName(int32(attempt)))
			binding, err := w.server.Kube.RbacV1().RoleBindings(w.namespace).Get(t.Context(), i.DeprovisionName()+"-steps", metav1.GetOptions{})
			if err != nil || binding.RoleRef.Name != role || binding.Subjects[0].Name != i.DeprovisionName() {
				t.Fatalf("want a binding of %s, got %v: %v", role, binding, err)
			}
			if attempt == 0 {
				w.succeeds(w.server.Tekton.TektonV1().Pipelines(guestcluster.SystemNamespace).Delete(t.Context(), name, metav1.DeleteOptions{}))
				w.eventually("the deletion to reach the controller", func(context.Context) string {
					if _, _, err := w.set.Catalog.Lookup(name); err == nil {
						return "the Pipeline is still cached"
					}
					return ""
				})
			}
		}
		w.destroyed(i)
	})
}
