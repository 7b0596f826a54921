package formcluster

import (
	"context"
	_ "embed"
	"path"
	"slices"
	"strconv"

	corev1 "k8s.io/api/core/v1"
	clientcmdv1 "k8s.io/client-go/tools/clientcmd/api/v1"

	"opdev.io/guestcluster/internal/bootstrap"
	"opdev.io/guestcluster/internal/host/kubeadm"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/steps/internal/sshconn"
)

var (
	//go:embed scripts/join.sh
	joinScript string
	//go:embed scripts/stop-node.sh
	stopNodeScript string
)

// sharedKeys are those of certsToTransfer in kubeadm's phases/copycerts. They
// travel over SSH, so there is no certificate key and no Secret kubeadm-certs.
var sharedKeys = []string{"ca.crt", "ca.key", "front-proxy-ca.crt", "front-proxy-ca.key", "sa.pub", "sa.key", "etcd/ca.crt", "etcd/ca.key"}

// joinNodes ends when all permanent control planes are ready.
func (p *provisioner) joinNodes(ctx context.Context) error {
	return inOrder(
		p.enter(v1alpha1.HostStageJoiningNodes),
		p.waitForEndpoint,
		p.joinOthers,
		p.enter(v1alpha1.HostStageWaitingForControlPlane),
		p.each(p.controlPlanes(), p.waitForAPIServer),
		p.stamp(&p.status.PermanentControlPlaneTime),
	)(ctx)
}

// joinOthers joins the workers first, so that the manifests' pods start while the control planes join.
func (p *provisioner) joinOthers(ctx context.Context) error {
	if len(p.nodes) == 1 {
		return nil
	}
	token, err := p.createToken(ctx)
	if err != nil {
		return err
	}
	bootstrap := credentials{ca: p.admin.ca, user: clientcmdv1.AuthInfo{Token: token}}
	discovery, err := bootstrap.kubeconfig("bootstrap", "https://"+p.nodeEndpoint())
	if err != nil {
		return err
	}
	join := func(ctx context.Context, n *node) error { return p.join(ctx, n, discovery) }
	phases := []phase{p.each(p.workers(), join)}
	for one := range slices.Chunk(p.nodes[1:p.cluster.APIServers], 1) { // etcd admits one learner at a time
		phases = append(phases, p.each(one, join), p.each(one, p.serve))
	}
	return inOrder(phases...)(ctx)
}

// joinInput returns kubeadm's configuration and, for a control plane, an archive of sharedKeys.
func (p *provisioner) joinInput(ctx context.Context, n *node) (config []byte, keys string, err error) {
	if n.isWorker() {
		config, err = p.cluster.JoinConfig(n.Name)
		return config, "", err
	}
	if config, err = p.cluster.ControlPlaneJoinConfig(n.layout(), len(p.workers()) == 0); err != nil {
		return nil, "", err
	}
	keys, err = p.nodes[0].shell.Run(ctx, sshconn.Command{Name: "read the shared keys", Script: `tar -czf - -C /etc/kubernetes/pki "$@" | base64`, Args: sharedKeys})
	return config, keys, p.hostError(p.nodes[0], err)
}

// join uses file discovery. Token discovery would poll every five seconds for a signature of cluster-info.
func (p *provisioner) join(ctx context.Context, n *node, discovery []byte) error {
	if err := p.checkPaths(ctx, n); err != nil {
		return err
	}
	config, keys, err := p.joinInput(ctx, n)
	if err != nil {
		return err
	}
	command := sshconn.Command{Name: "kubeadm join", Script: kubeadmScript + joinScript, Args: sharedKeys, Vars: map[string]string{
		"config": string(config), "invalid_config": strconv.Itoa(exitInvalidConfig), "keys": keys,
		"discovery": string(discovery), "discovery_file": kubeadm.DiscoveryFile,
		"stale_node": strconv.Itoa(exitStaleNode),
	}}
	err = p.repeatKubeadm(ctx, n, func() error { return p.attemptJoin(ctx, n, command) })
	if err == nil {
		p.report(n.title() + ": joined")
	}
	return err
}

// attemptJoin first undoes an earlier join that did not finish.
func (p *provisioner) attemptJoin(ctx context.Context, n *node, command sshconn.Command) error {
	command.Vars["node_deleted"] = "false"
	if err := n.runKubeadm(ctx, "join", command); !exitedWith(err, exitStaleNode) {
		return err
	}
	p.report(n.title() + ": repeating an interrupted join")
	if err := p.undoJoin(ctx, n); err != nil {
		return err
	}
	command.Vars["node_deleted"] = "true"
	return n.runKubeadm(ctx, "join", command)
}

// undoJoin removes a member while it still runs: the second of two must vote for its own removal.
// The Node is deleted because kubeadm refuses the name of a Ready one.
func (p *provisioner) undoJoin(ctx context.Context, n *node) error {
	if !n.isWorker() {
		if err := p.leaveEtcd(n, p.nodes[:n.index])(ctx); err != nil {
			return err
		}
	}
	// kubeadm reads etcd's endpoints from the annotations of these pods. The manifests' pods stay for the new Node.
	return p.removeNode(ctx, n, "tier=control-plane,component=etcd")
}

// removeNode also deletes the Node's pods that match a label selector. The garbage collector would take a minute.
func (p *provisioner) removeNode(ctx context.Context, n *node, selector string) error {
	if _, err := n.shell.Change(ctx, sshconn.Command{Name: "stop kubelet", Script: stopNodeScript}); err != nil {
		return err
	}
	return p.poll(ctx, func(ctx context.Context) error {
		if err := p.api.delete(ctx, nodesPath+"/"+n.Name); err != nil {
			return err
		}
		pods, err := bootstrap.Read[corev1.PodList](ctx, p.api.get("/api/v1/pods").Param("fieldSelector", "spec.nodeName="+n.Name).Param("labelSelector", selector))
		for _, pod := range pods.Items {
			if err == nil {
				err = p.api.delete(ctx, path.Join("/api/v1/namespaces", pod.Namespace, "pods", pod.Name))
			}
		}
		return err
	})
}
