//go:build e2e

package install

import (
	"crypto/rand"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"strings"

	"opdev.io/guestcluster/test/rig/images"
)

const (
	loginHeading = "Use a registry that needs a login"
	bundleReady  = "kubectl wait -f examples/crc/bundle.yaml --for=condition=Ready --timeout=10m"
	goldenVolume = "kubectl get persistentvolumeclaims -n guestcluster-bundles -o 'jsonpath={range .items[*]}{.metadata.uid} {.status.phase} {.metadata.deletionTimestamp}{end}'"
	firstLease   = "kubectl get clusterlease first -n guestcluster-quickstart -o 'jsonpath={.status.phase} {.status.instanceRef.uid}'"
	// The rig's mirror signs its lists with a key of its own.
	trustRigMirror = `kubectl create configmap trusted-keys -n guestcluster-bundles --from-file="$RIG_STATE/bundle/signing-key.asc"`
)

// moveImages makes the files name a repository that needs a login, and saves that login.
// The repository is new, so the node has no image under its name.
func (u user) moveImages(files ...string) (repository string) {
	public := path.Dir(strings.Fields(u.run(`echo "$(<images.txt)"`))[0])
	host, rest, _ := strings.Cut(public, "/")
	repository = path.Join(host, "private-"+strings.ToLower(rand.Text()[:8]), rest)
	for _, file := range files {
		replaceInFile(u.t, filepath.Join(u.dir, file), public+"/", repository+"/")
	}
	login := fmt.Appendf(nil, `{"auths": {%q: {"username": %q, "password": %q}}}`, host, images.PrivateUser, images.PrivatePassword)
	must(u.t, os.WriteFile(filepath.Join(u.dir, "registry.json"), login, 0o600))
	return repository
}

// addLogin creates the pull secret in Guestcluster's namespaces and in these.
func (u user) addLogin(namespaces string) {
	u.run(strings.Replace(u.doc("install/registry", loginHeading)[0], "clusters ci", namespaces, 1))
}

// leaseWithLogin leases from the quickstart's pool, by a manifest and by the Tasks.
func (u user) leaseWithLogin() {
	u.run("kubectl apply -f examples/quickstart/100-namespace.yaml")
	u.addLogin("guestcluster-quickstart")
	u.run(strings.ReplaceAll(u.doc("install/registry", loginHeading)[2], "pipeline -n ci", "quickstart -n guestcluster-quickstart"))
	u.run(u.without(u.doc(unprivileged, "Get a kubeconfig")[0], "release.yaml"))
	u.runPipeline(".")
}

func (u user) fromPrivateRegistry() {
	assertRestored := remember(u.t, u.rig)
	repository := u.moveImages("release.yaml", "quickstart.yaml")
	u.run(`kubectl apply -f release.yaml
		until [[ $(kubectl get pods -n guestcluster-system) =~ ErrImagePull|ImagePullBackOff ]]; do [ $SECONDS -lt 180 ]; sleep 1; done`)
	u.addLogin("")
	u.run(u.doc("install/registry", loginHeading)[1])
	// Applying the release again must keep the patch.
	u.run(u.without(u.doc("install/manifests", "Install a release")[0], "sha256sum"))

	// The pool's namespace has no login yet.
	u.run(`kubectl apply -f quickstart.yaml
		kubectl wait clusterpool/quickstart -n guestcluster-quickstart --timeout=5m --for='jsonpath={.status.lastFailure.message}'
		kubectl get clusterpool/quickstart -n guestcluster-quickstart -o 'jsonpath={.status.lastFailure.message}'`,
		repository+"/step", "#use-a-registry-that-needs-a-login")
	u.run("kubectl get secret guestcluster-registry -n guestcluster-quickstart --ignore-not-found", "^$")
	u.run("kubectl delete clusterpool quickstart -n guestcluster-quickstart; kubectl delete clusterinstances --all -n guestcluster-quickstart")

	u.leaseWithLogin()
	u.run("bash uninstall.sh --yes --purge")
	assertRestored()
}

func (u user) withHelm() {
	bin := filepath.Join(strings.TrimSpace(u.run("echo $HOME")), ".local", "bin")
	must(u.t, os.MkdirAll(bin, 0o755))
	must(u.t, os.Symlink(helmProgram(u.t), filepath.Join(bin, "helm")))
	assertRestored := remember(u.t, u.rig)
	install, uninstall := u.doc("install/helm", "Install with Helm")[0], u.doc("install/uninstall", "Uninstall with Helm")
	values := "--set 'imagePullSecrets[0].name=guestcluster-registry' --set images.repository=" + u.moveImages("quickstart.yaml")

	u.run(strings.Replace(install, "--wait", values, 1))
	u.addLogin("")
	u.run(trustRigMirror)
	u.run("kubectl rollout status -n guestcluster-system deployment/guestcluster-controller --timeout=5m; kubectl apply -f examples/crc/bundle.yaml")
	u.leaseWithLogin()
	u.run(bundleReady)
	volume := u.run(goldenVolume, `^\S+ Bound $`)
	bound := u.run(firstLease, `^Bound \S+$`)
	stillLeased := func() {
		u.run(firstLease, "^"+bound+"$")
		u.run(u.doc(unprivileged, "Connect")[0], "kube-node-lease")
	}

	u.nextChart(u.dir)
	u.run(addedField, "^$")
	u.run(strings.Replace(install, "--wait", "--wait --set replicas=2 --set resources.limits.memory=600Mi", 1)+addedField, "string$")
	u.run("kubectl rollout status -n guestcluster-system deployment/guestcluster-controller --timeout=5m")
	stillLeased()

	u.expect(1, "", "helm uninstall guestcluster -n guestcluster-system", `clusterinstances/quickstart-\S+ in namespace guestcluster-quickstart`)
	stillLeased()
	u.run(uninstall[1]+helmStatus, "STATUS: deployed")
	u.runPipeline(".")

	u.run(uninstall[0], "uninstalled")
	u.expect(1, "", "kubectl get deployment guestcluster-controller -n guestcluster-system", "NotFound")
	u.run("kubectl get -f crds.yaml; kubectl get namespace guestcluster-system guestcluster-bundles", `guestcluster-system +Active`, `guestcluster-bundles +Active`)
	u.run(goldenVolume, "^"+volume+"$")

	u.run(strings.Replace(install, "--wait", "--wait "+values, 1) + bundleReady)
	u.run(goldenVolume, "^"+volume+"$")
	u.expect(0, "yes\nyes\n", uninstall[2], `Secret guestcluster-system/guestcluster-registry`)
	u.run("bash uninstall.sh --yes --purge")
	assertRestored()
}
