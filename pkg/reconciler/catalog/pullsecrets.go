package catalog

import (
	"errors"
	"slices"
	"strings"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/validation"
)

// PullSecrets names the image pull secrets of the controller's runs, in each run's own namespace. It is a flag.Value.
type PullSecrets []string

func (p *PullSecrets) String() string { return strings.Join(*p, ",") }

// Set adds one name.
func (p *PullSecrets) Set(name string) error {
	if len(validation.IsDNS1123Subdomain(name)) > 0 {
		return errors.New("write the name of one Secret, without a namespace; repeat the flag for several")
	}
	if !slices.Contains(*p, name) {
		*p = append(*p, name)
	}
	return nil
}

// AddTo adds them to a run that has a pod template. Without names, those of Tekton's default pod template apply.
func (p *PullSecrets) AddTo(run *pipelinev1.PipelineRun) {
	for _, name := range *p {
		pod := run.Spec.TaskRunTemplate.PodTemplate
		pod.ImagePullSecrets = append(pod.ImagePullSecrets, corev1.LocalObjectReference{Name: name})
	}
}

// AddPullSecrets adds those of the controller's settings to a run.
func (c *Catalog) AddPullSecrets(run *pipelinev1.PipelineRun) {
	settings, _ := c.settings.Load()
	secrets := PullSecrets(settings.StepPullSecrets)
	secrets.AddTo(run)
}
