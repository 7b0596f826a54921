//go:build linux

package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"

	"opdev.io/guestcluster/test/rig/builds"
	"opdev.io/guestcluster/test/rig/confine"
	"opdev.io/guestcluster/test/rig/images"
)

const (
	capiProviderCRD = "crd/providers.clusterctl.cluster.x-k8s.io"
	// capiSelector selects the objects of capiProviders.
	capiSelector = "--selector=cluster.x-k8s.io/provider in (cluster-api,bootstrap-kubeadm,control-plane-kubeadm)"
)

func (r *rig) clusterAPI(ctx context.Context, args []string) error {
	action, ok := map[string]func(context.Context) error{
		"prepare": r.prepareClusterAPI, "up": r.installClusterAPI, "down": r.removeClusterAPI,
	}[strings.Join(args, " ")]
	if !ok {
		return errors.New("usage: rig capi prepare | up | down")
	}
	if _, running := r.state.Pid(); !running {
		return confine.ErrDown
	}
	return action(ctx)
}

// prepareClusterAPI builds clusterctl and a local repository of the providers. It starts nothing.
func (r *rig) prepareClusterAPI(ctx context.Context) error {
	dir, err := r.builder.Ensure(ctx, builds.Clusterctl)
	if err != nil {
		return err
	}
	for _, provider := range capiProviders {
		if err := r.publishProvider(ctx, provider); err != nil {
			return fmt.Errorf("publish provider %s: %w", provider.label, err)
		}
	}
	return errors.Join(r.pushPodNetwork(ctx), r.configureClusterctl(filepath.Join(dir, builds.Clusterctl.Name)))
}

func (r *rig) pushPodNetwork(ctx context.Context) error {
	dir, err := r.builder.Ensure(ctx, builds.PodNetwork)
	if err != nil {
		return err
	}
	image, err := images.Spec{BusyBox: true, Files: map[string]string{"/podnetwork": filepath.Join(dir, builds.PodNetwork.Name)}}.Build()
	if err != nil {
		return err
	}
	return r.images.Push(ctx, image, registryAddress+"/podnetwork:latest")
}

func (r *rig) installClusterAPI(ctx context.Context) error {
	if err := r.prepareClusterAPI(ctx); err != nil {
		return err
	}
	for _, verb := range [][]string{{"apply"}, {"wait", "--for=condition=Established"}} {
		if _, err := r.kubectl(ctx, manifest("cert-manager-kinds.yaml"), append(verb, "-f", "-")...); err != nil {
			return err
		}
	}
	r.log("install Cluster API")
	install := exec.CommandContext(ctx, r.state.Path("bin", "clusterctl"), "init", "--kubeconfig="+r.state.Path("kubeconfig"),
		"--core=cluster-api", "--bootstrap=kubeadm", "--control-plane=kubeadm")
	if out, err := install.CombinedOutput(); err != nil {
		return fmt.Errorf("clusterctl init: %w: %s", err, bytes.TrimSpace(out))
	}
	// The next clusterctl init fails while its test namespace is terminating.
	if _, err := r.kubectl(ctx, nil, "wait", "--for=delete", "--timeout=5m", "namespace/cert-manager-test"); err != nil {
		return err
	}
	if _, err := r.kubectl(ctx, nil, "wait", "--for=condition=Available", "--timeout=5m", "deployments", "--all-namespaces", capiSelector); err != nil {
		return err
	}
	r.log("Cluster API is ready")
	return nil
}

// removeClusterAPI leaves Guestcluster installed. clusterctl delete --include-crd
// is not used: with several providers, it fails on the kinds that it has just deleted.
func (r *rig) removeClusterAPI(ctx context.Context) error {
	const clusters = "clusters.cluster.x-k8s.io"
	found, err := r.kubectl(ctx, nil, "get", "--ignore-not-found", "crd/"+clusters)
	if len(found) > 0 {
		found, err = r.kubectl(ctx, nil, "get", "--all-namespaces", clusters)
	}
	if err != nil {
		return err
	}
	if len(found) > 0 {
		return fmt.Errorf("the rig still has Clusters: delete them first\n%s", found)
	}
	for _, objects := range [][]string{
		{capiProviderCRD}, {"-f", "-"}, {"crds", capiSelector},
		{"mutatingwebhookconfigurations,validatingwebhookconfigurations,namespaces,clusterroles,clusterrolebindings", capiSelector},
	} {
		if _, err := r.kubectl(ctx, manifest("cert-manager-kinds.yaml"), append([]string{"delete", "--ignore-not-found", "--timeout=5m"}, objects...)...); err != nil {
			return err
		}
	}
	r.log("Cluster API is removed")
	return nil
}
