package tasks

import (
	"flag"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/runs"
	"opdev.io/guestcluster/pkg/steps/bootvm"
	"opdev.io/guestcluster/pkg/steps/createdatavolume"
	"opdev.io/guestcluster/pkg/steps/kube"
)

func TestTasksReadTheTemplateAnnotation(t *testing.T) {
	readsIt := func(e corev1.EnvVar) bool {
		return e.Name == "TEMPLATE" && e.ValueFrom.FieldRef.FieldPath == "metadata.annotations['"+guestcluster.TemplateAnnotation+"']"
	}
	for where, spec := range load(t).taskSpecs() {
		for _, step := range spec.Steps {
			if slices.Contains(step.Args, "--template=$(TEMPLATE)") != slices.ContainsFunc(step.Env, readsIt) {
				t.Errorf("%s has args %v and env %v", where, step.Args, step.Env)
			}
		}
	}
}

func TestTemplateReachesTheVM(t *testing.T) {
	const note = `$(params.instance) $$(TEMPLATE) \$(steps.a.results.b)`
	i := &v1alpha1.ClusterInstance{}
	i.Spec.Type, i.Spec.Template = v1alpha1.TypeCRC, v1alpha1.ClusterTemplate{
		Labels: map[string]v1alpha1.LabelValue{"team": "ci"}, Annotations: map[string]v1alpha1.AnnotationValue{"note": note},
		VMTolerations: []v1alpha1.Toleration{{Key: "hypervisor"}},
	}
	owner := ownerInSteps(t, i, "provision-crc")
	vm := (&bootvm.Options{Owner: owner, Memory: "14Gi"}).Build()
	disk := (&createdatavolume.Options{Owner: owner, Size: "80Gi"}).Build()
	for kind, meta := range map[string]metav1.ObjectMeta{"VM": vm.ObjectMeta, "VMI": vm.Spec.Template.ObjectMeta, "DataVolume": disk.ObjectMeta} {
		if meta.Labels["team"] != "ci" || meta.Annotations["note"] != note {
			t.Errorf("%s has labels %v and annotations %v", kind, meta.Labels, meta.Annotations)
		}
	}
	if diff := cmp.Diff([]corev1.Toleration{{Key: "hypervisor"}}, vm.Spec.Template.Spec.Tolerations); diff != "" {
		t.Error(diff)
	}
}

func TestHostedSettingsReachTheStepsWithoutAParam(t *testing.T) {
	want := &v1alpha1.HCPTemplate{PodCIDR: "10.132.0.0/14", Catalogs: v1alpha1.CatalogsNone}
	instance := &v1alpha1.ClusterInstance{}
	instance.Spec.Type, instance.Spec.Template.HCP = v1alpha1.TypeHCP, want
	owner := ownerInSteps(t, instance, "provision-hcp")
	if owner.Template == nil {
		t.Fatal("the steps get no template")
	}
	diff := cmp.Diff(want, owner.Template.HCP)
	if diff != "" {
		t.Error(diff)
	}
}

// ownerInSteps returns what the steps of an instance's run read from its annotation.
func ownerInSteps(t *testing.T, i *v1alpha1.ClusterInstance, pipeline string) kube.Owner {
	t.Helper()
	s := load(t)
	for _, task := range s.tasks {
		for n := range task.Spec.Steps {
			task.Spec.Steps[n].Image = "example.com/steps"
		}
	}
	run, err := runs.Build(runs.Input{Instance: i, Pipeline: s.pipelines[pipeline], Tasks: s.tasks})
	if err != nil {
		t.Fatal(err)
	}
	var owner kube.Owner
	flags, value := flag.NewFlagSet("", flag.ContinueOnError), run.Annotations[guestcluster.TemplateAnnotation]
	owner.Bind(flags)
	if err := flags.Set("template", value); err != nil || strings.Contains(value, "$") {
		t.Fatalf("the annotation %s is invalid or would be expanded: %v", value, err)
	}
	return owner
}
