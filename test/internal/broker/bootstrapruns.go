package broker

import (
	"context"
	"encoding/json"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	corev1 "k8s.io/api/core/v1"

	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/pkg/runs"
)

// bootstrapMachine simulates a bootstrap-machine run. It registers no Node.
func (p *Provisioner) bootstrapMachine(ctx context.Context, run *pipelinev1.PipelineRun, act Act) error {
	var job hostjob.Machine
	if err := json.Unmarshal(runs.HostJob(run), &job); err != nil {
		return err
	}
	if err := p.writeState(ctx, run, job.Host, hostjob.BaselineKey, string(job.Host.Claim.ConsumerUID)); err != nil {
		return err
	}
	lab := p.lab.Load()
	lab.mu.Lock()
	lab.install(job.Host)
	lab.mu.Unlock()
	switch {
	case act.Hang:
		return p.set(ctx, run, corev1.ConditionUnknown, pipelinev1.PipelineRunReasonRunning.String(), "running", nil)
	case act.Fail:
		return p.fail(ctx, run, act)
	}
	return p.set(ctx, run, corev1.ConditionTrue, pipelinev1.PipelineRunReasonSuccessful.String(), "done", nil)
}
