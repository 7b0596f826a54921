//go:build e2e

package e2e

import (
	"os/exec"
	"strings"
	"testing"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// buildPlugin returns the directory of a new kubectl-guestcluster.
func buildPlugin(t *testing.T) string {
	bin := t.TempDir()
	if out, err := exec.CommandContext(t.Context(), "go", "build", "-C", rig.Root, "-o", bin, "./cmd/kubectl-guestcluster").CombinedOutput(); err != nil {
		t.Fatalf("build the plugin: %v\n%s", err, out)
	}
	return bin
}

func pluginRunsACommand(t *testing.T) {
	t.Parallel()
	ns, bin := ciNamespace(t), buildPlugin(t)
	const script = `PATH=$1:$PATH
kubectl create rolebinding kubeconfig -n $2 --clusterrole=guestcluster-lessee-kubeconfig --serviceaccount=$2:pipeline
kubectl guestcluster run -n $2 --as system:serviceaccount:$2:pipeline --acquire-timeout 10m --pool $3 -- sh -c 'kubectl get ns; exit 7' 2>&1
echo "exit status $?"`
	out, err := rig.Exec(t.Context(), "", "sh", "-c", script, "sh", bin, ns, poolNamespace+"/"+poolName)
	noError(t, err)
	if !strings.Contains(out, "\nkube-system ") || strings.Contains(out, "\nguestcluster-system ") || !strings.HasSuffix(out, "exit status 7\n") {
		t.Fatalf("want the guest's namespaces and exit status 7:\n%s", out)
	}
	lease := waitLease(t, ns, "the end of the lease", (*v1alpha1.ClusterLease).Ending)
	if !lease.Spec.Release {
		t.Errorf("the lease was not released: %s", lease.Status.BoundMessage())
	}
	waitDestroyed(t, *lease.Status.InstanceRef)
}
