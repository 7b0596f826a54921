package broker

import (
	"context"
	"encoding/json"
	"errors"
	"time"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"

	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/runs"
)

// The times that a simulated provision-host reports.
const (
	TimeToTemporary = 20 * time.Second
	TimeToPermanent = 100 * time.Second
)

// hostJob reads what provision-host reads before it connects to a host.
func (p *Provisioner) hostJob(ctx context.Context, run *pipelinev1.PipelineRun) (job hostjob.Provision, progress hostjob.Progress, err error) {
	core := p.server.Kube.CoreV1()
	identity, err := core.Secrets(run.Namespace).Get(ctx, param(run, runs.ParamIdentitySecret), metav1.GetOptions{})
	if err != nil {
		return job, progress, err
	}
	if err := json.Unmarshal(identity.Data[hostjob.ProvisionKey], &job); err != nil {
		return job, progress, err
	}
	state, err := core.ConfigMaps(run.Namespace).Get(ctx, job.Progress, metav1.GetOptions{})
	if err == nil && state.Data[hostjob.ProgressKey] != "" {
		err = json.Unmarshal([]byte(state.Data[hostjob.ProgressKey]), &progress)
	}
	return job, progress, err
}

// reportStages reports the stages of Act.Stages, or else those of a whole run.
func (p *Provisioner) reportStages(ctx context.Context, run *pipelinev1.PipelineRun, act Act) error {
	if p.labOf(run) == nil {
		return nil
	}
	if act.Stages == nil {
		return errors.Join(p.reportStage(ctx, run, v1alpha1.HostStageDrainingBootstrapHost), p.reportStage(ctx, run, v1alpha1.HostStageWaitingForNodes))
	}
	for stage := range act.Stages {
		if err := p.reportStage(ctx, run, stage); err != nil {
			return err
		}
	}
	return nil
}

func (p *Provisioner) reportStage(ctx context.Context, run *pipelinev1.PipelineRun, stage v1alpha1.HostStage) error {
	job, progress, err := p.hostJob(ctx, run)
	drains := stage == v1alpha1.HostStageDrainingBootstrapHost
	if err != nil || progress.Reached(stage) || (drains && !job.Template.Pivots()) {
		return err
	}
	progress.Stage, progress.StartTime, progress.Serving = stage, &run.CreationTimestamp, nil
	if progress.Reached(v1alpha1.HostStageJoiningNodes) && job.Template.Pivots() {
		progress.TemporaryControlPlaneTime = &metav1.Time{Time: progress.StartTime.Add(TimeToTemporary)}
	}
	for _, node := range job.Nodes {
		if node.Role == v1alpha1.HostRoleControlPlane && progress.Reached(v1alpha1.HostStageWaitingForControlPlane) {
			progress.Serving = append(progress.Serving, node.Name)
			progress.PermanentControlPlaneTime = &metav1.Time{Time: progress.StartTime.Add(TimeToPermanent)}
		}
	}
	text, err := json.Marshal(progress)
	target := hostjob.Target{Server: job.Nodes[len(job.Nodes)-1].Server, State: job.Progress}
	if err := errors.Join(err, p.writeState(ctx, run, target, hostjob.ProgressKey, string(text))); err != nil || !drains {
		return err
	}
	return wait.PollUntilContextCancel(ctx, 100*time.Millisecond, true, func(ctx context.Context) (bool, error) {
		state, err := p.server.Kube.CoreV1().ConfigMaps(run.Namespace).Get(ctx, job.Progress, metav1.GetOptions{})
		return err == nil && state.Data[hostjob.DrainedKey] != "", err
	})
}
