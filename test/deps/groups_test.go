package deps

import (
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"
	"testing"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	"sigs.k8s.io/yaml"
)

// Users copy the examples, and concurrent runs that declare no group can block each other.
func TestExamplesWithSeveralClustersDeclareAGroup(t *testing.T) {
	examples, groups := os.DirFS("../../examples"), 0
	err := fs.WalkDir(examples, ".", func(file string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(file, ".yaml") {
			return err
		}
		text, err := fs.ReadFile(examples, file)
		for document := range strings.SplitSeq(string(text), "\n---\n") {
			acquires := acquireTasks(t, document)
			if len(acquires) > 1 || slices.ContainsFunc(acquires, func(task pipelinev1.PipelineTask) bool { return task.IsMatrixed() }) {
				groups++
				checkGroup(t, file, acquires)
			}
		}
		return err
	})
	if err != nil || groups == 0 {
		t.Fatalf("found %d examples with several clusters: %v", groups, err)
	}
}

// acquireTasks reads a Pipeline, or a PipelineRun that has its own.
func acquireTasks(t *testing.T, document string) []pipelinev1.PipelineTask {
	if !strings.Contains(document, "kind: Pipeline") {
		return nil
	}
	var object struct {
		Spec struct {
			Tasks        []pipelinev1.PipelineTask
			PipelineSpec pipelinev1.PipelineSpec
		}
	}
	err := yaml.Unmarshal([]byte(document), &object)
	if err != nil {
		t.Fatal(err)
	}
	return slices.DeleteFunc(append(object.Spec.Tasks, object.Spec.PipelineSpec.Tasks...), func(task pipelinev1.PipelineTask) bool {
		ref := task.TaskRef
		return ref == nil || (ref.Name != "acquire-cluster" && ref.Kind != "ClusterLease")
	})
}

func checkGroup(t *testing.T, file string, acquires []pipelinev1.PipelineTask) {
	size := 0
	for _, task := range acquires {
		size += max(task.Matrix.CountCombinations(), 1)
	}
	declares := func(p pipelinev1.Param) bool { return p.Name == "group-size" && p.Value.StringVal == fmt.Sprint(size) }
	for _, task := range acquires {
		if !slices.ContainsFunc(task.Params, declares) || !slices.Equal(task.Deps(), acquires[0].Deps()) {
			t.Errorf("%s: task %s must have a group-size of %d, and start with the other acquires", file, task.Name, size)
		}
	}
}
