package deps

import (
	"cmp"
	"io/fs"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	"sigs.k8s.io/yaml"
)

// holdAndWait has, for each pool, the pools that a run may wait for while it holds a cluster of that one.
type holdAndWait map[string][]string

// add reads a Pipeline with the params of its run. A lease is taken to be held until the run ends.
func (g holdAndWait) add(t *testing.T, spec *pipelinev1.PipelineSpec, params pipelinev1.Params) {
	type acquire struct{ task, pool string }
	var acquires []acquire
	for _, task := range spec.Tasks {
		if ref := task.TaskRef; ref != nil && (ref.Name == "acquire-cluster" || ref.Kind == "ClusterLease") {
			for _, pool := range poolsOf(task, params) {
				acquires = append(acquires, acquire{task.Name, pool})
			}
		}
	}
	deps := pipelinev1.PipelineTaskList(spec.Tasks).Deps()
	for n, held := range acquires {
		if len(acquires) > 1 && (held.pool == "" || strings.Contains(held.pool, "$(")) {
			t.Errorf("task %s is one of several acquires, and names no pool: its order cannot be judged", held.task)
		}
		for m, wanted := range acquires {
			if n != m && !reaches(deps, held.task, wanted.task) {
				g[held.pool] = append(g[held.pool], wanted.pool)
			}
		}
	}
}

// poolsOf has the pool of each run of a task.
func poolsOf(task pipelinev1.PipelineTask, given pipelinev1.Params) (pools []string) {
	texts, arrays := map[string]string{}, map[string][]string{}
	for _, p := range given {
		texts["params."+p.Name], arrays["params."+p.Name] = p.Value.StringVal, p.Value.ArrayVal
	}
	runs := pipelinev1.Combinations{nil}
	if task.IsMatrixed() {
		matrix := task.Matrix.DeepCopy()
		for n, p := range matrix.Params {
			if whole := regexp.MustCompile(`^\$\((.*)\[\*\]\)$`).FindStringSubmatch(p.Value.StringVal); whole != nil {
				matrix.Params[n].Value = pipelinev1.ParamValue{Type: pipelinev1.ParamTypeArray, ArrayVal: arrays[whole[1]]}
			}
		}
		runs = nil
		for _, params := range matrix.FanOut() {
			runs = append(runs, pipelinev1.Combination{"pool": poolParam(params, texts)})
		}
	}
	for _, run := range runs {
		pools = append(pools, cmp.Or(run["pool"], poolParam(task.Params, texts)))
	}
	return pools
}

func poolParam(params pipelinev1.Params, texts map[string]string) string {
	for _, p := range params {
		if p.Name == "pool" {
			return cmp.Or(texts[strings.Trim(p.Value.StringVal, "$()")], p.Value.StringVal)
		}
	}
	return ""
}

// reaches reports whether one or more edges lead from one node to another.
func reaches(edges map[string][]string, from, to string) bool {
	found := slices.Clone(edges[from])
	for n := 0; n < len(found); n++ {
		for _, next := range edges[found[n]] {
			if !slices.Contains(found, next) {
				found = append(found, next)
			}
		}
	}
	return slices.Contains(found, to)
}

// deadlocked are the pools on a cycle. Enough concurrent runs block each other there, whatever the pools' sizes.
func (g holdAndWait) deadlocked() (pools []string) {
	for pool := range g {
		if reaches(g, pool, pool) {
			pools = append(pools, pool)
		}
	}
	return pools
}

