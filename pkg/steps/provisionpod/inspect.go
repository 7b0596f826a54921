package provisionpod

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"net/netip"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"opdev.io/guestcluster/internal/base/manifest"
	"opdev.io/guestcluster/internal/host/kubeadm"
	"opdev.io/guestcluster/internal/host/podjob"
	"opdev.io/guestcluster/internal/host/podnode"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/steps/internal/formcluster"
	"opdev.io/guestcluster/pkg/steps/internal/sshconn"
	"opdev.io/guestcluster/pkg/steps/step"
)

//go:embed scripts/inspect.sh
var inspectScript string

const (
	exitUnsuitable = 84
	storageFile    = "/kind/manifests/default-storage.yaml"
	// bootInotify is the part of podnode.InotifyInstances that a booted node already holds.
	bootInotify = 8
)

// facts are what a booted node says of itself.
type facts struct{ version, resolvers, storage string }

func (n *node) inspect(ctx context.Context, all []*node) error {
	routed := n.job.Template.CNI != v1alpha1.PodCNINone
	command := sshconn.Command{Name: "inspect", Script: podnode.InotifyScript + inspectScript, Args: []string{"ip", "ss", "flock"}, Vars: map[string]string{
		"storage": "", "inotify": strconv.Itoa(n.inotifyNeed(all)), "tunnel": strconv.FormatBool(routed && len(all) > 1), "unsuitable": strconv.Itoa(exitUnsuitable),
	}}
	if routed {
		command.Args = append(command.Args, "bridge", "/opt/cni/bin/ptp", "/opt/cni/bin/host-local", "/opt/cni/bin/portmap")
	}
	if n.index == 0 && n.job.Template.Storage == v1alpha1.StorageLocalPath {
		command.Args, command.Vars["storage"] = append(command.Args, storageFile), storageFile
	}
	out, err := n.Run(ctx, command)
	if exit, ok := errors.AsType[*sshconn.ExitError](err); ok && exit.Code == exitUnsuitable {
		return step.UserError("%s", exit.Excerpt())
	}
	if err != nil {
		return err
	}
	version, out, _ := strings.Cut(out, "\x00")
	n.facts.resolvers, n.facts.storage, _ = strings.Cut(out, "\x00")
	if n.facts.version = strings.TrimSpace(version); n.facts.version == "" {
		return step.UserError("the image is not a node image: /kind/version is empty; use docker.io/kindest/node")
	}
	return nil
}

// inotifyNeed returns what all nodes on a machine still need if this is the first of them, or else zero.
func (n *node) inotifyNeed(all []*node) (need int) {
	for _, other := range all {
		if other.seen.Spec.NodeName != n.seen.Spec.NodeName {
			continue
		}
		if other.index < n.index {
			return 0
		}
		need += podnode.InotifyInstances(other.index) - bootInotify
	}
	return need
}

// complete adds what the inspected nodes determine.
func complete(b *formcluster.Booted, job *podjob.Job, nodes []*node) (err error) {
	first := nodes[0].facts
	if b.Cluster, err = podnode.Cluster(job, first.version); err != nil {
		return err
	}
	for _, n := range nodes {
		if n.facts.version != first.version {
			return fmt.Errorf("image %s has Kubernetes %s on one management node and %.40q on another; name the image by its digest", job.Template.Image, first.version, n.facts.version)
		}
		if err := podnode.CheckRanges(b.Cluster, n.neighbours()); err != nil {
			return err
		}
		b.Nodes = append(b.Nodes, formcluster.BootedNode{Name: podnode.Name(n.index), Pod: n.pod, Address: n.address, Shell: n})
	}
	if job.Template.Storage != v1alpha1.StorageLocalPath {
		return nil
	}
	// The template's manifests come later, so they can change the provisioner.
	storage, err := manifest.Parse(map[string]string{storageFile: first.storage})
	b.Manifests = append(storage, b.Manifests...)
	return err
}

// warnOfNameServers names the first node that has only IPv6 name servers, which the guest's IPv4 pods cannot reach.
// It does not fail, because many tests need no outside names.
func warnOfNameServers(cluster *kubeadm.Cluster, nodes []*node) {
	isIPv4 := func(server string) bool { return !strings.Contains(server, ":") }
	for _, n := range nodes {
		name, servers := podnode.Name(n.index), strings.Fields(n.facts.resolvers)
		onlyIPv6 := len(servers) > 0 && !slices.ContainsFunc(servers, isIPv4)
		if onlyIPv6 && !cluster.SetsResolvConf(name, n.index > 0) {
			fmt.Fprintf(n.Progress, "warning: node %s has only IPv6 name servers (%s), so pods resolve no outside name; "+
				"put an IPv4 name server in a file of template.pod.files, and name that file as the kubelet's resolvConf "+
				"in template.pod.kubeadmPatches\n", name, strings.Join(servers, ", "))
			return
		}
	}
}

// neighbours returns the addresses that show the management cluster's networks to a node.
func (n *node) neighbours() []podnode.Outside {
	known := []podnode.Outside{{What: "pod " + n.pod, Address: n.address}}
	add := func(what, text string) {
		if address, err := netip.ParseAddr(text); err == nil {
			known = append(known, podnode.Outside{What: what, Address: address})
		}
	}
	for resolver := range strings.FieldsSeq(n.facts.resolvers) {
		add("its DNS server", resolver)
	}
	if api, err := url.Parse(n.Config.Host); err == nil {
		add("its API server", api.Hostname())
	}
	add("its node "+n.seen.Spec.NodeName, n.seen.Status.HostIP)
	return known
}
