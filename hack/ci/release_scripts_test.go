//go:build integration && linux

package ci

import (
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
)

// makeTarget runs the real make, whose recipes find the stubs.
func (m machine) makeTarget(target string, env ...string) (string, error) {
	return m.run(exec.Command("make", "--directory="+root, target), env...)
}

func TestDeployBuildsForTheNodes(t *testing.T) {
	for name, c := range map[string]struct{ nodes, setting, want string }{
		"arm64":            {"linux/arm64 linux/arm64", "", "linux/arm64"},
		"mixed":            {"linux/arm64 windows/amd64 linux/amd64 / linux/arm64", "", "linux/amd64,linux/arm64"},
		"the user's own":   {"linux/amd64", "KO_DEFAULTPLATFORMS=linux/arm64", ""},
		"no node":          {"", "", ""},
		"unreadable nodes": {"linux/arm64", "FAILING=kubectl get nodes*", ""},
	} {
		t.Run(name, func(t *testing.T) {
			m := newMachine(t)
			m.stub("kubectl", `[ "$2" != nodes ] || printf '%s\n' $NODES`)
			for _, target := range []string{"deploy", "quickstart-pods"} {
				m.write("calls", "")
				out, err := m.makeTarget(target, "NODES="+c.nodes, c.setting)
				if err != nil {
					t.Fatalf("%v: %s", err, out)
				}
				m.expect(`ko apply [^\n]* --platform=` + c.want + `\n`)
			}
		})
	}
}

func TestCrossBuildCoversTheRelease(t *testing.T) {
	m := newMachine(t)
	m.stub("go", `echo "for $GOOS/$GOARCH" >>"$HOME/calls"`)
	out, err := m.makeTarget("cross-build")
	if err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	for _, platform := range strings.Fields(find(t, "hack/release.sh", `supported="(.*)"`)) {
		packages := "./cmd/kubectl-guestcluster"
		if strings.HasPrefix(platform, "linux/") {
			packages = "./cmd/... ./examples/..."
		}
		m.expect(regexp.QuoteMeta(packages + "\nfor " + platform + "\n"))
	}
	m.stub("go", `[ "$GOARCH" != arm64 ]`)
	out, err = m.makeTarget("cross-build")
	if err == nil {
		t.Errorf("one platform's failure is lost: %s", out)
	}
}

func TestAKnownWeeklyFailureBlocksARelease(t *testing.T) {
	const passed, failed = `{"conclusion": "success"}`, `{"conclusion": "failure"}`
	const running, repeated = `{"conclusion": "", "attempt": 1}`, `{"conclusion": "", "attempt": 2}`
	for runs, blocks := range map[string]bool{ // The newest run is the first.
		"":                        false,
		running + passed + failed: false,
		running + failed + passed: true,
		repeated + passed:         true,
		"no answer":               true,
	} {
		m := newMachine(t)
		m.stub("gh", `for filter; do :; done; echo '`+runs+`' | jq -sr "map(.url = 1) | $filter"`)
		out, err := m.makeTarget("ci-weekly-result")
		if (err != nil) != blocks {
			t.Errorf("%s: got %v: %s", runs, err, out)
		}
	}
}

func TestInotifyIsLoweredOnlyOnAHostedRunner(t *testing.T) {
	m := newMachine(t)
	out, err := m.makeTarget("ci-low-inotify", "RUNNER_ENVIRONMENT=self-hosted")
	if err == nil || strings.Contains(read(t, m.path("calls")), "sudo") {
		t.Errorf("another machine is accepted: %s", out)
	}
	_, err = m.makeTarget("ci-low-inotify", "RUNNER_ENVIRONMENT=github-hosted")
	must(t, err)
	m.expect("sudo sysctl -w fs.inotify.max_user_instances=128\n")
}

// newPublished has a curl that serves a small release, after running the command DAMAGE on it.
func newPublished(t *testing.T) machine {
	m := newMachine(t)
	for _, program := range []string{"gh", "skopeo", "kubectl-guestcluster"} {
		m.stub(program, "")
	}
	m.stub("curl", `(cd "$HOME/site" && eval "$DAMAGE")
for arg; do [[ $arg != https://github.test/o/r/releases/download/v1.2.3/* ]] || cp "$HOME/site/${arg##*/}" .; done`)
	for name, text := range map[string]string{
		"images.txt":    "r.test/a/controller:v1.2.3@sha256:01\nr.test/a/steps:v1.2.3@sha256:02\n",
		"check-crds.sh": "", "apply-policy.sh": "", "release.yaml": "",
	} {
		m.write("site/guestcluster_v1.2.3/"+name, text)
	}
	pack := exec.Command("bash", "-ec", `cd ~/site/guestcluster_v1.2.3
		tar -czf kubectl-guestcluster_v1.2.3_linux_amd64.tar.gz -C ~/bin kubectl-guestcluster
		sha256sum * >checksums.txt; cd ..
		tar -czf guestcluster_v1.2.3.tar.gz guestcluster_v1.2.3; sha256sum *.gz >checksums.txt`)
	out, err := m.run(pack)
	if err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return m
}