// addFile adds each Pipeline of a file, with the params of the runs beside it.
func (g holdAndWait) addFile(t *testing.T, text string) {
	pipelines, unused := map[string]*pipelinev1.PipelineSpec{}, map[string]*pipelinev1.PipelineSpec{}
	for document := range strings.SplitSeq(text, "\n---\n") {
		var pipeline pipelinev1.Pipeline
		var run pipelinev1.PipelineRun
		var err error
		switch {
		case strings.Contains(document, "\nkind: Pipeline\n"):
			err = yaml.Unmarshal([]byte(document), &pipeline)
			pipelines[pipeline.Name], unused[pipeline.Name] = &pipeline.Spec, &pipeline.Spec
		case strings.Contains(document, "\nkind: PipelineRun\n"):
			err = yaml.Unmarshal([]byte(document), &run)
			if ref := run.Spec.PipelineRef; ref != nil {
				run.Spec.PipelineSpec = pipelines[ref.Name]
				delete(unused, ref.Name)
			}
			if run.Spec.PipelineSpec != nil {
				g.add(t, run.Spec.PipelineSpec, run.Spec.Params)
			}
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	for _, spec := range unused {
		g.add(t, spec, nil)
	}
}

// The examples share one graph, because their runs may share pools.
// A budget joins all pools of its namespace, so that no order of acquires is safe there.
func TestExamplesCannotDeadlock(t *testing.T) {
	g, examples := holdAndWait{}, os.DirFS("../../examples")
	budget := regexp.MustCompile(`\nkind: ResourceQuota\nmetadata:\n(?:  .*\n)*?  namespace: (\S+)`)
	poolNamespace := regexp.MustCompile(`- name: pool-namespace\n +value: ([^$\s]+)`)
	budgets, several := map[string]string{}, map[string]string{} // files by namespace
	err := fs.WalkDir(examples, ".", func(file string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(file, ".yaml") {
			return err
		}
		text, err := fs.ReadFile(examples, file)
		if run, missing := fs.ReadFile(examples, "runs/"+file); missing == nil {
			text = slices.Concat(text, []byte("---\n"), run)
		}
		own := holdAndWait{}
		t.Run(file, func(t *testing.T) { own.addFile(t, string(text)) })
		for held, wanted := range own {
			g[held] = append(g[held], wanted...)
			for _, found := range poolNamespace.FindAllSubmatch(text, -1) {
				several[string(found[1])] = file
			}
		}
		for _, found := range budget.FindAllSubmatch(text, -1) {
			budgets[string(found[1])] = file
		}
		return err
	})
	if err != nil || len(g) < 2 || len(budgets) == 0 || len(several) == 0 {
		t.Fatalf("found %v in %v and the budgets %v, want the examples with several clusters and with a budget: %v", g, several, budgets, err)
	}
	if pools := g.deadlocked(); len(pools) > 0 {
		t.Errorf("concurrent runs can deadlock on %v: acquire with runAfter, one cluster of each pool, in one order", pools)
	}
	for namespace, file := range several {
		if quota, found := budgets[namespace]; found {
			t.Errorf("the first clusters of concurrent runs of %s can fill the budget of %s: use another namespace than %s", file, quota, namespace)
		}
	}
}

func TestDeadlocksAreFound(t *testing.T) {
	task := func(name, pool, after string) string {
		return "{name: " + name + ", taskRef: {name: acquire-cluster}, runAfter: [" + after + "], params: [{name: pool, value: " + pool + "}]},"
	}
	run := func(tasks string) string {
		return "\nkind: PipelineRun\nspec: {params: [{name: pools, value: [a, b]}], pipelineSpec: {tasks: [" + tasks + "]}}\n---\n"
	}
	ordered := run(task("x", "a", "") + task("z", "b", "x"))
	for name, tt := range map[string]struct {
		text string
		want int
	}{
		"in order":       {ordered + ordered, 0},
		"in parallel":    {run(task("x", "a", "") + task("z", "b", "")), 2},
		"in two orders":  {ordered + run(task("x", "b", "")+task("z", "a", "x")), 2},
		"one pool twice": {run(task("x", "a", "") + task("z", "a", "x")), 1},
		"a matrix":       {run(`{name: x, taskRef: {kind: ClusterLease}, matrix: {params: [{name: pool, value: "$(params.pools[*])"}]}}`), 2},
	} {
		g := holdAndWait{}
		if g.addFile(t, tt.text); len(g.deadlocked()) != tt.want {
			t.Errorf("%s: found %v in %v, want %d pools", name, g.deadlocked(), g, tt.want)
		}
	}
}
