//go:build e2e

package install

import (
	"path/filepath"
	"strings"

	"github.com/google/go-cmp/cmp"
	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	"sigs.k8s.io/yaml"

	"opdev.io/guestcluster/test/rig/builds"
)

// installWithKrew installs the plugin from the release's krew manifest and archive, and runs it.
func (u user) installWithKrew() {
	u.run(`export KREW_ROOT=$HOME/.krew KREW_NO_UPGRADE_CHECK=1 PATH=$HOME/.krew/bin:$PATH
		krew='`+compiledProgram(u.t, builds.Krew)+`'
		"$krew" install --manifest krew/guestcluster.yaml --archive kubectl-guestcluster_v0.1.0_linux_amd64.tar.gz`,
		"Installed plugin: guestcluster")
	u.run("PATH=$HOME/.krew/bin:$PATH kubectl guestcluster version", `v0\.1\.0`)
}

// generateWithClusterctl lets clusterctl render the provider and a cluster from the release's provider repository.
// The stage capi creates a cluster from the same templates.
func (u user) generateWithClusterctl() {
	u.run(`url=$PWD/clusterctl/infrastructure-guestcluster/latest/infrastructure-components.yaml
		echo "providers: [{name: guestcluster, type: InfrastructureProvider, url: $url}]" >clusterctl.yaml`)
	generate := "CLUSTERCTL_DISABLE_VERSIONCHECK=true '" + compiledProgram(u.t, builds.Clusterctl) + "' generate "
	const provider = " --config clusterctl.yaml --infrastructure guestcluster:v0.1.0"
	const images = ` | grep -oE '[^ ]+@sha256:[0-9a-f]+' | sort -u`

	want := u.run("cat release.yaml"+images, "/controller", "/steps")
	got := u.run(generate + "provider" + provider + images)
	if got != want {
		u.t.Errorf("the provider has these images:\n%swant those of release.yaml:\n%s", got, want)
	}
	u.run("HOST_INVENTORY=lab "+generate+"cluster demo --target-namespace clusters --kubernetes-version v1.38.0"+provider,
		"kind: SSHCluster\n", "kind: SSHMachineTemplate\n", "name: lab\n")
}

// resolveTektonBundle reads each Task from the release's bundle with the code of Tekton's bundles resolver.
// The stage remote runs the Tasks of such a bundle.
func (u user) resolveTektonBundle() {
	resolver := filepath.Join(u.dir, "resolvetask")
	inRepository(u.t).run("go build -o '" + resolver + "' ./test/install/resolvetask")

	reference := strings.TrimSpace(u.run("cat tekton-bundle.txt", "@sha256:"))
	for _, name := range []string{"acquire-cluster", "release-cluster", "load-image"} {
		resolved := u.run("./resolvetask " + reference + " " + name)
		var want, got pipelinev1.Task
		must(u.t, yaml.UnmarshalStrict([]byte(u.run("cat "+name+".yaml", "name: "+name)), &want))
		must(u.t, yaml.UnmarshalStrict([]byte(resolved), &got))
		diff := cmp.Diff(want, got)
		if diff != "" {
			u.t.Errorf("the bundle's Task differs from %s.yaml (-want +got):\n%s", name, diff)
		}
	}
}
