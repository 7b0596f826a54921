package runs

import (
	"path/filepath"
	"testing"
	"time"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func TestShippedTasksMayUseTheWholeProvisioningTimeout(t *testing.T) {
	valueOf := func(params pipelinev1.Params, name string) string {
		for _, p := range params {
			if p.Name == name {
				return p.Value.StringVal
			}
		}
		return ""
	}
	for _, name := range []string{"provision-crc", "provision-hcp", "provision-host"} {
		in := Input{Instance: &v1alpha1.ClusterInstance{}, Pipeline: &pipelinev1.Pipeline{}, Timeout: 3 * time.Hour, Now: time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)}
		read(t, filepath.Join("..", "..", "pipelines", name+".yaml"), in.Pipeline)
		if got := valueOf(params(in), paramStepDeadline); got != "2030-01-01T02:54:00Z" {
			t.Errorf("%s: the steps' deadline is %q", name, got)
		}
		for _, task := range in.Pipeline.Spec.Tasks {
			bound(&task, newLimits(in).tasks)
			if own := valueOf(task.Params, "timeout"); task.Timeout.Duration != 175*time.Minute || own != "$(params.step-deadline)" {
				t.Errorf("%s: task %s ends after %s, its step after %s", name, task.Name, task.Timeout.Duration, own)
			}
		}
	}
}
