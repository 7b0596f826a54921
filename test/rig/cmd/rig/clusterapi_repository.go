//go:build linux

package main

import (
	"bytes"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"opdev.io/guestcluster/test/rig/builds"
	"opdev.io/guestcluster/test/rig/images"
	"opdev.io/guestcluster/test/rig/pki"
)

// capiRepository is clusterctl's local repository in the rig's state.
const capiRepository = "clusterctl"

// capiProvider has clusterctl's label, the directory in the module and the prefix of object names.
type capiProvider struct{ label, dir, prefix string }

var capiProviders = []capiProvider{
	{"cluster-api", "core", "capi"},
	{"bootstrap-kubeadm", "bootstrap/kubeadm", "capi-kubeadm-bootstrap"},
	{"control-plane-kubeadm", "controlplane/kubeadm", "capi-kubeadm-control-plane"},
}

// webhookService matches where cert-manager injects a CA, in kustomize's output.
var webhookService = regexp.MustCompile(`(clientConfig:\n)( +)(service:\n)`)

// publishProvider pushes a provider's image and writes its manifests, unless they are current.
func (r *rig) publishProvider(ctx context.Context, p capiProvider) error {
	program := builds.ClusterAPI(p.prefix+"-manager", p.dir)
	built, err := r.builder.Ensure(ctx, program)
	if err != nil {
		return err
	}
	source, err := r.builder.ModuleFiles(ctx, program, builds.ClusterAPIModule)
	if err != nil {
		return err
	}
	dir := r.state.Path(capiRepository, p.label, builds.ClusterAPIVersion)
	upstream, err := filepath.Rel(dir, filepath.Join(source, p.dir, "config", "default"))
	if err != nil {
		return err
	}
	reference := registryAddress + "/cluster-api:" + filepath.Base(built)
	overlay := []byte(strings.NewReplacer("UPSTREAM", upstream, "PREFIX", p.prefix, "IMAGE", reference).Replace(string(manifest("capi-kustomization.yaml"))))
	if old, err := os.ReadFile(filepath.Join(dir, "published")); err == nil && bytes.Equal(old, overlay) {
		return nil
	}
	r.log("publish provider %s", p.label)
	image, err := images.Spec{Files: map[string]string{"/manager": filepath.Join(built, program.Name)}}.Build()
	if err != nil {
		return err
	}
	metadata, err := os.ReadFile(filepath.Join(source, "metadata.yaml"))
	if err != nil {
		return err
	}
	if err := errors.Join(r.images.Push(ctx, image, reference), writeIn(dir, "metadata.yaml", metadata),
		writeIn(dir, "kustomization.yaml", overlay), r.writeComponents(ctx, p, dir)); err != nil {
		return err
	}
	return writeIn(dir, "published", overlay)
}

// writeComponents builds the kustomization in dir with a webhook certificate of the rig's CA.
func (r *rig) writeComponents(ctx context.Context, p capiProvider, dir string) error {
	ca, err := pki.NewCA(r.plan.IdentityDir(), "ca")
	if err != nil {
		return err
	}
	authority, err := os.ReadFile(ca.CertFile())
	if err != nil {
		return err
	}
	cert, key, err := ca.Issue(pki.Subject{User: p.prefix, Names: []string{p.prefix + "-webhook-service." + p.prefix + "-system.svc"}})
	if err := errors.Join(err, writeIn(dir, "tls.crt", cert), writeIn(dir, "tls.key", key)); err != nil {
		return err
	}
	components, err := r.kubectl(ctx, nil, "kustomize", dir)
	if err != nil {
		return err
	}
	injection := "${1}${2}caBundle: " + base64.StdEncoding.EncodeToString(authority) + "\n${2}${3}"
	return writeIn(dir, "components.yaml", webhookService.ReplaceAll(components, []byte(injection)))
}

// configureClusterctl puts a clusterctl on the rig's PATH that ignores the user's configuration.
func (r *rig) configureClusterctl(program string) error {
	repository, home := r.state.Path(capiRepository), r.config("clusterctl")
	config := bytes.ReplaceAll(manifest("clusterctl.yaml"), []byte("REPOSITORY"), []byte(repository))
	script := fmt.Appendf(nil, "#!/bin/sh\nHOME=%[1]q XDG_CONFIG_HOME=%[1]q exec %[2]q \"$@\"\n", home, program)
	return errors.Join(writeIn(filepath.Join(home, "cluster-api"), "clusterctl.yaml", config),
		os.WriteFile(r.state.Path("bin", "clusterctl"), script, 0o755))
}

func writeIn(dir, name string, data []byte) error {
	return errors.Join(os.MkdirAll(dir, 0o755), os.WriteFile(filepath.Join(dir, name), data, 0o600))
}
