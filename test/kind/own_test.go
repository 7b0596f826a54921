//go:build e2e && linux

package kind

import (
	"strings"
	"testing"

	"opdev.io/guestcluster/test/rig/docker"
	"opdev.io/guestcluster/test/rigtest"
)

// ownKind is a user's shell in which suites call the real kind. Its arguments are that program, the node image and the
// start of run's command. The kind cluster "mine" stands for the management cluster: the user's context for the rig
// has its name.
const ownKind = `set -eu
export REAL=$1
image=$2
shift 2
kubectl config view --flatten --minify >config
export KUBECONFIG=$PWD/config
kubectl config rename-context "$(kubectl config current-context)" kind-mine >&2
$REAL create cluster --name mine --image "$image" --kubeconfig other

KIND_CLUSTER_NAME=mine "$@" sh -c '$REAL delete cluster'
echo "clusters: $($REAL get clusters)"

"$@" sh -c '$REAL export kubeconfig --name mine && $REAL delete cluster --name mine' || echo "status: $?"

"$@" sh -c "KUBECONFIG=$KUBECONFIG kind create cluster"
echo "contexts: $(kubectl config current-context) of $(kubectl config get-contexts -o name)"
`

func runSuitesWithTheirOwnKind(t *testing.T, rig *rigtest.Rig) {
	shell := []string{"env", "--chdir=" + t.TempDir(), "bash", "-c", ownKind, "bash",
		rig.Docker().Path("bin", "kind"), docker.NodeImage}
	out, log := place(rig.Docker().CommandInRig).run(t, append(shell, runOnNewPool(t, rig, "kind-own", 0)...)...)
	want := "clusters: mine\nstatus: 125\ncontexts: kind-mine of kind-mine\n"
	if out != want || !strings.Contains(log, "--kind-make") {
		t.Errorf("got\n%s\nwant\n%s\nstderr:\n%s", out, want, log)
	}
}
