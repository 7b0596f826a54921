package formcluster

import (
	"cmp"
	"context"
	_ "embed"
	"path"
	"strconv"
	"time"

	"opdev.io/guestcluster/internal/bootstrap"
	"opdev.io/guestcluster/internal/host/kubeadm"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/steps/internal/hostinstall"
	"opdev.io/guestcluster/pkg/steps/internal/sshconn"
	"opdev.io/guestcluster/pkg/steps/internal/sshhost"
)

//go:embed scripts/stop-api.sh
var stopAPIScript string

const (
	// assetsDir holds the static pods that kubeadm has rendered on the bootstrap host.
	assetsDir    = sshhost.WorkDir + "/bootstrap-manifests"
	pingInterval = 5 * time.Second
	// stopAPITimeout exceeds the grace period of the API server's pod.
	stopAPITimeout = 4 * time.Minute
)

// pivot runs the temporary control plane until the permanent one has taken over.
func (p *provisioner) pivot(ctx context.Context) error {
	temporary := p.nodes[0]
	pods, err := p.renderAssets(ctx, temporary)
	if err == nil {
		err = p.connectAPI(ctx, temporary)
	}
	if err != nil {
		return p.hostError(temporary, err)
	}
	err = classify(bootstrap.Run(ctx, bootstrap.Config{
		Files: hostFiles{temporary.shell}, StateFile: sshhost.WorkDir + "/bootstrap.json", ID: p.instanceUID,
		StaticPods: pods, PodManifestPath: "/etc/kubernetes/manifests", Manifests: p.pendingManifests(),
		// Only the Route is sure to be reachable. The temporary server's outage and termination are observed over SSH.
		Temporary: p.api, Endpoint: p.api,
		RequiredPods: p.requiredPods, TemporaryNode: temporary.Name,
		Replicas: len(p.controlPlanes()), Available: bootstrap.PodsAvailable(temporary.Name),
		TearDownDelay: time.Duration(p.job.Template.Bootstrap.TearDownDelaySeconds) * time.Second,
		Timeouts:      bootstrap.Timeouts{API: p.readyTimeout, Pods: p.readyTimeout, ControlPlane: p.readyTimeout, Manifests: p.readyTimeout},
		Log:           p.progress,
		Initialize:    together(p.each(p.nodes[:1], p.startTemporary), p.each(p.nodes[1:], p.install)),
		Join:          p.joinNodes,
		HandOver:      p.handOver,
		// A tear-down could cost etcd its quorum. After a failure, the hosts' reset stops everything.
		Resumable: func(error) bool { return true },
	}))
	return p.withPodProblem(ctx, err)
}

func (p *provisioner) renderAssets(ctx context.Context, n *node) (pods map[string][]byte, err error) {
	if err := p.kubeadmInit(ctx, n, initRender); err != nil {
		return nil, err
	}
	const apiServer = "kube-apiserver.yaml"
	pods, files := map[string][]byte{}, hostFiles{n.shell}
	for _, name := range []string{"etcd.yaml", apiServer, "kube-controller-manager.yaml", "kube-scheduler.yaml"} {
		if pods[name], err = files.Read(ctx, path.Join(assetsDir, name)); err != nil {
			return nil, err
		}
	}
	pods[apiServer], err = kubeadm.DrainOnShutdown(pods[apiServer])
	return pods, err
}

func (p *provisioner) startTemporary(ctx context.Context, n *node) error {
	if err := p.kubeadmInit(ctx, n, initStart); err != nil {
		return err
	}
	if err := p.waitForAPIServer(ctx, n); err != nil {
		return err
	}
	p.report("host " + n.Name + ": temporary control plane started")
	return inOrder(p.stamp(&p.status.TemporaryControlPlaneTime), p.polled(p.api.reachable))(ctx)
}

// handOver moves etcd's leadership, then the clients, then removes the member. Each phase can be repeated.
func (p *provisioner) handOver(ctx context.Context) error {
	temporary, permanent := p.nodes[0], p.controlPlanes()
	allReady := p.each(permanent, p.waitForAPIServer)
	return inOrder(
		allReady,
		// During the transfer a write fails at once on the leader's host but times out on another, so clients move later.
		p.moveLeadership(temporary, permanent),
		p.enter(v1alpha1.HostStageDrainingBootstrapHost),
		p.waitForDrain,
		p.enter(v1alpha1.HostStageRemovingBootstrapHost),
		p.each(p.nodes[:1], change(sshconn.Command{
			Name: "stop the API server", Script: stopAPIScript, Timeout: stopAPITimeout, Vars: map[string]string{"port": strconv.Itoa(kubeadm.APIPort)},
		})),
		allReady,
		p.leaveEtcd(temporary, permanent),
	)(ctx)
}

// removeBootstrapHost deletes what still refers to the host, and ends the step's use of it.
func (p *provisioner) removeBootstrapHost(ctx context.Context) error {
	temporary := p.nodes[0]
	err := inOrder(
		p.each(p.nodes[:1], func(ctx context.Context, n *node) error { return p.removeNode(ctx, n, "") }),
		p.each(p.nodes[1:], change(hostinstall.RemovePeer(p.peer(temporary)))),
		p.each(p.nodes[1:2], p.connectAPI), // the lessee's key was never on the bootstrap host
	)(ctx)
	temporary.disconnect()
	p.nodes = p.nodes[1:]
	return err
}

func change(command sshconn.Command) func(context.Context, *node) error {
	return func(ctx context.Context, n *node) error {
		_, err := n.shell.Change(ctx, command)
		return err
	}
}

// watchBootstrapHost ends work when the bootstrap host stays unreachable.
// That cause also replaces the error that its loss provokes on another host.
func (p *provisioner) watchBootstrapHost(work phase) phase {
	ping := p.each(p.nodes[:1], change(sshconn.Command{Name: "ping", Script: ":"}))
	return func(ctx context.Context) error {
		working, cancel := context.WithCancel(ctx)
		defer cancel()
		result := make(chan error, 1)
		go func() { result <- work(working) }()
		for {
			select {
			case err := <-result:
				if err == nil || ctx.Err() != nil {
					return err
				}
				return cmp.Or(ping(ctx), err)
			case <-time.After(pingInterval):
				if err := ping(ctx); err != nil && ctx.Err() == nil {
					cancel()
					<-result
					return err
				}
			}
		}
	}
}
