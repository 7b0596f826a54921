package inlining

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	corev1 "k8s.io/api/core/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// There are few names, so that they are often shared. One is the beginning of another.
var (
	paramNames     = []string{"namespace", "arg", "args"}
	workspaceNames = []string{"auth", "auth-dir"}
	// trickyNames look like a renamed param, or like a key of an object. Each example has one of them.
	trickyNames = []string{"arg-of-task-0", "args-of-last", "namespace.suffix", "arg.suffix"}
)

// example is a provisioning Pipeline with its Tasks and its pool's template.
type example struct {
	Pipeline *pipelinev1.Pipeline
	Tasks    map[string]*pipelinev1.Task
	Template v1alpha1.ClusterTemplate
}

// generator builds one example. The steps of its Tasks use only the params and workspaces that the Task declares.
type generator struct {
	example
	random *rand.Rand
	values int
	// names are those that a param can have.
	names []string
}

func generate(seed uint64) example {
	g := &generator{random: rand.New(rand.NewPCG(seed, 0))}
	g.Pipeline, g.Tasks = &pipelinev1.Pipeline{Name: "provision"}, map[string]*pipelinev1.Task{}
	g.names = append(slices.Clone(paramNames), g.pick(trickyNames...))
	g.declareInputs()
	spec := &g.Pipeline.Spec
	for n := range 1 + g.random.IntN(2) {
		spec.Tasks = append(spec.Tasks, g.call(fmt.Sprint("task-", n), false))
	}
	if g.oneIn(2) {
		spec.Finally = append(spec.Finally, g.call("last", true))
	}
	for _, name := range []string{"api-endpoint", "ocp-version"} {
		result := pipelinev1.PipelineResult{Name: name, Value: text("$(tasks.task-0.results.out)")}
		spec.Results = append(spec.Results, result)
	}
	return g.example
}

func (g *generator) oneIn(n int) bool { return g.random.IntN(n) == 0 }

func (g *generator) pick(list ...string) string { return list[g.random.IntN(len(list))] }

// some returns about half of a list, in a random order.
func (g *generator) some(list ...string) (chosen []string) {
	for _, n := range g.random.Perm(len(list)) {
		if g.oneIn(2) {
			chosen = append(chosen, list[n])
		}
	}
	return chosen
}

// literal returns a new value each time, so that a value from the wrong source shows.
func (g *generator) literal() string {
	g.values++
	return fmt.Sprint("value-", g.values)
}

func text(value string) pipelinev1.ParamValue { return *pipelinev1.NewStructuredValues(value) }

// value returns a value of a param's type, whose strings come from next.
func value(p pipelinev1.ParamSpec, next func() string) pipelinev1.ParamValue {
	switch p.Type {
	case pipelinev1.ParamTypeArray:
		return *pipelinev1.NewStructuredValues(next(), next())
	case pipelinev1.ParamTypeObject:
		fields := map[string]string{}
		for key := range p.Properties {
			fields[key] = next()
		}
		return *pipelinev1.NewObject(fields)
	}
	return text(next())
}

func (g *generator) declareInputs() {
	spec := &g.Pipeline.Spec
	spec.Params = pipelinev1.ParamSpecs{{Name: "instance"}, {Name: "namespace"}}
	for _, name := range g.some(g.names[1:]...) {
		fallback := text(g.pick(g.literal(), "", "of-$(params.instance)"))
		spec.Params = append(spec.Params, pipelinev1.ParamSpec{Name: name, Default: &fallback})
	}
	for _, name := range g.some(workspaceNames...) {
		optional := g.oneIn(2)
		declared := pipelinev1.PipelineWorkspaceDeclaration{Name: name, Optional: optional}
		spec.Workspaces = append(spec.Workspaces, declared)
		if !optional || g.oneIn(2) {
			entry := v1alpha1.Workspace{Name: name, Secret: &v1alpha1.WorkspaceSecret{}}
			entry.Secret.SecretName = v1alpha1.ObjectName(g.literal())
			g.Template.Workspaces = append(g.Template.Workspaces, entry)
		}
	}
}

// call returns a task that refers to a new Task, or sometimes to that of the first task.
func (g *generator) call(name string, final bool) pipelinev1.PipelineTask {
	ref := g.pick("for-"+name, "for-"+name, "for-task-0")
	if g.Tasks[ref] == nil {
		g.Tasks[ref] = g.task(ref)
	}
	task := pipelinev1.PipelineTask{Name: name, TaskRef: &pipelinev1.TaskRef{Name: ref}}
	spec := g.Tasks[ref].Spec
	for _, p := range spec.Params {
		if p.Default == nil || g.oneIn(2) {
			g.pass(&task, p, final)
		}
	}
	// Tekton ignores a param that the Task does not declare.
	if extra := g.pick(g.names...); g.oneIn(4) && !slices.Contains(spec.Params.GetNames(), extra) {
		g.pass(&task, g.param(extra), final)
	}
	outer := g.Pipeline.Spec.Workspaces
	for _, w := range spec.Workspaces {
		if len(outer) > 0 && (!w.Optional || g.oneIn(2)) {
			source := outer[g.random.IntN(len(outer))].Name
			if source == w.Name && g.oneIn(2) {
				source = ""
			}
			binding := pipelinev1.WorkspacePipelineTaskBinding{Name: w.Name, Workspace: source}
			task.Workspaces = append(task.Workspaces, binding)
		}
	}
	return task
}

