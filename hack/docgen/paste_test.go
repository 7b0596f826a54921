//go:build linux

package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

var (
	shellBlock = regexp.MustCompile("(?s)```sh\n(.*?)```")
	// writesCRDs matches the commands that install Guestcluster's CRDs, or make OLM install them.
	writesCRDs = regexp.MustCompile(`apply -f release\.yaml|-f config/ |helm upgrade|olm/(subscription|extension)\.yaml`)
)

// paste runs a block as a terminal does, which continues after an error. Each program is replaced by one
// that records its call, and fails if the call matches the pattern failing.
func paste(t *testing.T, block, failing string) (calls []string) {
	t.Helper()
	bash, err := exec.LookPath("bash")
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	const recorder = `command_not_found_handle() {
  echo "$* # $KUBECONFIG $KIND_CLUSTER_NAME" >>calls
  [[ ! $FAILING || $* != $FAILING ]]
}
`
	shell := exec.Command(bash, "--norc", "-c", recorder+block)
	shell.Dir, shell.Env = dir, []string{"PATH=" + dir, "HOME=/home/user", "KUBECONFIG=work", "FAILING=" + failing}
	out, _ := shell.CombinedOutput()
	text, err := os.ReadFile(filepath.Join(dir, "calls"))
	if err != nil {
		t.Fatalf("the block ran no program: %s\n%s", out, block)
	}
	return strings.Split(strings.TrimSpace(string(text)), "\n")
}

func TestKindBlockTouchesNoOtherCluster(t *testing.T) {
	for name, page := range readFiles(t, ".md", "README.md", "docs/quickstart.md") {
		block := shellBlock.FindStringSubmatch(page)[1]
		for _, call := range paste(t, block, "") {
			if !strings.HasSuffix(call, "# /home/user/.kube/kind-guestcluster guestcluster") {
				t.Errorf("%s: this lacks a kubeconfig and a cluster name of its own: %s", name, call)
			}
		}
		if calls := paste(t, block, "kind create cluster*"); len(calls) != 1 {
			t.Errorf("%s: the block continues after kind has failed: %q", name, calls)
		}
		if all, named := strings.Count(page, "kind delete cluster"), strings.Count(page, "kind delete cluster --name guestcluster"); all != named {
			t.Errorf("%s: kind delete cluster does not name the cluster", name)
		}
	}
}

func TestMakeDeployChecksTheCRDsFirst(t *testing.T) {
	out, err := exec.Command("make", "--dry-run", "--directory=../..", "deploy", "ON=", "KO=ko").CombinedOutput()
	if err != nil || !regexp.MustCompile(`hack/check-crds\.sh\s+ko apply`).Match(out) {
		t.Errorf("got %v, want the check before ko apply:\n%s", err, out)
	}
}

func TestInstallationsStopAtOtherCRDsAndApplyThePolicies(t *testing.T) {
	found := 0
	for name, page := range readFiles(t, ".md", "README.md", "docs/install.md", "docs/quickstart.md", "docs/quickstart-unprivileged.md") {
		for _, match := range shellBlock.FindAllStringSubmatch(page, -1) {
			block := match[1]
			if !writesCRDs.MatchString(block) {
				continue
			}
			found++
			for _, call := range paste(t, block, "bash *check-crds.sh") {
				if writesCRDs.MatchString(call) || strings.Contains(call, " apply") {
					t.Errorf("%s: this runs although the cluster has another project's CRDs: %s", name, call)
				}
			}
			if calls := strings.Join(paste(t, block, ""), "\n"); !strings.Contains(calls, "apply-policy.sh") && !strings.Contains(calls, "helm upgrade") {
				t.Errorf("%s: these commands omit the admission policies:\n%s", name, block)
			}
		}
	}
	if found == 0 {
		t.Error("the test recognizes no installation")
	}
}
