//go:build e2e

package install

import (
	"context"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"opdev.io/guestcluster/test/internal/manual"
	"opdev.io/guestcluster/test/internal/server"
	"opdev.io/guestcluster/test/rigtest"
)

const (
	guestNamespaces = `NAME.*\ndefault .*\n(guestcluster-probe-.*\n)*kube-node-lease`
	unprivileged    = "start/quickstart-unprivileged"
	boundLease      = `first +Bound`
	// resetRig is a maintainer's script that lacks its last word: whether the rig plays OpenShift.
	resetRig = `"$RIG" exec -- hack/uninstall.sh --yes --purge; "$RIG" exec -- kubectl delete namespace ci clusters --ignore-not-found; "$RIG" openshift `
)

// user has one empty directory inside the rig's network.
type user struct {
	shell
	rig *rigtest.Rig
	dir string
}

func newUser(t *testing.T, rig *rigtest.Rig) user {
	dir := t.TempDir()
	return user{shell{t, []string{rig.Program(), "exec", "--", "env", "--chdir=" + dir}}, rig, dir}
}

// newMaintainer returns a shell in the repository, in which make release pushes to the rig and writes dist.
func newMaintainer(t *testing.T, rig *rigtest.Rig, dist string) shell {
	return inRepository(t, "--unset=KO_DOCKER_REPO", "RIG="+rig.Program(), "DIST="+dist)
}

func TestInstall(t *testing.T) {
	rig, err := rigtest.Connect()
	must(t, err)
	dist := filepath.Join(t.TempDir(), "dist")
	maintainer := func(t *testing.T) shell { return newMaintainer(t, rig, dist) }
	maintainer(t).run(`"$RIG" pods prepare`)
	maintainer(t).run("make release VERSION=v0.1.0 PLATFORMS=linux/amd64")
	t.Cleanup(func() { maintainer(t).run(resetRig + "yes") })
	t.Run("cluster-bootstrap", func(t *testing.T) { maintainer(t).runReleasedBootstrap() })
	reader := func(t *testing.T) user { return newUser(t, rig).withOnly(dist, "cat", "grep", "sort") }
	t.Run("krew", func(t *testing.T) { reader(t).installWithKrew() })
	t.Run("clusterctl", func(t *testing.T) { reader(t).generateWithClusterctl() })
	t.Run("Tekton bundle", func(t *testing.T) { reader(t).resolveTektonBundle() })
	for _, c := range []struct {
		name, openShift string
		scenario        func(user)
	}{
		{"pods from a release", "no", func(u user) { u.withOnly(dist).podsFromRelease() }},
		{"pods on OpenShift", "yes", func(u user) { u.withOnly(dist).podsOnOpenShift() }},
		{"release", "no", func(u user) { u.withOnly(dist).fromRelease() }},
		{"clone", "no", user.fromClone},
		{"helm", "yes", func(u user) { u.withOnly(dist).withHelm() }},
		{"login registry", "no", func(u user) { u.withOnly(dist).fromPrivateRegistry() }},
		{"OpenShift and kubectl delete", "yes", func(u user) { u.withOnly(dist).recoverOnOpenShift() }},
	} {
		t.Run(c.name, func(t *testing.T) {
			maintainer(t).run(resetRig + c.openShift)
			c.scenario(newUser(t, rig))
		})
	}
}

// withOnly leaves the user the files of a release, kubectl and a few standard programs.
func (u user) withOnly(dist string, programs ...string) user {
	must(u.t, os.CopyFS(u.dir, os.DirFS(dist)))
	home, kubectl := u.t.TempDir(), strings.TrimSpace(u.run("command -v kubectl"))
	path := onlyPrograms(u.t, kubectl, append(programs, "bash", "cut", "sleep", "sha256sum", "mkdir", "tar", "gzip")...)
	u.prefix = append(u.prefix, "HOME="+home, "PATH="+path+":"+home+"/.local/bin")
	u.expect(1, "", "command -v go ko git")
	return u
}

// doc returns the sh blocks of a section of the manual.
func (u user) doc(page, heading string) []string {
	u.t.Helper()
	return docBlocks(u.t, page, heading)
}

func docBlocks(t *testing.T, page, heading string) []string {
	t.Helper()
	return manual.Blocks(t, filepath.Join(server.Root(), "docs", page+".md"), heading, "sh")
}

func (u user) fromRelease() {
	u.expect(1, "", "kubectl get crd routes.route.openshift.io", "NotFound")
	u.run(`kubectl create namespace ci; kubectl create namespace clusters
		kubectl create serviceaccount pipeline -n ci; kubectl create secret generic mine -n clusters --from-literal=a=b`)
	assertRestored := remember(u.t, u.rig)
	verify, _, _ := strings.Cut(u.doc("install/manifests", "Install a release")[0], " &&\n")
	u.run(strings.Replace(verify, "--quiet", "", 1), "release.yaml: OK", "admission-policy.yaml: OK", "check-crds.sh: OK", "apply-policy.sh: OK",
		"quickstart.yaml: OK", "quickstart-pods.yaml: OK", "uninstall.sh: OK")
	u.run(u.doc(unprivileged, "Get a kubeconfig")[0])
	u.run(bothPolicies)
	u.run("kubectl logs -n guestcluster-system deployment/guestcluster-controller", `Starting \S+ v0\.1\.0\n`)
	u.connectThroughPortForward()
	u.runPipeline(".")

	u.run(u.doc("install/manifests", "Install the plugin")[0], `v0\.1\.0`)
	u.run(u.doc(unprivileged, "Use the plugin")[0], guestNamespaces)
	u.run(u.doc("install/manifests", "Prepare namespaces")[0], "guestcluster-ci created")

	u.run(u.doc("install/uninstall", "Preview")[0], boundLease, "Task ci/acquire-cluster")
	remove := u.doc("install/uninstall", "Remove everything")[0]
	u.expect(0, "yes\n", remove, boundLease)
	assertRestored()
	u.run(remove, "nothing to remove")
}