// pass gives a param a value, in the task's params or in its matrix.
func (g *generator) pass(task *pipelinev1.PipelineTask, p pipelinev1.ParamSpec, final bool) {
	outer := g.Pipeline.Spec.Params.GetNames()
	next := func() string {
		choices := []string{g.literal(), "$(params." + g.pick(outer...) + ")", "$(context.pipelineTask.retries)"}
		if slices.Contains(outer, p.Name) {
			choices = append(choices, "$(params."+p.Name+")", "$(params."+p.Name+")")
		}
		if final {
			choices = append(choices, "$(tasks.status)")
		}
		return g.pick(choices...)
	}
	if p.Type != pipelinev1.ParamTypeString || !g.oneIn(3) {
		task.Params = append(task.Params, pipelinev1.Param{Name: p.Name, Value: value(p, next)})
		return
	}
	if task.Matrix == nil {
		task.Matrix = &pipelinev1.Matrix{}
	}
	if m := task.Matrix; g.oneIn(2) {
		values := *pipelinev1.NewStructuredValues(g.literal(), "$(params."+g.pick(outer...)+")")
		m.Params = append(m.Params, pipelinev1.Param{Name: p.Name, Value: values})
	} else {
		included := pipelinev1.Params{{Name: p.Name, Value: text(g.literal())}}
		m.Include = append(m.Include, pipelinev1.IncludeParams{Name: g.literal(), Params: included})
	}
}

func (g *generator) param(name string) pipelinev1.ParamSpec {
	p := pipelinev1.ParamSpec{Name: name, Type: pipelinev1.ParamType(g.pick("string", "string", "array", "object"))}
	if p.Type == pipelinev1.ParamTypeObject && strings.Contains(name, ".") {
		p.Type = pipelinev1.ParamTypeString // Tekton allows no dot in the name of an object.
	}
	if p.Type == pipelinev1.ParamTypeObject {
		p.Properties = map[string]pipelinev1.PropertySpec{g.pick("url", "path"): {Type: pipelinev1.ParamTypeString}}
	}
	return p
}

func (g *generator) task(name string) *pipelinev1.Task {
	spec := pipelinev1.TaskSpec{
		Results:      []pipelinev1.TaskResult{{Name: "out"}},
		StepTemplate: &pipelinev1.StepTemplate{},
		Steps:        []pipelinev1.Step{{Name: "step", Image: "image", Args: g.some("$(context.task.name)")}},
		Sidecars:     []pipelinev1.Sidecar{{Name: "sidecar", Image: "image"}},
	}
	for _, name := range g.some(g.names...) {
		spec.Params = append(spec.Params, g.param(name))
	}
	variables := []string{"$(workspaces." + g.pick(workspaceNames...) + ".bound)"}
	strings, _, _ := spec.Params.SortByType()
	for _, p := range strings {
		variables = append(variables, "$(params."+p.Name+")")
	}
	for i, p := range spec.Params {
		if g.oneIn(2) {
			spec.Params[i].Default = new(value(p, func() string { return g.pick(g.literal(), g.pick(variables...)) }))
		}
		g.useParam(&spec, p)
	}
	for _, name := range g.some(workspaceNames...) {
		spec.Workspaces = append(spec.Workspaces, pipelinev1.WorkspaceDeclaration{Name: name, Optional: !g.oneIn(6)})
		for _, field := range g.some("path", "bound", "volume") {
			g.use(&spec, "$(workspaces."+name+"."+field+")")
		}
	}
	return &pipelinev1.Task{Name: name, Spec: spec}
}

// useParam refers to a param in the notations that Tekton has for its type.
func (g *generator) useParam(spec *pipelinev1.TaskSpec, p pipelinev1.ParamSpec) {
	for _, notation := range g.some("params.%s", "params['%s']", "params[%q]", "inputs.params.%s") {
		variable := fmt.Sprintf(notation, p.Name)
		switch p.Type {
		case pipelinev1.ParamTypeString:
			g.use(spec, "--flag=$("+variable+")")
		case pipelinev1.ParamTypeArray:
			spec.Steps[0].Args = append(spec.Steps[0].Args, "$("+variable+g.pick("", "[*]", "[1]")+")")
		case pipelinev1.ParamTypeObject:
			for key := range p.Properties {
				g.use(spec, "$(params."+p.Name+"."+key+")")
			}
		}
	}
	// Without $(, this is code of the step's own language.
	spec.Steps[0].Script += fmt.Sprintf("print(params.%s, params['%[1]s'])\n", p.Name)
}

// use puts a string into one of the fields in which Tekton replaces variables.
func (g *generator) use(spec *pipelinev1.TaskSpec, variable string) {
	step := &spec.Steps[0]
	switch g.random.IntN(6) {
	case 0:
		step.Script += variable + "\n"
	case 1:
		step.Args = append(step.Args, variable)
	case 2:
		step.When = append(step.When, pipelinev1.WhenExpression{Input: variable, Operator: "in", Values: []string{"a"}})
	case 3:
		spec.StepTemplate.Env = append(spec.StepTemplate.Env, corev1.EnvVar{Name: g.literal(), Value: variable})
	case 4:
		spec.Sidecars[0].Args = append(spec.Sidecars[0].Args, variable)
	case 5:
		secret := &corev1.SecretVolumeSource{SecretName: variable}
		spec.Volumes = append(spec.Volumes, corev1.Volume{Name: g.literal(), Secret: secret})
	}
}
