package provisionhost

import (
	"context"
	_ "embed"
	"strconv"

	"opdev.io/guestcluster/internal/host/kubeadm"
	"opdev.io/guestcluster/internal/remote/sshconn"
)

var (
	//go:embed scripts/kubeadm.sh
	kubeadmScript string
	//go:embed scripts/init.sh
	initScript string
)

// Exit codes of the scripts.
const (
	exitInvalidConfig = 80
	exitStaleNode     = 81
	exitAbsent        = 82
	exitPresent       = 83
	exitUnsuitable    = 84
)

// initPart selects phases of kubeadm init, and names their unit.
type initPart string

const (
	initRender initPart = "render"
	initStart  initPart = "start"
	// Nodes can join after initCore, during initAddons.
	initCore   initPart = "init"
	initAddons initPart = "addons"
)

func (p *provisioner) kubeadmInit(ctx context.Context, n *node, part initPart) error {
	config, err := p.cluster.InitConfig(kubeadm.Init{
		Node: n.layout(), APIHost: p.apiHost, ImageRepository: p.job.Software.ImageRepository,
		Schedulable: len(p.workers()) == 0 || n.pod != "", Temporary: n.isBootstrap(),
	})
	if err != nil {
		return err
	}
	skipped, err := p.cluster.SkippedInitPhases()
	if err != nil {
		return err
	}
	return n.runKubeadm(ctx, string(part), sshconn.Command{Name: "kubeadm init", Script: kubeadmScript + initScript, Args: skipped, Vars: map[string]string{
		"config": string(config), "invalid_config": strconv.Itoa(exitInvalidConfig), "patches_dir": kubeadm.PatchesDir,
		"part": string(part), "assets_dir": assetsDir, "spread_dns": strconv.FormatBool(len(p.controlPlanes()) > 1),
	}})
}

func (p *provisioner) initControlPlane(ctx context.Context, n *node) error {
	for _, part := range []initPart{initCore, initAddons} {
		if err := p.kubeadmInit(ctx, n, part); err != nil {
			return err
		}
	}
	if err := p.connectAPI(ctx, n); err != nil {
		return err
	}
	if err := p.serve(ctx, n); err != nil {
		return err
	}
	p.report("host " + n.Name + ": control plane started")
	return p.poll(ctx, p.api.reachable)
}

// connectAPI takes the credentials of the step and of the lessee from a control plane.
func (p *provisioner) connectAPI(ctx context.Context, n *node) error {
	adminConf, err := n.shell.Run(ctx, sshconn.Command{Name: "read admin.conf", Script: "cat /etc/kubernetes/admin.conf"})
	if err != nil {
		return err
	}
	if p.admin, err = parseAdminConf(adminConf); err != nil {
		return err
	}
	if p.api != nil {
		p.api.Client.CloseIdleConnections()
	}
	p.api, err = newGuestAPI(p.admin.restConfig(p.endpoint(), p.env.Dial))
	return err
}
