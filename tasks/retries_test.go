package tasks

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	"sigs.k8s.io/yaml"
)

// A drain evicts the pod of a Task. A custom task has none, and its retries repeat the whole wait.
func TestExamplesRetryOnlyTheLeaseTasksThatHaveAPod(t *testing.T) {
	found := 0
	err := filepath.WalkDir("../examples", func(path string, _ fs.DirEntry, err error) error {
		if err != nil || filepath.Ext(path) != ".yaml" {
			return err
		}
		content, err := os.ReadFile(path)
		for _, task := range pipelineTasks(t, string(content)) {
			if task.TaskRef == nil {
				continue
			}
			hasPod := task.TaskRef.Name == "acquire-cluster" || task.TaskRef.Name == "release-cluster"
			if hasPod {
				found++
			}
			if (hasPod || task.TaskRef.IsCustomTask()) && hasPod != (task.Retries > 0) {
				t.Errorf("%s: task %s has %d retries", path, task.Name, task.Retries)
			}
		}
		return err
	})
	if err != nil || found == 0 {
		t.Errorf("found %d tasks: %v", found, err)
	}
}

// pipelineTasks returns the tasks of a file's Pipelines and PipelineRuns.
func pipelineTasks(t *testing.T, content string) (tasks []pipelinev1.PipelineTask) {
	type lists struct{ Tasks, Finally []pipelinev1.PipelineTask }
	for document := range strings.SplitSeq(content, "\n---\n") {
		var object struct {
			Spec struct {
				lists
				PipelineSpec lists
			}
		}
		if err := yaml.Unmarshal([]byte(document), &object); err != nil {
			t.Fatal(err)
		}
		spec := object.Spec
		tasks = slices.Concat(tasks, spec.Tasks, spec.Finally, spec.PipelineSpec.Tasks, spec.PipelineSpec.Finally)
	}
	return tasks
}
