package formcluster

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"

	"opdev.io/guestcluster/internal/host/kubeadm"
	"opdev.io/guestcluster/pkg/steps/internal/sshconn"
	"opdev.io/guestcluster/pkg/steps/step"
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

const (
	kubeadmAttempts = 3
	kubeadmPause    = 2 * time.Second
)

// sentOnce matches the errors of the requests that kubeadm sends only once, with a timeout of 10 seconds, or of 2 for
// etcd's member list. Later patch releases repeat the patch of a Node and the read of kubeadm-config themselves.
var sentOnce = regexp.MustCompile(`phase addon/coredns|cannot get Node|error patching Node|unable to fetch the kubeadm-config ConfigMap|` +
	`etcd static pod manifest file: context deadline exceeded`)

// repeatKubeadm calls run again when a single slow or lost request has ended kubeadm.
func (p *provisioner) repeatKubeadm(ctx context.Context, n *node, run func() error) error {
	for attempt := 1; ; attempt++ {
		err := run()
		exit, exited := errors.AsType[*sshconn.ExitError](err)
		if !exited || exit.Code != 1 || attempt == kubeadmAttempts {
			return err
		}
		output := strings.TrimSpace(exit.Stderr)
		cause := output[strings.LastIndexByte(output, '\n')+1:]
		if !sentOnce.MatchString(cause) {
			return err
		}
		p.report(fmt.Sprintf("%s: %s: %s; trying again", n.title(), exit.Name, quote(cause)))
		if !step.Pause(ctx, kubeadmPause) {
			return step.Interrupted(ctx, err)
		}
	}
}

// initPart selects phases of kubeadm init, and names their unit.
type initPart string

const (
	initWhole initPart = "init"
	// A temporary control plane has two parts.
	initRender initPart = "render"
	initStart  initPart = "start"
)

func (p *provisioner) kubeadmInit(ctx context.Context, n *node, part initPart) error {
	if err := p.checkPaths(ctx, n); err != nil {
		return err
	}
	untainted := n.pod != "" && !p.cluster.TaintControlPlane
	config, err := p.cluster.InitConfig(kubeadm.Init{
		Node: n.layout(), APIHost: p.apiHost, APINames: p.apiNames, ImageRepository: p.job.Software.ImageRepository,
		Schedulable: len(p.workers()) == 0 || untainted, Temporary: n.isBootstrap(),
	})
	if err != nil {
		return err
	}
	skipped, err := p.cluster.SkippedInitPhases()
	if err != nil {
		return err
	}
	command := sshconn.Command{Name: "kubeadm init", Script: kubeadmScript + initScript, Args: skipped, Vars: map[string]string{
		"config": string(config), "invalid_config": strconv.Itoa(exitInvalidConfig), "patches_dir": kubeadm.PatchesDir,
		"part": string(part), "assets_dir": assetsDir, "spread_dns": strconv.FormatBool(len(p.controlPlanes()) > 1),
		"node_names": p.nodeNamesPatch(), "dns_env": dnsEnv(n),
	}}
	return p.repeatKubeadm(ctx, n, func() error { return n.runKubeadm(ctx, string(part), command) })
}

func (p *provisioner) initControlPlane(ctx context.Context, n *node) error {
	if err := p.kubeadmInit(ctx, n, initWhole); err != nil {
		return err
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
