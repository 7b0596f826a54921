package check

import (
	"context"
	"encoding/json"
	"errors"
	"regexp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"opdev.io/guestcluster/internal/base/limitrange"
	"opdev.io/guestcluster/internal/base/topology"
	"opdev.io/guestcluster/internal/cli/kubeapi"
	"opdev.io/guestcluster/internal/cli/optin"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

const (
	dryRuns = "Dry run of pods"
	// labelAdvice precedes a refusal, which can be long.
	labelAdvice = "the API server refuses it; labels and annotations that a policy requires go in "
)

// admission compares the sizes of nodes and VMs with the namespace's LimitRanges, and submits pods in a dry run.
func (c *checker) admission(ctx context.Context, use usage) {
	if apierrors.IsNotFound(c.namespaceErr) || c.namespace.DeletionTimestamp != nil {
		return
	}
	limits, err := optin.LimitRanges(ctx, c.client, c.Namespace)
	if c.unknown("LimitRanges and "+strings.ToLower(dryRuns), err) {
		return
	}
	for _, spec := range use.specs {
		c.size(ctx, spec, limits)
	}
	if allowed, err := c.userCan(ctx, c.to("create", kubeapi.Pods)); err != nil || !allowed {
		c.add(Unknown, dryRuns, "you cannot create pods here, so the namespace's policies are not checked", "")
		return
	}
	catalog, err := optin.ReadCatalog(ctx, c.client)
	if c.unknown(dryRuns, err) || err != nil {
		return
	}
	for n, spec := range use.specs {
		// A pool that does not exist yet can still get the labels that a policy requires.
		severity := Fail
		if n >= use.existing {
			severity = Warn
		}
		c.poolPods(ctx, spec, catalog.Image, limits, severity)
	}
	for _, inventory := range use.inventories {
		c.stepPod(ctx, "Step pod of "+inventory.Name, typicalStep(catalog.Image, inventory.Spec.Template, limits), Fail)
	}
	if use.forCI {
		for _, want := range catalog.Tasks {
			c.taskPod(ctx, want.GetName(), limits)
		}
	}
	c.notTried(use)
}

func (c *checker) size(ctx context.Context, spec v1alpha1.ClusterPoolSpec, limits limitrange.Set) {
	fits := topology.Of(spec.Type).Fits
	if fits == nil || len(limits) == 0 {
		return
	}
	name, fix := "LimitRanges for type "+string(spec.Type), "kubectl edit limitranges -n "+c.Namespace
	if err := fits(&spec.Template, limits); err != nil {
		c.add(Fail, name, err.Error(), fix)
		return
	}
	c.add(Pass, name, "", "")
	if spec.Type == v1alpha1.TypeCRC {
		if changes := limits.Changes(c.transferSize(ctx)); len(changes) > 0 {
			c.add(Warn, "LimitRanges for CDI", "they refuse the pods that fill a VM's disk, where "+strings.Join(changes, ", ")+
				"; change them, or set spec.config.podResourceRequirements of the CDI object, "+
				"or HyperConverged's spec.storage.workloadResourceRequirements (v1) "+
				"or spec.resourceRequirements.storageWorkloads (v1beta1)", fix)
		}
		// CDI's default overhead of a file system.
		claim := resource.NewQuantity(topology.SizeOf(spec.Type, &spec.Template).Storage*106/100>>20<<20, resource.BinarySI)
		if err := limits.AllowsClaim("a VM's disk on a file system", *claim); err != nil {
			c.add(Warn, "LimitRanges for disks", err.Error(), fix)
		}
	}
	if spec.Type == v1alpha1.TypePod {
		node := nodePod(&spec.Template, limits)
		if disk, limited := node.Spec.Containers[0].Resources.Limits[corev1.ResourceEphemeralStorage]; limited {
			c.add(Note, "Disk of node pods", "a LimitRange limits it to "+disk.String()+", and a node whose images, logs and volumes exceed that is evicted", fix)
		}
	}
}

// transferSize is that of CDI's pods. Every user may read the CDIConfig.
func (c *checker) transferSize(ctx context.Context) corev1.ResourceRequirements {
	type cdiConfig struct {
		Status struct{ DefaultPodResourceRequirements *corev1.ResourceRequirements }
	}
	config, err := kubeapi.Get[cdiConfig](ctx, c.client, cdis.GroupVersion().WithResource("cdiconfigs"), "", "config")
	if err != nil || config.Status.DefaultPodResourceRequirements == nil {
		return transferPod
	}
	return *config.Status.DefaultPodResourceRequirements
}

func (c *checker) poolPods(ctx context.Context, spec v1alpha1.ClusterPoolSpec, image string, limits limitrange.Set, severity Status) {
	step := typicalStep(image, spec.Template.Children(), limits)
	step.Spec.PriorityClassName = spec.Template.PriorityClassName
	c.stepPod(ctx, "Step pod of type "+string(spec.Type), step, severity)
	enabled := c.namespace.Labels[guestcluster.PodNodesLabel] == "true" // podNodes reports if not
	if spec.Type == v1alpha1.TypePod && enabled && topology.Of(spec.Type).Fits(&spec.Template, limits) == nil {
		refusal := c.dryRun(ctx, nodePod(&spec.Template, limits))
		c.judgePod("Node pod", refusal, severity, templateAdvice(refusal), "")
	}
}

func (c *checker) stepPod(ctx context.Context, name string, pod *corev1.Pod, severity Status) {
	refusal := c.dryRun(ctx, pod)
	if c.judgePod(name, refusal, severity, templateAdvice(refusal), "") {
		c.initContainer(ctx, pod)
	}
}

// templateAdvice names the fields of a template that can end the refusal of its pods.
func templateAdvice(refusal error) string {
	if refusal != nil && strings.Contains(refusal.Error(), "no PriorityClass with name") {
		return "create its PriorityClass, or correct template.priorityClassName"
	}
	if refusal != nil && strings.Contains(refusal.Error(), "project node label selector") {
		return "make the template's node selectors agree with the namespace's annotation openshift.io/node-selector"
	}
	return labelAdvice + "template.labels and template.annotations"
}

// taskPod tries the pod of a Task for CI. Its labels come from the user's run, so only its size is certain.
func (c *checker) taskPod(ctx context.Context, name string, limits limitrange.Set) {
	installed, err := kubeapi.Get[sizedTask](ctx, c.client, kubeapi.Tasks, c.Namespace, name)
	if err != nil || len(installed.Spec.Steps) == 0 {
		return // lesseeTasks reports it
	}
	step := installed.Spec.Steps[0]
	pod := stepPod(step.Image, step.ComputeResources, nil)
	pod.Spec.ServiceAccountName = c.runAccount
	refusal, title := c.dryRun(ctx, pod), "Pod of Task "+name
	if fitted := optin.FitStep(step.ComputeResources, limits); refusal != nil && !equality.Semantic.DeepEqual(fitted, step.ComputeResources) {
		c.judgePod(title, refusal, Fail, "its size does not fit the LimitRanges", c.updateTasksCommand())
	} else if refusal != nil && aboutSize.MatchString(refusal.Error()) {
		c.judgePod(title, refusal, Warn, "the API server refuses its size; add a LimitRange with defaults", "")
	} else if c.judgePod(title, refusal, Note, labelAdvice+"the metadata of your PipelineRuns", "") {
		c.initContainer(ctx, pod)
	}
}

var aboutSize = regexp.MustCompile(`(?i)\b(cpu|memory|ephemeral-storage)\b`)

type sizedTask struct {
	Spec struct {
		Steps []struct {
			Image            string
			ComputeResources corev1.ResourceRequirements
		}
	}
}

// dryRun returns the API server's answer to the creation of a pod.
func (c *checker) dryRun(ctx context.Context, pod *corev1.Pod) error {
	body, err := json.Marshal(pod)
	if err != nil {
		return err
	}
	return c.client.Post().AbsPath("/api/v1").Namespace(c.Namespace).Resource("pods").Param("dryRun", metav1.DryRunAll).
		SetHeader("Accept", runtime.ContentTypeJSON).SetHeader("Content-Type", runtime.ContentTypeJSON).Body(body).Do(ctx).Error()
}

// judgePod records the result of a dry run, and reports whether the pod was admitted.
func (c *checker) judgePod(name string, err error, severity Status, advice, fix string) bool {
	if err == nil {
		c.add(Pass, name, "", "")
		return true
	}
	text := err.Error()
	if status, ok := errors.AsType[*apierrors.StatusError](err); ok {
		_, cause, found := strings.Cut(status.ErrStatus.Message, `"`+trialName+`" `)
		if found {
			text = strings.TrimPrefix(cause, "is forbidden: ")
		}
	}
	refused := apierrors.IsForbidden(err) || apierrors.IsInvalid(err) || apierrors.IsBadRequest(err)
	inconclusive := slices.ContainsFunc([]string{"does not support dry run", "error looking up service account", "status unknown for quota"},
		func(part string) bool { return strings.Contains(text, part) })
	switch {
	case !refused || inconclusive:
		c.add(Unknown, name, "not checked: "+text, "")
	case exceedsWholeQuota(text):
		c.add(Warn, name, "the namespace's quota is smaller than this pod: "+text, "kubectl describe resourcequotas -n "+c.Namespace)
	case strings.Contains(text, "exceeded quota"): // as when a pool has all its instances
		c.add(Note, name, "the namespace's quota has no room for it now: "+text, "kubectl describe resourcequotas -n "+c.Namespace)
	case strings.Contains(text, "must specify"):
		c.add(severity, name, "a quota requires a value that it does not set; add a LimitRange with defaults: "+text, "")
	default:
		c.add(severity, name, advice+": "+text, fix)
	}
	return false
}

// quotaRefusal is the message of the admission plugin ResourceQuota. Its lists have the same resources in the same order.
var quotaRefusal = regexp.MustCompile(`exceeded quota: \S+, requested: (\S+), used: \S+, limited: (\S+)`)

// exceedsWholeQuota reports whether a pod would also be refused in an empty namespace.
func exceedsWholeQuota(refusal string) bool {
	match := quotaRefusal.FindStringSubmatch(refusal)
	if match == nil {
		return false
	}
	requested, limited := strings.Split(match[1], ","), strings.Split(match[2], ",")
	amount := func(entry string) *resource.Quantity {
		_, text, _ := strings.Cut(entry, "=")
		quantity, _ := resource.ParseQuantity(text) // the API server has printed it
		return &quantity
	}
	for n := range min(len(requested), len(limited)) {
		if amount(requested[n]).Cmp(*amount(limited[n])) > 0 {
			return true
		}
	}
	return false
}

// notTried names the pods that others create for a namespace's pools.
func (c *checker) notTried(use usage) {
	others := map[v1alpha1.ClusterType]string{
		v1alpha1.TypeCRC:    "the pods of KubeVirt and CDI, and the steps that prepare a bundle",
		v1alpha1.TypeHCP:    "the control plane and the VMs, which HyperShift creates in a namespace of their own",
		v1alpha1.TypeCustom: "the steps of your Pipelines and what they create",
	}
	for _, spec := range use.specs {
		if pods := others[spec.Type]; pods != "" {
			c.add(Note, dryRuns, "not tried for type "+string(spec.Type)+": "+pods, "")
		}
	}
}
