package main

import (
	"fmt"
	"io"
	"strings"

	tekton "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
)

type task = tekton.Task

func writeTasks(w io.Writer) error {
	fmt.Fprint(w, "# Task reference\n")
	listed := map[string]bool{}
	for _, group := range []struct{ title, pattern string }{
		{"Tasks for CI pipelines", "tasks/lessee/*.yaml"},
		{"Tasks for provisioning Pipelines", "tasks/*.yaml"},
	} {
		tasks, err := readManifests[task](group.pattern)
		if err != nil {
			return err
		}
		fmt.Fprintf(w, "\n## %s\n", group.title)
		for _, t := range tasks {
			if !listed[t.Name] {
				writeTask(w, t)
			}
			listed[t.Name] = true
		}
	}
	return nil
}

func writeTask(w io.Writer, t task) {
	fmt.Fprintf(w, "\n### %s\n\n%s\n", t.Name, prose(t.Spec.Description))
	var params, results, workspaces [][]string
	for _, p := range t.Spec.Params {
		value := "required"
		if p.Default != nil {
			value = code(p.Default.StringVal + strings.Join(p.Default.ArrayVal, ", "))
		}
		params = append(params, []string{code(p.Name), value, prose(p.Description)})
	}
	for _, r := range t.Spec.Results {
		results = append(results, []string{code(r.Name), prose(r.Description)})
	}
	for _, s := range t.Spec.Workspaces {
		workspaces = append(workspaces, []string{code(s.Name), fmt.Sprint(s.Optional), prose(s.Description)})
	}
	writeTable(w, params, "Param", "Default", "Description")
	writeTable(w, results, "Result", "Description")
	writeTable(w, workspaces, "Workspace", "Optional", "Description")
}
