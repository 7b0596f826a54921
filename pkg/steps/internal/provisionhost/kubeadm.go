package provisionhost

import (
	"context"
	_ "embed"
	"errors"
	"strconv"

	clientcmdv1 "k8s.io/client-go/tools/clientcmd/api/v1"

	"opdev.io/guestcluster/internal/kubeadm"
	"opdev.io/guestcluster/internal/sshconn"
)

var (
	//go:embed scripts/kubeadm.sh
	kubeadmScript string
	//go:embed scripts/init.sh
	initScript string
	//go:embed scripts/join.sh
	joinScript string
)

// Exit codes of the scripts.
const (
	exitInvalidConfig = 80
	exitStaleNode     = 81
)

func (p *provisioner) initControlPlane(ctx context.Context, n *node) error {
	config, err := p.cluster.InitConfig(kubeadm.Init{
		Node: n.layout(), APIHost: p.apiHost, ImageRepository: p.job.Software.ImageRepository, Schedulable: len(p.nodes) == 1,
	})
	if err != nil {
		return err
	}
	_, err = n.host.Unit(ctx, "init", sshconn.Command{Name: "kubeadm init", Script: kubeadmScript + initScript, Vars: map[string]string{
		"config": string(config), "invalid_config": strconv.Itoa(exitInvalidConfig), "patches_dir": kubeadm.PatchesDir,
	}})
	if err != nil {
		return err
	}
	adminConf, err := n.host.Run(ctx, sshconn.Command{Name: "read admin.conf", Script: "cat /etc/kubernetes/admin.conf"})
	if err != nil {
		return err
	}
	if p.admin, err = parseAdminConf(adminConf); err != nil {
		return err
	}
	if p.api, err = newGuestAPI(p.admin.restConfig(p.endpoint(), p.env.Dial)); err != nil {
		return err
	}
	p.report("host " + n.Name + ": control plane started")
	return p.poll(ctx, p.api.reachable)
}

func (p *provisioner) joinWorkers(ctx context.Context) error {
	if len(p.nodes) == 1 {
		return nil
	}
	token, err := p.createToken(ctx)
	if err != nil {
		return err
	}
	bootstrap := credentials{ca: p.admin.ca, user: clientcmdv1.AuthInfo{Token: token}}
	discovery, err := bootstrap.kubeconfig("bootstrap", "https://"+p.cluster.Endpoint(p.nodes[0].layout()))
	if err != nil {
		return err
	}
	return p.each(p.nodes[1:], func(ctx context.Context, n *node) error { return p.join(ctx, n, discovery) })(ctx)
}

// join uses file discovery. Token discovery would poll every five seconds for a signature of cluster-info.
func (p *provisioner) join(ctx context.Context, n *node, discovery []byte) error {
	config, err := p.cluster.JoinConfig(n.Name)
	if err != nil {
		return err
	}
	command := sshconn.Command{Name: "kubeadm join", Script: kubeadmScript + joinScript, Vars: map[string]string{
		"config": string(config), "invalid_config": strconv.Itoa(exitInvalidConfig),
		"discovery": string(discovery), "discovery_file": kubeadm.DiscoveryFile,
		"node_deleted": "false", "stale_node": strconv.Itoa(exitStaleNode),
	}}
	_, err = n.host.Unit(ctx, "join", command)
	if exit, ok := errors.AsType[*sshconn.ExitError](err); ok && exit.Code == exitStaleNode {
		p.report("host " + n.Name + ": repeating an interrupted join")
		if err := p.poll(ctx, func(ctx context.Context) error { return p.api.delete(ctx, nodesPath+"/"+n.Name) }); err != nil {
			return err
		}
		command.Vars["node_deleted"] = "true"
		_, err = n.host.Unit(ctx, "join", command)
	}
	if err == nil {
		p.report("host " + n.Name + ": joined")
	}
	return err
}
