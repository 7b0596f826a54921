package capi

import (
	"cmp"
	"context"
	"fmt"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/base/clusterapi"
	"opdev.io/guestcluster/internal/host/cloudconfig"
	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/internal/host/hostsoftware"
	"opdev.io/guestcluster/internal/host/kubeadm"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	infrav1 "opdev.io/guestcluster/pkg/apis/infrastructure/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/index"
	"opdev.io/guestcluster/pkg/reconciler/internal/kit"
	"opdev.io/guestcluster/pkg/runs"
)

// reconcileMachine takes one step. The event of its write triggers the next.
func (r *clusterAPI) reconcileMachine(ctx context.Context, namespace, name string) (time.Duration, error) {
	read := r.CAPI.SSHMachines.Cached(namespace, name)
	if read == nil {
		return 0, nil
	}
	m := read.DeepCopy()
	var after time.Duration
	facts, err := r.observeMachine(ctx, m)
	if err == nil {
		m.MarkPaused(facts.Paused())
		after, err = r.advanceMachine(ctx, facts)
	}
	if blocked := kit.Classify(err, read.Status.Conditions); blocked != nil {
		m.MarkReady(blocked.Reason, blocked.Message)
		after = cmp.Or(after, kit.RetryInterval)
	} else if err != nil {
		return 0, err
	}
	m, retry, err := saveOrReport(ctx, r.CAPI.API.SaveMachine, read, m, read.Status.Conditions)
	if err != nil {
		return 0, err
	}
	recordTransition(ctx, read, read.Status.Conditions, m.Status.Conditions)
	return cmp.Or(retry, after), nil
}

func (r *clusterAPI) observeMachine(ctx context.Context, m *infrav1.SSHMachine) (plan.MachineFacts, error) {
	facts := plan.MachineFacts{Machine: m, Host: r.machineHost(m), Terminating: r.Terminating(m.Namespace)}
	facts.Named = r.Hosts.ClaimedFor(m.Namespace, infrav1.MachineKind, m.Name)
	machine, cluster := r.CAPI.Machines.Find, r.CAPI.Clusters.Find
	if m.DeletionTimestamp != nil {
		// The host is about to be released, and the cache may miss a pause, a clusterctl move or a peer's deletion.
		machine, cluster = r.CAPI.Machines.Live, r.CAPI.Clusters.Live
	}
	ref := clusterapi.Owner(m, "Machine")
	owner, err := machine(ctx, m.Namespace, ref.Name)
	if owner == nil || owner.UID != ref.UID {
		return facts, err
	}
	facts.Owner = owner
	// Listing the peers from the cache is safe: a missing one only delays the host's release until the cache has it.
	for _, cached := range r.CAPI.Machines.In(m.Namespace) {
		if !owner.IsPeer(cached) {
			continue
		}
		peer, err := machine(ctx, m.Namespace, cached.Name)
		if err != nil {
			return facts, err
		}
		if owner.IsPeer(peer) {
			facts.Peers = append(facts.Peers, peer)
		}
	}
	facts.Cluster, err = cluster(ctx, m.Namespace, owner.Spec.ClusterName)
	return facts, err
}

func (r *clusterAPI) machineHost(m *infrav1.SSHMachine) *v1alpha1.Host {
	if m.Status.HostRef == nil {
		return plan.MachineHost(m, r.Hosts.HeldBy(m.Namespace, plan.MachineInventory(m), m.UID)...)
	}
	return plan.MachineHost(m, cmp.Or(r.Hosts.Host(m.Namespace, m.Status.HostRef.Name), &v1alpha1.Host{}))
}