func TestPublishedReleaseScript(t *testing.T) {
	const passed, deletion = "test-published: passed", `kind delete cluster --name guestcluster-\d+\n$`
	// The files in the other archive still match the list inside it.
	const repack = "DAMAGE=touch guestcluster_v1.2.3/new; tar -czf guestcluster_v1.2.3.tar.gz guestcluster_v1.2.3"
	for name, c := range map[string]struct{ setting, output, calls string }{
		"it installs and leases": {"FAILING=", passed,
			`gh attestation verify guestcluster_v1.2.3.tar.gz --repo o/r\n.*--no-creds docker://r.test/a/steps:v1.2.3\n` +
				`.*r.test/a/charts/guestcluster:1.2.3\nkind create cluster .*kindest/node:.*apply -f https://\S+tekton` +
				`.*apply -f release.yaml\n.*kubectl-guestcluster run .*` + deletion},
		"the manual's download refuses another archive": {repack, "FAILED", `^curl [^\n]*\n$`},
		"a missing attestation fails":                   {"FAILING=gh *", "", `gh [^\n]*\n$`},
		"a private package is named": {"FAILING=skopeo *catalog*", "make these packages public: r.test/a/catalog:v1.2.3",
			`skopeo [^\n]*\n$`},
		"a failed installation fails": {"FAILING=kubectl apply -f release.yaml", "test-published: failed",
			`release.yaml\nkubectl get pods[^\n]*\n` + deletion},
		"a failed lease fails": {"FAILING=kubectl-guestcluster run*", "test-published: failed", deletion},
		"it needs a version":   {"VERSION=", "usage", "^$"},
	} {
		t.Run(name, func(t *testing.T) {
			m := newPublished(t)
			script := exec.Command(root + "/hack/release-test.sh")
			out, err := m.run(script, "VERSION=v1.2.3", "REPOSITORY_URL=https://github.test/o/r", c.setting)
			if !strings.Contains(out, c.output) || (err == nil) != (c.output == passed) {
				t.Errorf("got %v, want %q in:\n%s", err, c.output, out)
			}
			m.expect(c.calls)
		})
	}
}

// newOpenShiftMachine has stubs for oc and ko. test/cli/inspect runs the script against an API server.
func newOpenShiftMachine(t *testing.T) machine {
	m := newMachine(t)
	must(t, os.Remove(m.path("bin/make")))
	m.stub("kubectl", `[ "$2" != nodes ] || echo linux/arm64`)
	m.stub("ko", `[ "$1" != resolve ] || echo "image: $KO_DOCKER_REPO/controller"`)
	m.stub("oc", `case "$*" in
		"get configs"*) echo "${REGISTRY_STATE:-Managed}" ;;
		"get route"*) echo route.test ;;
		"whoami"*) echo `+openShiftToken+` ;;
		"apply -f -") cat >>"$HOME/calls" ;;
		"auth"*) cat >/dev/null ;;
	esac`)
	return m
}

func TestDeployOnOpenShift(t *testing.T) {
	m := newOpenShiftMachine(t)
	out, err := m.makeTarget("deploy-openshift", "FAILING=oc whoami*")
	if err == nil || !strings.Contains(out, "oc login") {
		t.Errorf("without a token, got %v: %s", err, out)
	}
	out, err = m.makeTarget("deploy-openshift", "REGISTRY_STATE=Removed")
	if err == nil || !strings.Contains(out, "docs/install/registry.md#turn-on-the-registry") {
		t.Errorf("without a registry, got %v: %s", err, out)
	}
	out, err = m.makeTarget("deploy-openshift", "NAMESPACES=clusters", "QUICKSTART=1")
	if err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	// A pod that is created before its ServiceAccount has a login never gets one.
	m.expect(`oc apply [^\n]*200-serviceaccount.yaml\noc wait [^\n]*imagePullSecrets[^\n]*\n.*ko resolve [^\n]*-f config/ `)
	m.expect(`ko resolve [^\n]*-f config/ [^\n]*--platform=linux/arm64\noc apply -f -\n` +
		`image: image-registry.openshift-image-registry.svc:5000/guestcluster-images/controller\n` +
		`.*create namespace clusters\n.*rollout status .*quickstart-pods/ --platform=linux/arm64`)
	out, err = m.makeTarget("deploy-openshift", "QUICKSTART=unprivilegd")
	if err == nil {
		t.Errorf("a typing error installs the privileged pool: %s", out)
	}
	_, err = m.makeTarget("deploy-openshift", "QUICKSTART=unprivileged")
	must(t, err)
	m.expect(`quickstart/ --platform=linux/arm64\noc apply -f -\nimage: image-registry`)
	m.stub("ko", "echo v0.18.0")
	out, err = m.makeTarget("deploy-openshift")
	if err == nil || !strings.Contains(out, "ko is too old") {
		t.Errorf("with an old ko, got %v: %s", err, out)
	}
}
