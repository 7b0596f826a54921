package plan

import (
	"cmp"
	"fmt"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/base/childmeta"
	"opdev.io/guestcluster/internal/base/topology"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// TemplateProblem returns the first reason why no instance of a type can be
// created from a template, or "". The text starts with the field's path.
func TemplateProblem(kind v1alpha1.ClusterType, t *v1alpha1.ClusterTemplate) string {
	return cmp.Or(
		crcVersionProblem(t),
		unusedFieldProblem(kind, t),
		referencesProblem(kind, t),
		exposureProblem(t),
		hostedNetworkProblem(t),
		sourceRangesProblem(t.AllowedSourceRanges),
		egressRangesProblem(t.Pod),
		mirrorsProblem(t.ImageMirrors),
		vmProblem(topology.Of(kind).MinimumVM, t),
		tolerationsProblem("template.vmTolerations", t.VMTolerations),
		childTemplateProblem(t.Children()),
	)
}

// BundleSpecProblem returns why the preparation of a bundle must not start, or "".
func BundleSpecProblem(spec *v1alpha1.CRCBundleSpec) string {
	return cmp.Or(
		bundlePresetProblem(spec),
		sizeProblem("spec.goldenVolumeSize", spec.GoldenVolumeSize, topology.Of(v1alpha1.TypeCRC).MinimumVM.Disk),
		childTemplateProblem(spec.Template),
	)
}

// InventoryTemplate returns an inventory's template, or nil if it is invalid:
// a mistyped label must not stop resets.
func InventoryTemplate(inventory *v1alpha1.HostInventory) *v1alpha1.ChildTemplate {
	if childTemplateProblem(inventory.Spec.Template) != "" {
		return nil
	}
	return inventory.Spec.Template
}

// keepsSpares is true while the template is invalid, since no spare could be replaced.
// Only the condition shows invalid egress settings, which may depend on a ConfigMap, and a size that a LimitRange refuses.
func keepsSpares(pool *v1alpha1.ClusterPool) bool {
	c := meta.FindStatusCondition(pool.Status.Conditions, v1alpha1.ConditionProvisioningAllowed)
	reported := c != nil && templateIsUnusable(v1alpha1.Reason(c.Reason)) && c.ObservedGeneration == pool.Generation
	return reported || TemplateProblem(pool.Spec.Type, &pool.Spec.Template) != ""
}

func templateIsUnusable(reason v1alpha1.Reason) bool {
	return reason == v1alpha1.ReasonInvalidTemplate || reason == v1alpha1.ReasonLimitRangeExceeded
}

// unusedFieldProblem covers the fields that no CEL rule ties to a type.
func unusedFieldProblem(kind v1alpha1.ClusterType, t *v1alpha1.ClusterTemplate) string {
	switch {
	case t.AllowExpiredBundle && kind != v1alpha1.TypeCRC:
		return "template.allowExpiredBundle is for type crc only: remove it"
	case len(t.VMTolerations) > 0 && kind == v1alpha1.TypeHost:
		return "template.vmTolerations is set, but type host has no VMs: remove it, or use template.stepPlacement for the step pods"
	}
	return ""
}

// maxMirrorBytes lets the mirrors fit in the identity Secret, which has them in several forms.
const maxMirrorBytes = 160 << 10

func mirrorsProblem(entries []v1alpha1.ImageMirror) string {
	size := 0
	for _, entry := range entries {
		size += len(entry.Source)
		for _, mirror := range entry.Mirrors {
			size += len(mirror)
		}
	}
	if size <= maxMirrorBytes {
		return ""
	}
	return fmt.Sprintf("template.imageMirrors has names of %d bytes in all, and the limit is %d: "+
		"remove unused entries, or mirror a parent of several repositories", size, maxMirrorBytes)
}

func vmProblem(minimum *topology.VMSize, t *v1alpha1.ClusterTemplate) string {
	if minimum == nil {
		return ""
	}
	if t.Cores != 0 && t.Cores < minimum.Cores {
		return fmt.Sprintf("template.cores %d is below the minimum: write at least %d", t.Cores, minimum.Cores)
	}
	return cmp.Or(
		cpuRequestProblem(t.VMCPURequest, cmp.Or(t.Cores, topology.DefaultVMCores)),
		sizeProblem("template.memory", t.Memory, minimum.Memory),
		sizeProblem("template.rootVolumeSize", t.RootVolumeSize, minimum.Disk),
		childmeta.SyntaxProblem("template.vmNodeSelector", t.VMNodeSelector),
	)
}

// sizeProblem rejects a size below a minimum in bytes, and suggests the unit that was probably meant.
func sizeProblem(field string, size *resource.Quantity, minimum int64) string {
	if size == nil {
		return ""
	}
	given := size.DeepCopy() // Cmp and String write to a Quantity, and this one is in a cache
	if given.CmpInt64(minimum) >= 0 {
		return ""
	}
	advice := "at least " + resource.NewQuantity(minimum, resource.BinarySI).String()
	number, cause := given.Value(), fmt.Sprintf("%d has no unit and means bytes", given.Value())
	if given.Format == resource.BinarySI || number >= 1e6 {
		return fmt.Sprintf("%s %s is below the minimum: write %s", field, given.String(), advice)
	}
	if milli := given.MilliValue(); milli%1000 != 0 {
		number, cause = milli, fmt.Sprintf("%dm means %g bytes", milli, float64(milli)/1000)
	}
	switch {
	case number < 1024 && number<<30 >= minimum:
		advice = fmt.Sprintf("%dGi", number)
	case number<<20 >= minimum:
		advice = fmt.Sprintf("%dMi", number)
	}
	return fmt.Sprintf("%s %s: write %s", field, cause, advice)
}

func childTemplateProblem(t *v1alpha1.ChildTemplate) string {
	if t == nil {
		return ""
	}
	// The labels that Meta returns omit the queue label, which only a template may set.
	problem := cmp.Or(
		childmeta.SyntaxProblem("labels", t.Labels),
		childmeta.Problem(t.Meta(metav1.ObjectMeta{}).Labels, t.Annotations),
	)
	if problem != "" {
		return "template." + problem
	}
	if t.StepPlacement == nil {
		return ""
	}
	return cmp.Or(
		childmeta.SyntaxProblem("template.stepPlacement.nodeSelector", t.StepPlacement.NodeSelector),
		tolerationsProblem("template.stepPlacement.tolerations", t.StepPlacement.Tolerations),
	)
}

// tolerationsProblem rejects what the API server would reject in a pod
// (kubernetes, pkg/apis/core/validation/validation.go, ValidateTolerations).
func tolerationsProblem(field string, tolerations []v1alpha1.Toleration) string {
	for n, t := range tolerations {
		entry, exists := fmt.Sprintf("%s[%d]", field, n), t.Operator == "Exists"
		switch {
		case t.Key == "" && !exists:
			return entry + " has no key: name the taint, or set operator Exists to tolerate all taints"
		case exists && t.Value != "":
			return entry + " has a value and operator Exists: remove one of them"
		case t.TolerationSeconds != nil && t.Effect != "NoExecute":
			return entry + " has tolerationSeconds: remove it, or set effect NoExecute"
		case t.Key != "":
			if problem := childmeta.SyntaxProblem(entry, map[string]string{t.Key: t.Value}); problem != "" {
				return problem
			}
		}
	}
	return ""
}
