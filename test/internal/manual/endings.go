package manual

import (
	"time"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// EndsWithin is how long a documented run may take to end after something has gone wrong.
const EndsWithin = 2 * time.Minute

// Mishap changes a documented Pipeline whose first two tasks acquire a cluster and test on it.
type Mishap struct {
	Name string
	// Apply changes the Pipeline.
	Apply func(*pipelinev1.PipelineSpec)
	// Status is set on the run once its test has started, unless it is empty.
	Status pipelinev1.PipelineRunSpecStatus
}

// Mishaps are the ways in which every documented run must end without keeping a cluster.
func Mishaps() []Mishap {
	tests := func(command ...string) func(*pipelinev1.PipelineSpec) {
		return func(p *pipelinev1.PipelineSpec) { p.Tasks[1].TaskSpec.Steps[0].Command = command }
	}
	hangs := tests("sleep", "3600")
	return []Mishap{
		{Name: "a failed acquire", Apply: func(p *pipelinev1.PipelineSpec) {
			for n, param := range p.Tasks[0].Params {
				if param.Name == "pool" {
					p.Tasks[0].Params[n].Value.StringVal = "misspelt"
				}
			}
		}},
		{Name: "a crashed test", Apply: tests("false")},
		{Name: "a cancel with finally", Apply: hangs, Status: pipelinev1.PipelineRunSpecStatusCancelledRunFinally},
		{Name: "a cancel", Apply: hangs, Status: pipelinev1.PipelineRunSpecStatusCancelled},
		{Name: "a timeout", Apply: func(p *pipelinev1.PipelineSpec) {
			hangs(p)
			p.Tasks[1].Timeout = &metav1.Duration{Duration: 10 * time.Second}
		}},
	}
}
