package runs

import (
	"testing"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	"sigs.k8s.io/yaml"
)

func TestHasOneStep(t *testing.T) {
	tasks := map[string]*pipelinev1.Task{
		"one": {Spec: pipelinev1.TaskSpec{Steps: make([]pipelinev1.Step, 1)}},
		"two": {Spec: pipelinev1.TaskSpec{Steps: make([]pipelinev1.Step, 2)}},
	}
	for spec, want := range map[string]bool{
		"tasks: [{taskRef: {name: one}}]":                                      true,
		"tasks: [{taskSpec: {steps: [{}]}}]":                                   true,
		"tasks: [{taskRef: {name: two}}]":                                      false,
		"tasks: [{taskRef: {name: absent}}]":                                   false,
		"tasks: [{taskSpec: {steps: [{}, {}]}}]":                               false,
		"tasks: [{taskRef: {name: one}}, {taskRef: {name: one}}]":              false,
		"{tasks: [{taskRef: {name: one}}], finally: [{taskRef: {name: one}}]}": false,
	} {
		var pipeline pipelinev1.Pipeline
		if err := yaml.Unmarshal([]byte(spec), &pipeline.Spec); err != nil {
			t.Fatal(err)
		}
		if got := HasOneStep(&pipeline, tasks); got != want {
			t.Errorf("%s: got %t", spec, got)
		}
	}
}
