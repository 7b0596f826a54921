//go:build e2e

package e2e

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/rigtest"
)

// The pool is like the quickstart's, and also closes the public addresses. The pod bystander is no node.
func TestPodClustersReachEachOther(t *testing.T) {
	enforceNetworkPolicies(t)
	pool, dir := podPool(t, "pod-hub", 0), buildPlugin(t)
	spec := &pool.Pool.Spec
	spec.MaxSize, spec.Template.Pod.PublicEgress = 2, v1alpha1.PublicEgressDeny
	spec.Template.Exposure = &v1alpha1.Exposure{Type: v1alpha1.ExposureClusterIP}
	noError(t, pool.CreatePool(t.Context()))
	noError(t, os.CopyFS(dir, os.DirFS("testdata/hub")))
	noError(t, rigtest.SaveApp(filepath.Join(dir, "app.tar"), "app:dev", true))

	const script = `cd $1; PATH=$1:$PATH
kubectl run bystander -n $2 --image busybox:1.37 --command -- httpd -f -p 6443 -h /etc >&2
kubectl wait pod/bystander -n $2 --for condition=Ready --timeout 2m >&2
bystander=$(kubectl get pod bystander -n $2 -o 'jsonpath={.status.podIP}')
timeout 5 bash -c "</dev/tcp/$bystander/6443"
exec kubectl guestcluster run -n $2 --pool $3 --acquire-timeout 8m --kind --group-size 2 -- bash suite.sh $bystander`
	out, err := rig.Exec(t.Context(), "", "bash", "-ec", script, "bash", dir, pool.Namespace, pool.Pool.Name)
	noError(t, err)

	const want = `configmap/from-hub
configmap/from-spoke
the other node's port 6443 is open
the other node's port 10250 is closed
the bystander's port 6443 is closed
node-exec has used the spoke
`
	if diff := cmp.Diff(want, out); diff != "" {
		t.Errorf("the suite printed (-want +got):\n%s", diff)
	}
}
