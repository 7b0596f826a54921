//go:build linux

package main

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"

	"opdev.io/guestcluster/test/rig/builds"
	"opdev.io/guestcluster/test/rig/confine"
	"opdev.io/guestcluster/test/rig/mirror"
	"opdev.io/guestcluster/test/rig/node"
)

const systemPath = "/usr/sbin:/usr/bin:/sbin:/bin"

func service(binary string, args []string, env ...string) confine.Service {
	return confine.Service{Name: args[0], Path: binary, Args: args, Env: env}
}

func (r *rig) startControlPlane(ctx context.Context, c *compiling) error {
	etcd, err := c.program(ctx, builds.Etcd)
	if err != nil {
		return err
	}
	kube, err := c.program(ctx, builds.Kube)
	if err != nil {
		return err
	}
	if err := r.link(kube, builds.Kube.Links...); err != nil {
		return err
	}
	if err := r.link(etcd, "etcd"); err != nil {
		return err
	}
	r.log("start the control plane")
	return r.state.Run(
		service(etcd, r.plan.EtcdArgs()),
		service(kube, r.plan.APIServerArgs()),
		service(kube, r.plan.ControllerManagerArgs(r.config("controllers.kubeconfig"))),
		service(kube, r.plan.SchedulerArgs(r.config("scheduler.kubeconfig"))))
}

func (r *rig) startNode(ctx context.Context, c *compiling) error {
	kube, kubeErr := c.program(ctx, builds.Kube)
	dns, dnsErr := c.program(ctx, builds.CoreDNS)
	if err := cmp.Or(kubeErr, dnsErr); err != nil {
		return err
	}
	if err := r.startKubelet(ctx, c, "--kubeconfig="+r.config("node.kubeconfig")); err != nil {
		return err
	}
	return r.state.Run(
		service(kube, []string{"kube-proxy", "--config=" + r.config("proxy.yaml")}, "PATH="+systemPath),
		service(dns, []string{"coredns", "-conf=" + r.config("Corefile")}, "COREFILE="+sum(r.config("Corefile"))))
}

// startKubelet writes the node's configuration, and starts containerd and the kubelet.
func (r *rig) startKubelet(ctx context.Context, c *compiling, flags ...string) error {
	programs := map[string]string{}
	for _, p := range builds.Node {
		file, err := c.program(ctx, p)
		if err != nil {
			return err
		}
		programs[p.Name] = file
	}
	if err := node.Write(r.values(programs["runc"])); err != nil {
		return err
	}
	path := fmt.Sprintf("PATH=%s:%s:%s", filepath.Dir(programs["containerd-shim-runc-v2"]), filepath.Dir(programs["runc"]), systemPath)
	r.log("start the node")
	return r.state.Run(
		service(programs["containerd"], []string{"containerd", "--config=" + r.config("containerd.toml")}, path, "CONFIG="+sum(r.config("containerd.toml"))),
		service(programs["kube"], append([]string{
			"kubelet", "--config=" + r.config("kubelet.yaml"),
			"--hostname-override=" + confine.NodeName, "--node-ip=" + confine.NodeIP, "--root-dir=/var/lib/kubelet",
		}, flags...), path))
}

func (r *rig) values(runc string) node.Values {
	return node.Values{
		State: r.state, NodeIP: confine.NodeIP, NodeName: confine.NodeName, CgroupRoot: r.state.CgroupRoot(),
		Registry: registryAddress, PauseImage: pauseImage, Runc: runc, IngressDomain: ingressDomain,
		MirrorIP: mirror.Address, MirrorHosts: mirror.Hosts, PodIPv6: !r.real(),
	}
}

func (r *rig) config(name string) string { return r.state.Path("config", name) }
