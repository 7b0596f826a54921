package broker

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/runs"
)

// hostPipeline has the params and the workspace of a shipped Pipeline of the host topology.
func hostPipeline(name string, params ...string) string {
	text := fmt.Sprintf(`
apiVersion: tekton.dev/v1
kind: Pipeline
metadata: {name: %s, namespace: %s}
spec:
  workspaces: [{name: credentials, optional: true}]
  results:
  - {name: api-endpoint, value: $(tasks.boot.results.api-endpoint)}
  - {name: ocp-version, value: $(tasks.boot.results.ocp-version)}
  tasks:
  - name: boot
    taskSpec:
      results: [{name: api-endpoint, type: string}, {name: ocp-version, type: string}]
      steps: [{name: boot, image: example.org/boot, command: [boot]}]
  params:`, name, guestcluster.SystemNamespace)
	for _, param := range append(params, "namespace") {
		text += fmt.Sprintf("\n  - {name: %s, type: string}", param)
	}
	return text
}

// UseLab simulates check-hosts, provision-host and reset-host on a Lab's machines.
func (p *Provisioner) UseLab(l *Lab) { p.lab.Store(l) }

// labOf returns the Lab if a run works on hosts, or else nil. Only those runs mount credentials.
func (p *Provisioner) labOf(run *pipelinev1.PipelineRun) *Lab {
	if len(run.Spec.Workspaces) == 0 {
		return nil
	}
	return p.lab.Load()
}

// permitted fails where a real step would: without mounted credentials, or without access to the state ConfigMap.
func (p *Provisioner) permitted(ctx context.Context, run *pipelinev1.PipelineRun, target hostjob.Target) error {
	mounted := func(s corev1.VolumeProjection) bool { return s.Secret.Name == target.Credentials }
	if len(run.Spec.Workspaces) == 0 || !slices.ContainsFunc(run.Spec.Workspaces[0].Projected.Sources, mounted) {
		return fmt.Errorf("the run does not mount Secret %s", target.Credentials)
	}
	role, err := p.server.Kube.RbacV1().Roles(run.Namespace).Get(ctx, run.Spec.TaskRunTemplate.ServiceAccountName, metav1.GetOptions{})
	if err == nil && !slices.ContainsFunc(role.Rules, func(r rbacv1.PolicyRule) bool { return slices.Contains(r.ResourceNames, target.State) }) {
		return fmt.Errorf("the run may not write ConfigMap %s", target.State)
	}
	return err
}

// installHosts claims the machines of a provision-host run. It reads the run under
// the Lab's lock, so a deleted run has no later effect, like a pod that has ended.
func (p *Provisioner) installHosts(ctx context.Context, run *pipelinev1.PipelineRun) error {
	lab := p.labOf(run)
	if lab == nil {
		return nil
	}
	job, progress, err := p.hostJob(ctx, run)
	if err != nil {
		return err
	}
	if job.Template.Pivots() && progress.BootstrapReleased() {
		job.Nodes = job.Nodes[1:]
	}
	lab.mu.Lock()
	defer lab.mu.Unlock()
	if _, err := p.server.Tekton.TektonV1().PipelineRuns(run.Namespace).Get(ctx, run.Name, metav1.GetOptions{}); err != nil {
		return err
	}
	for _, node := range job.Nodes {
		if err := p.writeState(ctx, run, node.Target, hostjob.BaselineKey, run.Labels[guestcluster.InstanceUIDLabel]); err != nil {
			return err
		}
		lab.install(node.Target)
	}
	return nil
}

// runOnHosts simulates a check-hosts, reset-host or bootstrap-machine run.
func (p *Provisioner) runOnHosts(ctx context.Context, run *pipelinev1.PipelineRun) error {
	if owner := metav1.GetControllerOf(run); owner.Kind == "SSHMachine" {
		p.mu.Lock()
		act := p.script(owner.Name, run.Labels[guestcluster.AttemptLabel])
		p.mu.Unlock()
		return p.bootstrapMachine(ctx, run, act)
	}
	step := p.checkHosts
	if metav1.GetControllerOf(run).Kind == "Host" {
		step = p.resetHost
	}
	reason, err := step(ctx, run)
	if err != nil {
		return p.fail(ctx, run, Act{ExitCode: 1, Message: err.Error(), TimeOut: reason == pipelinev1.PipelineRunReasonTimedOut})
	}
	return p.set(ctx, run, corev1.ConditionTrue, pipelinev1.PipelineRunReasonSuccessful.String(), "done", nil)
}

func (p *Provisioner) checkHosts(ctx context.Context, run *pipelinev1.PipelineRun) (pipelinev1.PipelineRunReason, error) {
	var job hostjob.Check
	err := json.Unmarshal(runs.HostJob(run), &job)
	for _, target := range job.Hosts {
		var report hostjob.Report
		p.lab.Load().Change(target.Address, func(m *Machine) { report = m.check(job.ID, target) })
		err = errors.Join(err, p.report(ctx, run, target.Target, report))
	}
	return "", err
}

// ResetWithoutEnd simulates the step of an intercepted reset-host run, and leaves the run as it is.
func (p *Provisioner) ResetWithoutEnd(ctx context.Context, run *pipelinev1.PipelineRun) error {
	_, err := p.resetHost(ctx, run)
	return err
}

func (p *Provisioner) resetHost(ctx context.Context, run *pipelinev1.PipelineRun) (reason pipelinev1.PipelineRunReason, err error) {
	var job hostjob.Reset
	if err := json.Unmarshal(runs.HostJob(run), &job); err != nil {
		return "", err
	}
	state, err := p.server.Kube.CoreV1().ConfigMaps(run.Namespace).Get(ctx, job.Host.State, metav1.GetOptions{})
	if err != nil {
		return "", err
	}
	var report hostjob.Report
	p.lab.Load().Change(job.Host.Address, func(m *Machine) {
		m.Resets++
		if reason = m.EndReset; reason == "" {
			report = m.reset(job, state.Data[hostjob.BaselineKey] == string(job.Host.Claim.ConsumerUID))
		}
	})
	if reason != "" {
		return reason, errors.New("the step was interrupted")
	}
	return "", p.report(ctx, run, job.Host, report)
}

func (p *Provisioner) report(ctx context.Context, run *pipelinev1.PipelineRun, target hostjob.Target, report hostjob.Report) error {
	text, err := json.Marshal(report)
	return errors.Join(err, p.writeState(ctx, run, target, hostjob.ReportKey, string(text)))
}

func (p *Provisioner) writeState(ctx context.Context, run *pipelinev1.PipelineRun, target hostjob.Target, key, value string) error {
	if err := p.permitted(ctx, run, target); err != nil {
		return err
	}
	patch, err := json.Marshal(corev1.ConfigMap{Data: map[string]string{key: value}})
	if err != nil {
		return err
	}
	_, err = p.server.Kube.CoreV1().ConfigMaps(run.Namespace).Patch(ctx, target.State, types.MergePatchType, patch, metav1.PatchOptions{})
	return err
}
