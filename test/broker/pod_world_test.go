package broker_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/yaml"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/internal/server"
)

// podWorld has no scheduler and no kubelet: tests write the status of the node pods.
type podWorld struct{ *world }

// enable applies the example's namespace.
func (w podWorld) enable() {
	w.t.Helper()
	text, err := os.ReadFile(filepath.Join(server.Root(), "examples", "pod", "namespace.yaml"))
	w.succeeds(err)
	for document := range strings.SplitSeq(strings.ReplaceAll(string(text), ": pod-clusters\n", ": "+w.namespace+"\n"), "\n---\n") {
		w.applyManifest(document)
	}
}

func (w podWorld) label(key, value string) {
	w.t.Helper()
	patch := fmt.Appendf(nil, `{"metadata":{"labels":{%q:%q}}}`, key, value)
	_, err := w.server.Kube.CoreV1().Namespaces().Patch(w.t.Context(), w.namespace, types.MergePatchType, patch, metav1.PatchOptions{})
	w.succeeds(err)
}

// podPool is a pool of one cluster with two nodes. The template has further fields in YAML.
func (w podWorld) podPool(spares int32, template string) {
	w.t.Helper()
	w.pool(func(s *v1alpha1.ClusterPoolSpec) {
		s.Type, s.Provisioning, s.MaxSize, s.WarmSpares = v1alpha1.TypePod, nil, 1, spares
		s.Template.Pod = &v1alpha1.PodTemplate{Image: "example.org/node:v1", Workers: 1}
		w.succeeds(yaml.UnmarshalStrict([]byte("{"+template+"}"), &s.Template))
	})
}

// nodes waits until an attempt has both pods, and there are no others.
func (w podWorld) nodes(attempt string) (pods []corev1.Pod) {
	w.t.Helper()
	w.eventually("the node pods", func(ctx context.Context) (lacks string) {
		pods, lacks = w.lacksNodes(ctx, attempt)
		return lacks
	})
	return pods
}

func (w podWorld) lacksNodes(ctx context.Context, attempt string) ([]corev1.Pod, string) {
	list, err := w.server.Kube.CoreV1().Pods(w.namespace).List(ctx, metav1.ListOptions{})
	if err != nil {
		return nil, err.Error()
	}
	var attempts []string
	for _, pod := range list.Items {
		attempts = append(attempts, pod.Labels[guestcluster.AttemptLabel])
	}
	if strings.Join(attempts, ",") != attempt+","+attempt {
		return nil, fmt.Sprintf("there are pods of the attempts %v", attempts)
	}
	return list.Items, ""
}

func (w podWorld) report(pod corev1.Pod, status string) {
	w.t.Helper()
	patch, err := yaml.YAMLToJSON([]byte("status: {" + status + "}"))
	w.succeeds(err)
	_, err = w.server.Kube.CoreV1().Pods(w.namespace).Patch(w.t.Context(), pod.Name, types.MergePatchType, patch, metav1.PatchOptions{}, "status")
	w.succeeds(err)
}

func nodeState(state string) string {
	return "containerStatuses: [{name: node, image: '', imageID: '', ready: false, restartCount: 0, state: {" + state + "}}]"
}

// runStarted waits until the instance in the first slot follows a run.
func (w podWorld) runStarted() *v1alpha1.ClusterInstance {
	w.t.Helper()
	return w.instanceCondition(poolName+"-0", v1alpha1.ConditionReady, v1alpha1.ReasonRunRunning)
}

// failure waits for the pool's record of a failed instance, which outlasts the instance.
func (w podWorld) failure(reason v1alpha1.Reason, texts ...string) {
	w.t.Helper()
	w.eventually("a failure", func(ctx context.Context) string {
		pool, err := w.pools.Get(ctx, poolName, metav1.GetOptions{})
		if err != nil {
			return err.Error()
		}
		last := pool.Status.LastFailure
		if last == nil {
			return fmt.Sprintf("the pool has none: %+v", pool.Status)
		}
		return conditionLacks([]metav1.Condition{{Type: "Failed", Reason: last.Reason, Message: last.Message}}, "Failed", reason, texts)
	})
}
