//go:build integration

package broker_test

import (
	"fmt"
	"math/rand/v2"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/base/limitrange"
	"opdev.io/guestcluster/internal/base/topology"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// limit applies the example of OpenShift's documentation, with other maximums.
func (w podWorld) limit(cpu, memory string) {
	w.t.Helper()
	w.applyManifest(fmt.Sprintf(`{apiVersion: v1, kind: LimitRange, metadata: {name: company, namespace: %s}, spec: {limits: [
 {type: Pod, min: {cpu: 200m, memory: 6Mi}, max: {cpu: %[2]q, memory: %[3]s}},
 {type: Container, min: {cpu: 100m, memory: 4Mi}, max: {cpu: %[2]q, memory: %[3]s}, default: {cpu: 300m, memory: 200Mi},
  defaultRequest: {cpu: 200m, memory: 100Mi}, maxLimitRequestRatio: {cpu: "10"}}]}}`, w.namespace, cpu, memory))
}

func TestPodPoolFitsALimitRange(t *testing.T) {
	t.Parallel()
	w := runningPods(t, hangingRun)
	w.limit("2", "1Gi")
	w.podPool(1, "")
	w.poolCondition(v1alpha1.ConditionProvisioningAllowed, v1alpha1.ReasonLimitRangeExceeded, "memory 2Gi", "maximum is 1Gi", "LimitRange company", "template.memory")

	w.limit("2", "2Gi")
	w.label("looked-at", "again")
	i := w.runStarted()
	node := w.nodes("0")[0].Spec.Containers[0].Resources
	if got := fmt.Sprint(node.Requests.Cpu(), node.Limits.Cpu(), node.Limits.Memory()); got != "200m 2 2Gi" {
		t.Errorf("the node has the CPU request, CPU limit and memory limit %s", got)
	}
	run, err := w.server.Tekton.TektonV1().PipelineRuns(w.namespace).Get(t.Context(), i.Status.Run.Name, metav1.GetOptions{})
	w.succeeds(err)
	step := run.Spec.PipelineSpec.Tasks[0].TaskSpec.Steps[0].ComputeResources
	if step.Requests.Cpu().String() != "200m" {
		t.Errorf("the step has the resources %v, want a request of 200m", step)
	}
}

// The API server's own LimitRanger judges the fitted pods.
func TestFittedPodsAreAdmitted(t *testing.T) {
	t.Parallel()
	w := newWorld(t, nil)
	core, admitted, refused := w.server.Kube.CoreV1(), 0, 0
	for seed := range uint64(60) {
		random := rand.New(rand.NewPCG(seed, 0))
		namespace := fmt.Sprint(w.namespace, "-", seed)
		w.applyManifest(`{apiVersion: v1, kind: Namespace, metadata: {name: ` + namespace + `}}`)
		w.applyManifest(`{apiVersion: v1, kind: ServiceAccount, metadata: {name: default, namespace: ` + namespace + `}}`)
		stored, err := core.LimitRanges(namespace).Create(t.Context(), randomLimitRange(random), metav1.CreateOptions{})
		w.succeeds(err)
		limits := limitrange.Set{*stored}
		submit := func(sizes ...*corev1.ResourceRequirements) error {
			pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Name: "trial"}}
			for n, size := range sizes {
				pod.Spec.Containers = append(pod.Spec.Containers, corev1.Container{Name: fmt.Sprint("c", n), Image: "image", Resources: *size})
			}
			_, err := core.Pods(namespace).Create(t.Context(), pod, metav1.CreateOptions{DryRun: []string{metav1.DryRunAll}})
			return err
		}

		var steps []*corev1.ResourceRequirements
		for range 1 + random.IntN(3) {
			steps = append(steps, randomStep(random))
		}
		limits.FitSteps(steps...)
		if err := submit(steps...); err != nil {
			t.Errorf("seed %d: steps: %v", seed, err)
		}

		cores, memory := 1+random.Int32N(4), *resource.NewQuantity((1+random.Int64N(4))<<30, resource.BinarySI)
		node := topology.NodeResources(cores, memory, nil)
		problem, answer := limits.FitNode(&node), submit(&node)
		if (problem == nil) != (answer == nil) || node.Limits.Cpu().Value() < int64(cores) || node.Requests.Memory().Cmp(memory) < 0 {
			t.Errorf("seed %d: the node of %d cores and %s has %v; FitNode says %v, and the API server %v", seed, cores, &memory, node, problem, answer)
		}
		if answer == nil {
			admitted++
		} else {
			refused++
		}
	}
	if admitted < 10 || refused < 10 {
		t.Errorf("%d nodes were admitted and %d refused, want ten of each", admitted, refused)
	}
}

// randomLimitRange leaves room for three containers in a pod.
func randomLimitRange(random *rand.Rand) *corev1.LimitRange {
	item := func(kind corev1.LimitType) corev1.LimitRangeItem {
		return corev1.LimitRangeItem{Type: kind, Min: sometimes(random, 1, 300), Max: sometimes(random, 1000, 8000), MaxLimitRequestRatio: corev1.ResourceList{}}
	}
	container, pod := item(corev1.LimitTypeContainer), item(corev1.LimitTypePod)
	container.DefaultRequest, container.Default = sometimes(random, 300, 500), sometimes(random, 500, 1000)
	for _, ratios := range []corev1.ResourceList{container.MaxLimitRequestRatio, pod.MaxLimitRequestRatio} {
		for _, name := range []corev1.ResourceName{corev1.ResourceCPU, corev1.ResourceMemory} {
			if random.IntN(3) == 0 {
				ratios[name] = *resource.NewMilliQuantity(1000+random.Int64N(2300), resource.DecimalSI)
			}
		}
	}
	return &corev1.LimitRange{ObjectMeta: metav1.ObjectMeta{Name: "random"}, Spec: corev1.LimitRangeSpec{Limits: []corev1.LimitRangeItem{container, pod}}}
}

func randomStep(random *rand.Rand) *corev1.ResourceRequirements {
	return &corev1.ResourceRequirements{Requests: sometimes(random, 1, 100), Limits: sometimes(random, 100, 3000)}
}

// sometimes has a CPU and a memory value, each half of the time, between two numbers of millicores or mebibytes.
func sometimes(random *rand.Rand, from, to int64) corev1.ResourceList {
	list := corev1.ResourceList{}
	if random.IntN(2) == 0 {
		list[corev1.ResourceCPU] = *resource.NewMilliQuantity(from+random.Int64N(to-from), resource.DecimalSI)
	}
	if random.IntN(2) == 0 {
		list[corev1.ResourceMemory] = *resource.NewQuantity((from+random.Int64N(to-from))<<20, resource.BinarySI)
	}
	return list
}
