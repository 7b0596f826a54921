package provisionpod

import (
	"context"
	_ "embed"
	"encoding/base64"
	"errors"
	"strconv"

	"opdev.io/guestcluster/internal/host/kubeadm"
	"opdev.io/guestcluster/internal/host/podnode"
	"opdev.io/guestcluster/pkg/steps/internal/sshconn"
	"opdev.io/guestcluster/pkg/steps/step"
)

var (
	//go:embed scripts/customize.sh
	customizeScript string
	//go:embed scripts/reserve.sh
	reserveScript string
)

// customize gives a node the template's files, its containerd patches and what its kubeadm patches reserve.
func (n *node) customize(ctx context.Context, cluster *kubeadm.Cluster) error {
	if r, _ := podnode.Reserved(n.job, cluster, n.index); r != (podnode.Reservation{}) {
		if _, err := n.Change(ctx, reserve("/etc/default/kubelet", r)); err != nil {
			return err
		}
	}
	config, err := n.containerdConfig(ctx)
	if err != nil {
		return err
	}
	files := podnode.Files(n.job, podnode.Name(n.index))
	if len(files) == 0 && config == "" {
		return nil
	}
	command := sshconn.Command{Name: "customize", Script: customizeScript, Vars: map[string]string{
		"containerd_config": config, "unsuitable": strconv.Itoa(exitUnsuitable),
	}}
	for _, f := range files {
		command.Args = append(command.Args, f.Path, strconv.FormatInt(int64(f.Mode), 8), base64.StdEncoding.EncodeToString(f.Data))
	}
	_, err = n.Change(ctx, command)
	if exit, ok := errors.AsType[*sshconn.ExitError](err); ok && exit.Code == exitUnsuitable {
		return step.UserError("%s", exit.Excerpt())
	}
	return err
}

func reserve(defaults string, r podnode.Reservation) sshconn.Command {
	return sshconn.Command{Name: "reserve resources", Script: reserveScript, Vars: map[string]string{
		"defaults": defaults, "more_memory": strconv.FormatInt(r.MoreKiB, 10), "more_cpu": strconv.FormatInt(r.MoreMilliCPU, 10), "others": r.Others,
	}}
}

// containerdConfig returns the node's patched config.toml, or nothing if it stays as it is.
func (n *node) containerdConfig(ctx context.Context) (string, error) {
	if !podnode.ChangesContainerdConfig(n.job) {
		return "", nil
	}
	current, err := n.Run(ctx, sshconn.Command{Name: "read containerd's configuration", Script: "cat /etc/containerd/config.toml"})
	if err != nil {
		return "", err
	}
	config, err := podnode.ContainerdConfig(n.job, current)
	if err != nil {
		return "", step.UserError("template.pod.%w", err)
	}
	return config, nil
}
