//go:build integration || e2e

package bootstrap

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"opdev.io/guestcluster/test/rig/apiserver"
)

type files map[string]string

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func output(t testing.TB, cmd *exec.Cmd) string {
	t.Helper()
	var stderr strings.Builder
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s%s", cmd, err, out, &stderr)
	}
	return strings.TrimSpace(string(out))
}

func (f files) write(t testing.TB, dir string) {
	for name, text := range f {
		file := filepath.Join(dir, name)
		must(t, os.MkdirAll(filepath.Dir(file), 0o755))
		must(t, os.WriteFile(file, []byte(text), 0o644))
	}
}

func read(t testing.TB, file string) string {
	data, err := os.ReadFile(file)
	must(t, err)
	return string(data)
}

func build(t testing.TB, dir string) string {
	binary := filepath.Join(dir, "cluster-bootstrap")
	cmd := exec.Command("go", "build", "-ldflags=-s -w", "-o", binary, "opdev.io/guestcluster/cmd/cluster-bootstrap")
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0")
	output(t, cmd)
	return binary
}

// operatorCRD reads a CRD of OpenShift's release payload.
func operatorCRD(t testing.TB, resource string) string {
	module := output(t, exec.Command("go", "list", "-f", "{{.Module.Dir}}", "github.com/openshift/api/operator/v1"))
	found, err := filepath.Glob(module + "/payload-manifests/crds/*_" + resource + ".crd.yaml")
	if len(found) != 1 {
		t.Fatalf("CRDs for %s: %v, %v", resource, found, err)
	}
	return read(t, found[0])
}

func object(apiVersion, kind, namespace, name, rest string) string {
	return fmt.Sprintf("---\napiVersion: %s\nkind: %s\nmetadata: {namespace: %q, name: %s}\n%s\n", apiVersion, kind, namespace, name, rest)
}

func clusterConfig(namespace string, replicas int) string {
	return object("v1", "ConfigMap", namespace, "cluster-config-v1", fmt.Sprintf("data: {install-config: 'controlPlane: {replicas: %d}'}", replicas))
}

// cluster is an API server that already runs; no kubelet reads the static pods.
type cluster struct {
	*apiserver.Server
	t                   testing.TB
	binary, kube, cache string
}

func newCluster(t testing.TB) *cluster {
	c := newServer(t)
	c.binary = build(t, t.TempDir())
	return c
}

func newServer(t testing.TB) *cluster {
	server, err := apiserver.Start(t.Context(), apiserver.Options{Log: t.Logf})
	must(t, err)
	t.Cleanup(func() { must(t, server.Stop()) })
	kubectl, err := apiserver.Kubectl(t.Context())
	must(t, err)
	return &cluster{Server: server, t: t, kube: filepath.Dir(kubectl), cache: t.TempDir()}
}

func (c *cluster) assets(manifests files) string {
	dir := c.t.TempDir()
	files{
		"auth/kubeconfig-loopback":      read(c.t, c.Kubeconfig),
		"tls/ca.crt":                    string(c.Config.CAData),
		"bootstrap-manifests/api.yaml":  object("v1", "Pod", "kube-system", "api", ""),
		"manifests/cluster-config.yaml": clusterConfig("kube-system", 1),
	}.write(c.t, dir)
	manifests.write(c.t, dir+"/manifests")
	return dir
}

func (c *cluster) start(assets string, flags ...string) *exec.Cmd {
	etc := c.t.TempDir()
	return exec.CommandContext(c.t.Context(), c.binary, append([]string{
		"start", "--asset-dir=" + assets, "--kubernetes-dir=" + etc, "--pod-manifest-path=" + etc + "/manifests",
		"--temporary-api=" + strings.TrimPrefix(c.Config.Host, "https://"), "--required-pods=", "--tear-down-early=false", "--assets-create-timeout=2m",
	}, flags...)...)
}

func (c *cluster) kubectl(args ...string) *exec.Cmd {
	return exec.CommandContext(c.t.Context(), c.kube+"/kubectl", append(args, "--kubeconfig="+c.Kubeconfig, "--cache-dir="+c.cache)...)
}
