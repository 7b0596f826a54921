package capi

import (
	"context"
	_ "embed"
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"opdev.io/guestcluster/test/rig/hosts"
	"opdev.io/guestcluster/test/rigtest"
)

//go:embed kustomization.yaml
var kustomization string

// PodNetwork has the manifests of a pod network for clusters on test hosts.
//
//go:embed podnetwork.yaml
var PodNetwork string

// Variables returns the values of a cluster template's variables for the hosts of a pool, as NAME=VALUE.
func Variables(pool *rigtest.HostPool) []string {
	return []string{
		"HOST_INVENTORY=" + pool.Inventory.Name, "IMAGE_REPOSITORY=" + hosts.ImageRepository,
		"POD_CIDR=" + hosts.PodCIDR, "SERVICE_CIDR=" + hosts.ServiceCIDR,
	}
}

// ForTestHosts adds what kubeadm needs on test hosts to the manifests of a cluster or to a cluster template.
// It then applies further patches, which are entries of a kustomization's list of patches.
func ForTestHosts(ctx context.Context, rig *rigtest.Rig, manifests, patches string) (string, error) {
	dir, err := os.MkdirTemp("", "cluster")
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(dir)
	components := ""
	for _, patch := range hosts.KubeadmPatches {
		if !strings.Contains(patch, "kubeadm.k8s.io") {
			components += "\n---\n" + patch
		}
	}
	// The kustomization appends to two lists, which only some flavors have.
	const config = "\n  kubeadmConfigSpec:\n"
	if !strings.Contains(manifests, "preKubeadmCommands:") {
		manifests = strings.Replace(manifests, config, config+"    files: []\n    preKubeadmCommands: []\n", 1)
	}
	overlay := strings.ReplaceAll(kustomization, "COMPONENTS", strconv.Quote(components)) + patches
	err = errors.Join(os.WriteFile(filepath.Join(dir, "cluster.yaml"), []byte(manifests), 0o600),
		os.WriteFile(filepath.Join(dir, "kustomization.yaml"), []byte(overlay), 0o600))
	if err != nil {
		return "", err
	}
	return rig.Exec(ctx, "", "kubectl", "kustomize", dir)
}
