package main

import (
	"fmt"
	"io"
	"maps"
	"slices"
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
		tasks = slices.DeleteFunc(tasks, func(t task) bool { return listed[t.Name] })
		fmt.Fprintf(w, "\n## %s\n", group.title)
		params, results := commonRows(tasks, paramRows), commonRows(tasks, resultRows)
		if len(params)+len(results) > 0 {
			fmt.Fprint(w, "\nSeveral Tasks share these params and results. Each names the ones that it has.\n")
		}
		writeTable(w, params, "Param", "Default", "Description")
		writeTable(w, results, "Result", "Description")
		for _, t := range tasks {
			writeTask(w, t, params, results)
			listed[t.Name] = true
		}
	}
	return nil
}

// commonRows returns the rows that at least four Tasks share. Of several with one name, it takes the most frequent.
func commonRows(tasks []task, rowsOf func(task) [][]string) [][]string {
	counts, best := map[string]int{}, map[string][]string{}
	for _, t := range tasks {
		for _, row := range rowsOf(t) {
			key := strings.Join(row, "|")
			counts[key]++
			if counts[key] >= 4 && counts[key] > counts[strings.Join(best[row[0]], "|")] {
				best[row[0]] = row
			}
		}
	}
	return slices.SortedFunc(maps.Values(best), slices.Compare)
}

// splitRows returns the rows that are not common, and the names of the others.
func splitRows(rows, common [][]string) (own [][]string, names []string) {
	for _, row := range rows {
		if slices.ContainsFunc(common, func(c []string) bool { return slices.Equal(c, row) }) {
			names = append(names, row[0])
		} else {
			own = append(own, row)
		}
	}
	return own, names
}

func paramRows(t task) (rows [][]string) {
	for _, p := range t.Spec.Params {
		value := "required"
		if p.Default != nil {
			value = code(p.Default.StringVal + strings.Join(p.Default.ArrayVal, ", "))
		}
		rows = append(rows, []string{code(p.Name), value, prose(p.Description)})
	}
	return rows
}

func resultRows(t task) (rows [][]string) {
	for _, r := range t.Spec.Results {
		rows = append(rows, []string{code(r.Name), prose(r.Description)})
	}
	return rows
}

func writeTask(w io.Writer, t task, commonParams, commonResults [][]string) {
	fmt.Fprintf(w, "\n### %s\n\n%s\n", t.Name, prose(t.Spec.Description))
	params, paramNames := splitRows(paramRows(t), commonParams)
	results, resultNames := splitRows(resultRows(t), commonResults)
	var common []string
	if len(paramNames) > 0 {
		common = append(common, "Common params: "+strings.Join(paramNames, ", ")+".")
	}
	if len(resultNames) > 0 {
		common = append(common, "Common results: "+strings.Join(resultNames, ", ")+".")
	}
	if len(common) > 0 {
		fmt.Fprintf(w, "\n%s\n", strings.Join(common, " "))
	}
	var workspaces [][]string
	for _, s := range t.Spec.Workspaces {
		workspaces = append(workspaces, []string{code(s.Name), fmt.Sprint(s.Optional), prose(s.Description)})
	}
	writeTable(w, params, "Param", "Default", "Description")
	writeTable(w, results, "Result", "Description")
	writeTable(w, workspaces, "Workspace", "Optional", "Description")
}
