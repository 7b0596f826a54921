package main

import (
	"os"
	"slices"

	"opdev.io/guestcluster/test/internal/timeline"
)

// A phase on several hosts ends with the last of them.
var (
	provisionPhases = []timeline.Phase{
		{Name: "controller: allocate, create the run", Until: `^PipelineRun .*-provision-\d+: created`},
		{Name: "Tekton: create the pod", Until: `^Pod .*-provision-.*: created`},
		{Name: "kubelet: start the pod", Until: `stage Installing`},
		{Name: "step: inspect, claim, install the first", Until: `stage StartingControlPlane`},
		{Name: "step: start the control plane", Until: `stage JoiningNodes`},
		{Name: "step: join", Until: `: joined`},
		{Name: "step: Nodes are Ready", Until: `all nodes are Ready`},
		{Name: "step: kubelets and DNS answer", Until: `the cluster is ready`},
		{Name: "kubelet, Tekton: end the run", Until: `^PipelineRun .*-provision-\d+: ended`},
		{Name: "controller: probe, report"},
	}
	resetPhases = []timeline.Phase{
		{Name: "controller: release, create the runs", Until: `^PipelineRun .*-reset-.*: created`},
		{Name: "Tekton: create the pods", Until: `^Pod .*-reset-.*: created`},
		{Name: "kubelet: start the pods", Until: `^step-reset-host: .*: inspecting`},
		{Name: "step: inspect", Until: `: removing Kubernetes`},
		{Name: "step: stop Kubernetes", Until: `: cleaning`},
		{Name: "step: clean", Until: `: verifying$`},
		{Name: "step: verify", Until: `^step-reset-host: .*: passed`},
		{Name: "from the report to Available"},
	}
	turnoverPhases = slices.Concat([]timeline.Phase{{Name: "reset", Until: `^Host .*: Available`}}, provisionPhases)
)

func (b *bench) printProfiles(cycles []cycle) {
	var provision, reset, turnover []timeline.Span
	for _, c := range cycles {
		provision, reset, turnover = append(provision, c.provision), append(reset, c.reset), append(turnover, c.turnover)
	}
	b.timeline.PrintProfile(os.Stdout, "provision", provisionPhases, provision)
	b.timeline.PrintProfile(os.Stdout, "reset", resetPhases, reset)
	b.timeline.PrintProfile(os.Stdout, "turnover", turnoverPhases, turnover)
}
