//go:build e2e

package install

import (
	"net/http"
	"strings"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-containerregistry/pkg/authn"
	"github.com/google/go-containerregistry/pkg/v1/remote"
	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	"github.com/tektoncd/pipeline/pkg/resolution/resolver/bundle"
	"sigs.k8s.io/yaml"

	"opdev.io/guestcluster/test/rig/builds"
	"opdev.io/guestcluster/test/rig/confine"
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
	u.run("HOST_INVENTORY=lab "+generate+"cluster demo --target-namespace clusters --kubernetes-version v1.36.3"+provider,
		"kind: SSHCluster\n", "kind: SSHMachineTemplate\n", "name: lab\n")
}

// resolveTektonBundle reads each Task from the release's bundle with the code of Tekton's bundles resolver.
// The stage remote runs the Tasks of such a bundle.
func (u user) resolveTektonBundle() {
	// The resolver always uses the default transport, and the registry is reachable only in the rig's network.
	original := remote.DefaultTransport
	remote.DefaultTransport = &http.Transport{DialContext: confine.DefaultState().Dial}
	defer func() { remote.DefaultTransport = original }()

	reference := strings.TrimSpace(u.run("cat tekton-bundle.txt", "@sha256:"))
	for _, name := range []string{"acquire-cluster", "release-cluster", "load-image"} {
		request := bundle.RequestOptions{Bundle: reference, EntryName: name, Kind: "task"}
		entry, err := bundle.GetEntry(u.t.Context(), authn.NewMultiKeychain(), request)
		must(u.t, err)
		var want, got pipelinev1.Task
		must(u.t, yaml.UnmarshalStrict([]byte(u.run("cat "+name+".yaml", "name: "+name)), &want))
		must(u.t, yaml.UnmarshalStrict(entry.Data(), &got))
		diff := cmp.Diff(want, got)
		if diff != "" {
			u.t.Errorf("the bundle's Task differs from %s.yaml (-want +got):\n%s", name, diff)
		}
	}
}