// advanceMachine changes f.Machine, which the caller saves.
func (r *clusterAPI) advanceMachine(ctx context.Context, f plan.MachineFacts) (time.Duration, error) {
	m := f.Machine
	switch next := f.Next(); next.Step {
	case plan.MachineReport:
		if next.Reason != "" {
			m.MarkReady(next.Reason, next.Message)
		}
		return r.identifyControlPlane(ctx, f), nil
	case plan.MachineAddFinalizer:
		m.Finalizers = append(m.Finalizers, infrav1.MachineFinalizer)
		blockMove(m)
	case plan.MachineRequestHost:
		return r.requestHost(ctx, f)
	case plan.MachineRecordHost:
		m.Status = plan.WithHost(m.Status, f.Host)
		m.MarkReady(v1alpha1.ReasonPreparing, "claimed Host "+f.Host.Name)
	case plan.MachineDeleteStaleNodes:
		return plan.NodePollInterval(m, r.Clock.Now()), r.prepareNode(ctx, f)
	case plan.MachineStartRun, plan.MachineFollowRun:
		poll := r.identifyControlPlane(ctx, f)
		after, err := r.bootstrap(ctx, f)
		return cmp.Or(poll, after), err
	case plan.MachineLinkNode:
		return plan.NodePollInterval(m, r.Clock.Now()), r.linkNode(ctx, f)
	case plan.MachineResume:
		return plan.ResumeInterval(m, r.Clock.Now()), r.resume(ctx, f)
	case plan.MachineRelease:
		return 0, r.releaseMachine(ctx, f)
	case plan.MachineAbandon:
		m.Finalizers = kit.Without(m.Finalizers, infrav1.MachineFinalizer)
	}
	return 0, nil
}

// requestHost checks everything that a run needs before it lets the allocator reserve a host.
func (r *clusterAPI) requestHost(ctx context.Context, f plan.MachineFacts) (time.Duration, error) {
	m := f.Machine
	if err := r.Authorize(ctx, m.Namespace, ""); err != nil {
		return 0, err
	}
	inventory, err := r.machineInventory(ctx, f)
	if err != nil {
		return 0, err
	}
	if inventory.DeletionTimestamp != nil {
		return 0, kit.Waitf(v1alpha1.ReasonInventoryNotFound, "HostInventory %s is being deleted: create it again, or delete the Machine", inventory.Name)
	}
	// The data precedes the version, whose suffix is the lesser problem of another distribution.
	var config *cloudconfig.Config
	if !plan.MachineWantsHost(m) { // a waiting machine is reconciled for each change of a Host
		if config, err = r.checkBootstrapData(ctx, f); err != nil {
			return 0, err
		}
	}
	request, err := f.HostRequest(inventory)
	if err == nil {
		err = kubeadm.Validate(&v1alpha1.HostTemplate{KubernetesVersion: request.KubernetesVersion})
	}
	if err != nil {
		return 0, kit.Waitf(infrav1.ReasonInvalidMachine, "%v", err)
	}
	if _, err := hostsoftware.Resolve(inventory.Spec.HostSoftware, request.KubernetesVersion); err != nil {
		return 0, kit.Waitf(infrav1.ReasonInvalidMachine, "HostInventory %s: spec.%v", inventory.Name, err)
	}
	if _, _, err := r.Catalog.Lookup(runs.BootstrapMachine); err != nil {
		return 0, err
	}
	if request.Role == v1alpha1.HostRoleControlPlane {
		err = endpointRefusal(f.Cluster, r.CAPI.MachinesOf(m.Namespace, f.Cluster.Name))
		if err != nil {
			return 0, err
		}
	}
	if m.Status.HostRequest == nil { // so the data was read above
		request.Requirements = config.HostRequirements()
	}
	m.Status.HostRequest = request
	message, after := r.Hosts.Waiting(inventory, m.UID, m.Status.Conditions, func(hosts []*v1alpha1.Host) string {
		return plan.MachineWaiting(m, inventory, hosts) + surgeAdvice(m, f.Cluster, r.CAPI.MachinesOf(m.Namespace, f.Cluster.Name))
	})
	m.MarkReady(v1alpha1.ReasonWaitingForHosts, message)
	return after, nil
}

