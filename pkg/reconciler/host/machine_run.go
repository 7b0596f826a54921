package host

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/base/clusterapi"
	"opdev.io/guestcluster/internal/controller/hostclient"
	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	infrav1 "opdev.io/guestcluster/pkg/apis/infrastructure/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/catalog"
	"opdev.io/guestcluster/pkg/runs"
)

// bootstrapTimeout is shared by all attempts. The wait for a host does not count.
const bootstrapTimeout = time.Hour

func bootstrapAttempt(m *infrav1.SSHMachine, attempt int32, startedAt *metav1.Time) *v1alpha1.RunStatus {
	return &v1alpha1.RunStatus{Name: runName(m, "bootstrap", fmt.Sprint(attempt)), Attempt: attempt, StartedAt: startedAt}
}

func (r *clusterAPI) startBootstrap(ctx context.Context, f plan.MachineFacts) error {
	m, status := f.Machine, f.Machine.Status.Run
	if err := r.authorize(ctx, m.Namespace); err != nil {
		return err
	}
	inventory, err := r.machineInventory(ctx, f)
	if err != nil {
		return err
	}
	target, network := hostjob.NewTarget(inventory, f.Host), f.Cluster.Spec.ClusterNetwork
	problem, err := r.credentialsProblem(ctx, m.Namespace, target)
	if problem != nil {
		return problem
	}
	if err := cmp.Or(err, r.checkBootstrapData(ctx, f.Owner), r.machineUnchanged(ctx, m)); err != nil {
		return err
	}
	job, err := json.Marshal(hostjob.Machine{
		Host: target, DuplicateHostname: plan.SharesNodeName(f.Host, r.hosts.HostsOf(m.Namespace, inventory.Name)), ControlPlane: m.Status.HostRequest.Role == v1alpha1.HostRoleControlPlane,
		KubernetesVersion: m.Status.HostRequest.KubernetesVersion, Software: inventory.Spec.HostSoftware,
		PodCIDRs: network.Pods.CIDRBlocks, ServiceCIDRs: network.Services.CIDRBlocks, EndpointHost: f.Cluster.Spec.ControlPlaneEndpoint.Host,
	})
	if err != nil {
		return fmt.Errorf("encode job: %w", err)
	}
	now := metav1.NewTime(r.clock.Now())
	startedAt := cmp.Or(status.StartedAt, &now)
	run, err := r.prepareRun(ctx, runRequest{
		name: status.Name, pipeline: runs.BootstrapMachine, timeout: plan.TimeLeft(startedAt.Time, now.Time, bootstrapTimeout), job: job,
		inventory: inventory, owner: infrastructureOwner(infrav1.MachineKind, m), hosts: []*v1alpha1.Host{f.Host},
	})
	if err != nil {
		return err
	}
	runs.BindBootstrapData(run, f.Owner.Spec.Bootstrap.DataSecretName)
	// The reset waits for runs and pods with this label. The sweep ignores it without an instance's name.
	run.Labels[guestcluster.InstanceUIDLabel] = string(m.UID)
	run.Labels[guestcluster.AttemptLabel], run.Labels[clusterapi.ClusterNameLabel] = fmt.Sprint(status.Attempt), f.Cluster.Name
	if run, err = ensure(ctx, r.tekton.TektonV1().PipelineRuns(m.Namespace), "PipelineRun", run); err == nil {
		status.UID, status.StartedAt = run.UID, startedAt
	}
	return err
}

func (r *clusterAPI) machineUnchanged(ctx context.Context, m *infrav1.SSHMachine) error {
	return hostclient.Unchanged(ctx, r.capi.API.Machines(m.Namespace).Client, m)
}

func (r *clusterAPI) followBootstrap(ctx context.Context, m *infrav1.SSHMachine) error {
	status, finder := m.Status.Run, r.finder(m.Namespace)
	facts := plan.RunFacts{Name: status.Name, Attempt: status.Attempt, StartedAt: cmp.Or(status.StartedAt, &m.CreationTimestamp).Time, Timeout: bootstrapTimeout}
	var taskRuns []*pipelinev1.TaskRun
	run, err := finder.Recorded(ctx, status, m)
	if run != nil {
		status.UID = run.UID
		taskRuns, err = finder.Stand(ctx, run, &facts)
	}
	if catalog.NotServed(err) {
		return catalog.ErrTektonMissing
	}
	if err != nil {
		return err
	}
	transient := facts.State == plan.RunFailed && runs.Failure(run, taskRuns).ExitCode == runs.ExitInfrastructure
	switch next := plan.MachineRun(facts, transient, r.clock.Now()); next.Step {
	case plan.RunAccept:
		m.MarkBootstrapped(v1alpha1.ReasonProvisioned, "")
	case plan.RunRetry:
		m.Status.Run = bootstrapAttempt(m, status.Attempt+1, status.StartedAt)
		m.MarkReady(next.Reason, next.Message)
	case plan.RunFail:
		if next.Message == "" {
			next.Message = runs.MachineFailure(run, taskRuns)
		}
		m.MarkBootstrapped(next.Reason, next.Message+"; delete the Machine to reset its host and try again")
	case plan.RunWait:
		m.MarkReady(next.Reason, next.Message)
		return r.runBlockage(ctx, run)
	}
	return nil
}

// deleteBootstrapRuns lists live, because a run that was missed would hold up the reset.
func (r *clusterAPI) deleteBootstrapRuns(ctx context.Context, m *infrav1.SSHMachine) error {
	list, err := r.tekton.TektonV1().PipelineRuns(m.Namespace).List(ctx, metav1.ListOptions{LabelSelector: guestcluster.InstanceUIDLabel + "=" + string(m.UID)})
	if catalog.NotServed(err) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("list PipelineRuns: %w", err)
	}
	for _, run := range list.Items {
		if metav1.IsControlledBy(&run, m) && run.DeletionTimestamp == nil {
			err = errors.Join(err, r.deleteRun(ctx, &run))
		}
	}
	return err
}