func (u user) connectThroughPortForward() {
	blocks := u.doc(unprivileged, "Connect")
	ctx, cancel := context.WithCancel(u.t.Context())
	defer cancel()
	forward := u.command(ctx, blocks[1])
	forward.Stderr = os.Stderr
	must(u.t, forward.Start())
	defer func() { cancel(); _ = forward.Wait() }()
	must(u.t, rigtest.Wait(ctx, "the forwarded API", time.Minute, func(ctx context.Context) (bool, string, error) {
		out, _ := u.command(ctx, blocks[2]).CombinedOutput()
		return regexp.MustCompile(guestNamespaces).Match(out), string(out), nil
	}))
}

// runPipeline is the main job: the test changes the leased cluster only, and the release Task ends the lease.
func (u user) runPipeline(dir string) {
	u.run("cd "+dir+"\n"+u.doc(unprivileged, "Run a pipeline")[0], "namespace/hello created")
	u.expect(1, "", "kubectl get namespace hello", "NotFound")
	u.run(`kubectl wait clusterleases -n guestcluster-quickstart --field-selector metadata.name!=first \
		--for=jsonpath='{.status.conditions[?(@.type=="Bound")].reason}'=Released`)
}

// fromClone installs the last commit, without uncommitted changes.
func (u user) fromClone() {
	assertRestored := remember(u.t, u.rig)
	u.run("git clone --quiet 'file://" + u.rig.Root + "' .")
	u.run(strings.Join(u.doc("install/manifests", "Install from a checkout"), ""))
	u.run(bothPolicies)
	u.run("kubectl wait -n guestcluster-quickstart pipelinerun --all --for=condition=Succeeded --timeout=0")
	u.runPipeline("examples/quickstart/first")
	u.run("kubectl apply -f examples/crc/namespace.yaml -f examples/ci-namespace.yaml; kubectl apply -n ci -f tasks/lessee")
	u.run("make quickstart-pods ON=")
	u.run("make undeploy ON=", boundLease, `namespace "guestcluster-system" deleted`, `namespace "guestcluster-bundles" deleted`)
	// make undeploy leaves the opt-ins.
	u.run("hack/uninstall.sh --yes", "RoleBinding clusters/guestcluster-namespace", "Task ci/acquire-cluster", "namespace/clusters unlabeled")
	u.run("kubectl delete namespace ci clusters")
	assertRestored()
}

func (u user) recoverOnOpenShift() {
	assertRestored := remember(u.t, u.rig)
	u.run(u.doc("install/manifests", "Install a release")[0])
	u.run(u.doc(unprivileged, "Get a kubeconfig")[0])
	u.run(u.doc(unprivileged, "Connect")[0], guestNamespaces)
	u.runPipeline(".")
	u.run(u.doc(unprivileged, "Clean up")[0])
	u.run(u.doc(unprivileged, "Get a kubeconfig")[0])

	recovery := u.doc("install/uninstall", "Recover from kubectl delete")
	u.undoDeletion(recovery[0])

	// Without the policy, as on Kubernetes 1.29, only an uninstallation remains.
	u.run("kubectl delete -f admission-policy.yaml\n" + until("kubectl delete namespace guestcluster-system --dry-run=server"))
	u.run("kubectl delete -f release.yaml --ignore-not-found --wait=false")
	u.expect(1, "", "bash uninstall.sh --yes", "controller is not running")
	u.run(u.doc(unprivileged, "Connect")[0], guestNamespaces)
	u.expect(0, "yes\n", strings.Join(recovery[1:], ""))
	assertRestored()
}

// undoDeletion deletes the release while the quickstart's lease is bound and a bundle is Ready.
func (u user) undoDeletion(recovery string) {
	u.run(trustRigMirror + "; kubectl apply -f examples/crc/bundle.yaml; " + bundleReady)
	volume, bound := u.run(goldenVolume, `^\S+ Bound $`), u.run(firstLease, `^Bound \S+$`)

	u.expect(1, "", "kubectl delete -f release.yaml", `"guestcluster-controller" deleted`, "apply the same manifests again")
	u.run(until(`[ -z "$(kubectl get pods -n guestcluster-system -o name)" ]`))
	u.run(u.doc(unprivileged, "Connect")[0], guestNamespaces)

	u.run(recovery)
	// A further lease shows that the new controller has started its work.
	u.runPipeline(".")
	u.run(firstLease, "^"+bound+"$")
	u.run(u.doc(unprivileged, "Connect")[0], guestNamespaces)
	u.run(goldenVolume, "^"+volume+"$")
	u.run(bundleReady + "; kubectl delete -f examples/crc/bundle.yaml --timeout=5m")
}
