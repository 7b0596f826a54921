package capi

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/base/clusterapi"
	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	infrav1 "opdev.io/guestcluster/pkg/apis/infrastructure/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/catalog"
	"opdev.io/guestcluster/pkg/reconciler/internal/driver"
	"opdev.io/guestcluster/pkg/reconciler/internal/hostrun"
	"opdev.io/guestcluster/pkg/reconciler/internal/kit"
	"opdev.io/guestcluster/pkg/runs"
)

// bootstrapTimeout bounds one attempt.
const bootstrapTimeout = time.Hour

func bootstrapName(m *infrav1.SSHMachine, attempt int32) string {
	return hostrun.Name(m, "bootstrap", fmt.Sprint(attempt))
}

// bootstrap drives the run that turns the host into a node.
func (r *clusterAPI) bootstrap(ctx context.Context, f plan.MachineFacts) (time.Duration, error) {
	m, transient := f.Machine, false
	next, err := driver.Drive(ctx, r.Clients, driver.Job{
		Owner: kit.Owner{Object: m, Fresh: func() error { return r.machineUnchanged(ctx, m) }}, Namespace: m.Namespace,
		Name:    func(attempt int32) string { return bootstrapName(m, attempt) },
		Build:   func(time.Duration) (*pipelinev1.PipelineRun, error) { return r.buildBootstrap(ctx, f) },
		Timeout: bootstrapTimeout, Unstarted: plan.RepeatUnstarted,
		Decide: func(f plan.RunFacts, now time.Time) plan.RunPlan { return plan.MachineRun(f, transient, now) },
		Diagnose: func(run *pipelinev1.PipelineRun, taskRuns []*pipelinev1.TaskRun) v1alpha1.FailureStatus {
			transient = runs.Failure(run, taskRuns).ExitCode == runs.ExitInfrastructure
			return v1alpha1.FailureStatus{Message: runs.MachineFailure(run, taskRuns)}
		},
	}, *m.Status.Run)
	if err != nil {
		return 0, err
	}
	switch m.Status.Run = &next.Status; next.Step {
	case plan.RunAccept:
		m.MarkBootstrapped(v1alpha1.ReasonProvisioned, "")
	case plan.RunFail:
		m.MarkBootstrapped(next.Reason, next.Failure.Message+"; delete the Machine to reset its host and try again")
	default:
		m.MarkReady(next.Reason, next.Message)
	}
	return next.After, nil
}

func (r *clusterAPI) buildBootstrap(ctx context.Context, f plan.MachineFacts) (*pipelinev1.PipelineRun, error) {
	m, status := f.Machine, f.Machine.Status.Run
	if err := r.Authorize(ctx, m.Namespace, ""); err != nil {
		return nil, err
	}
	inventory, err := r.machineInventory(ctx, f)
	if err != nil {
		return nil, err
	}
	target, network := hostjob.NewNodeTarget(inventory, f.Host), f.Cluster.Spec.ClusterNetwork
	_, unusable := r.checkBootstrapData(ctx, f)
	if err := cmp.Or(r.CheckCredentials(ctx, m.Namespace, target), unusable, r.machineUnchanged(ctx, m)); err != nil {
		return nil, err
	}
	run, err := hostrun.Build(ctx, r.Runner, hostrun.Request{
		Name: status.Name, Pipeline: runs.BootstrapMachine, Timeout: bootstrapTimeout,
		Inventory: inventory, Owner: infrastructureOwner(infrav1.MachineKind, m), Hosts: []*v1alpha1.Host{f.Host},
	}, hostjob.Machine{
		Host: target, DuplicateHostname: plan.SharesNodeName(f.Host, r.Hosts.HostsOf(m.Namespace, inventory.Name)), ControlPlane: m.Status.HostRequest.Role == v1alpha1.HostRoleControlPlane,
		KubernetesVersion: m.Status.HostRequest.KubernetesVersion, Software: inventory.Spec.HostSoftware,
		PodCIDRs: network.Pods.CIDRBlocks, ServiceCIDRs: network.Services.CIDRBlocks, EndpointHost: f.Cluster.Spec.ControlPlaneEndpoint.Host,
	})
	if err != nil {
		return nil, err
	}
	runs.BindBootstrapData(run, f.Owner.Spec.Bootstrap.DataSecretName)
	// The reset waits for runs and pods with this label. The sweep ignores it without an instance's name.
	run.Labels[guestcluster.InstanceUIDLabel] = string(m.UID)
	run.Labels[guestcluster.AttemptLabel], run.Labels[clusterapi.ClusterNameLabel] = fmt.Sprint(status.Attempt), f.Cluster.Name
	return run, nil
}

func (r *clusterAPI) machineUnchanged(ctx context.Context, m *infrav1.SSHMachine) error {
	return kit.Unchanged(ctx, r.CAPI.API.Machines(m.Namespace), m)
}

// deleteBootstrapRuns lists live, because a run that was missed would hold up the reset.
func (r *clusterAPI) deleteBootstrapRuns(ctx context.Context, m *infrav1.SSHMachine) error {
	list, err := driver.RunsOf(ctx, r.Clients, m.Namespace, m.UID)
	if errors.Is(err, catalog.ErrTektonMissing) {
		return nil
	}
	for _, run := range list {
		if metav1.IsControlledBy(&run, m) {
			err = errors.Join(err, driver.Delete(ctx, r.Clients, &run))
		}
	}
	return err
}
