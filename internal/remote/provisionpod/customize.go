package provisionpod

import (
	"context"
	_ "embed"
	"encoding/base64"
	"errors"
	"strconv"

	"opdev.io/guestcluster/internal/host/kubeadm"
	"opdev.io/guestcluster/internal/host/podnode"
	"opdev.io/guestcluster/internal/remote/sshconn"
	"opdev.io/guestcluster/pkg/steps/step"
)

//go:embed scripts/customize.sh
var customizeScript string

// customize gives a node the template's files, its containerd patches and what its kubeadm patches reserve.
func (n *node) customize(ctx context.Context, cluster *kubeadm.Cluster) error {
	name := podnode.Name(n.index)
	config, err := n.containerdConfig(ctx)
	if err != nil {
		return err
	}
	files, reserved := podnode.Files(n.job, name), cluster.SystemReserved(name, n.index > 0)
	if len(files) == 0 && config+reserved == "" {
		return nil
	}
	command := sshconn.Command{Name: "customize", Script: customizeScript, Vars: map[string]string{
		"containerd_config": config, "reserved": reserved, "unsuitable": strconv.Itoa(exitUnsuitable),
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

// containerdConfig returns the node's patched config.toml, or nothing without patches.
func (n *node) containerdConfig(ctx context.Context) (string, error) {
	if len(n.job.Template.ContainerdPatches) == 0 {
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