func (r *clusterAPI) machineInventory(ctx context.Context, f plan.MachineFacts) (*v1alpha1.HostInventory, error) {
	m, ref := f.Machine, f.Machine.Spec.InventoryRef
	remedy := "correct spec.inventoryRef of this SSHMachine and its template"
	if request := m.Status.HostRequest; request != nil {
		ref, remedy = &request.InventoryRef, "delete the Machine"
	}
	if infrastructure := f.Cluster.Spec.InfrastructureRef; ref == nil && infrastructure.Kind == infrav1.ClusterKind {
		c, err := r.CAPI.SSHClusters.Find(ctx, m.Namespace, infrastructure.Name)
		if err != nil {
			return nil, err
		}
		ref = cmp.Or(c, &infrav1.SSHCluster{}).Spec.InventoryRef
		remedy = "correct spec.inventoryRef of SSHCluster " + infrastructure.Name
	}
	if ref == nil {
		return nil, kit.Waitf(infrav1.ReasonInvalidMachine, "no inventory: set spec.inventoryRef of the SSHCluster or of this SSHMachine")
	}
	inventory := r.Hosts.Inventory(m.Namespace, ref.Name)
	if inventory == nil {
		return nil, kit.Waitf(v1alpha1.ReasonInventoryNotFound, "HostInventory %s/%s does not exist: create it, or %s", m.Namespace, ref.Name, remedy)
	}
	return inventory, nil
}

// checkBootstrapData refuses another distribution only while the machine has no host: its commands may have started.
func (r *clusterAPI) checkBootstrapData(ctx context.Context, f plan.MachineFacts) (config *cloudconfig.Config, err error) {
	name := f.Owner.Spec.Bootstrap.DataSecretName
	secret, err := index.FindSecret(ctx, r.Kube, f.Owner.Namespace, name)
	if err != nil {
		return nil, err
	}
	if secret == nil || len(secret.Data[hostjob.BootstrapDataKey]) == 0 {
		return nil, kit.Waitf(infrav1.ReasonWaitingForBootstrapData, "waiting for the key %s of Secret %s", hostjob.BootstrapDataKey, name)
	}
	if data := secret.Data[hostjob.BootstrapDataKey]; f.Host == nil {
		config, err = cloudconfig.Check(data, f.Owner.Spec.Bootstrap.ConfigRef.Kind)
	} else {
		config, err = cloudconfig.Parse(data)
	}
	if err != nil {
		return nil, kit.Waitf(infrav1.ReasonUnsupportedBootstrapData, "Secret %s: %v", name, err)
	}
	return config, nil
}

// releaseMachine ends the machine's runs, releases its host and removes the finalizer after the reset.
func (r *clusterAPI) releaseMachine(ctx context.Context, f plan.MachineFacts) error {
	m := f.Machine
	if err := r.deleteBootstrapRuns(ctx, m); err != nil {
		return err
	}
	if f.Host != nil {
		recorded := f.Host.DeepCopy()
		recorded.Status.LastMachine = f.LastMachine()
		err := r.Hosts.Save(ctx, f.Host, recorded)
		if err != nil {
			return err
		}
	}
	if err := r.Hosts.Release(ctx, m.Namespace, m.ConsumerUID()); err != nil {
		return err
	}
	// A cached Host from before the claim would look reset.
	options := metav1.ListOptions{LabelSelector: guestcluster.InventoryLabel + "=" + plan.MachineInventory(m)}
	if ref := m.Status.HostRef; ref != nil {
		options = metav1.SingleObject(metav1.ObjectMeta{Name: ref.Name})
	}
	hosts, err := r.Hosts.Hosts(m.Namespace).List(ctx, options)
	if err != nil {
		return fmt.Errorf("list Hosts: %w", err)
	}
	if problem := plan.AwaitMachineReset(m, hosts.Items); problem != nil {
		return problem
	}
	if m.Status.Run != nil && len(hosts.Items) == 1 {
		r.deleteUnlinkedNode(ctx, f, &hosts.Items[0])
	}
	m.Finalizers = kit.Without(m.Finalizers, infrav1.MachineFinalizer)
	return nil
}
