//go:build e2e

package plain

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/rigtest"
)

const (
	namespace         = "plain"
	restartController = "kubectl -n guestcluster-system delete pods --all; kubectl -n guestcluster-system rollout status deployment/guestcluster-controller --timeout=5m"
)

// cluster is the rig without OpenShift. Commands run on its node, which like a laptop resolves no .svc name.
type cluster struct {
	*rigtest.Rig
	plugin string
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func (c cluster) local(t *testing.T, name string, args ...string) {
	t.Helper()
	command := exec.Command(name, args...)
	command.Dir = c.Root
	if out, err := command.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", command, err, out)
	}
}

// sh returns the stdout and stderr of a script in which $0 is the plugin.
func (c cluster) sh(t *testing.T, format string, args ...any) string {
	t.Helper()
	out, err := c.Exec(context.Background(), "", "bash", "-ec", "exec 2>&1; "+fmt.Sprintf(format, args...), c.plugin)
	must(t, err)
	return out
}

func contains(t *testing.T, got string, wants ...string) {
	t.Helper()
	for _, want := range wants {
		if !strings.Contains(got, want) {
			t.Errorf("%q is missing in:\n%s", want, got)
		}
	}
}

func plainCluster(t *testing.T) cluster {
	rig, err := rigtest.Connect()
	must(t, err)
	c := cluster{rig, filepath.Join(t.TempDir(), "kubectl-guestcluster")}
	c.local(t, "go", "build", "-o", c.plugin, "./cmd/kubectl-guestcluster")
	if strings.Contains(c.sh(t, "kubectl api-versions"), "route.openshift.io") {
		t.Cleanup(func() {
			c.local(t, c.Program(), "openshift", "yes")
			c.sh(t, restartController)
		})
		c.local(t, c.Program(), "openshift", "no")
	}
	if out := c.sh(t, "kubectl get crds,mutatingwebhookconfigurations -o name"); strings.Contains(out, "openshift.io") || strings.Contains(out, "rig-scc") {
		t.Fatalf("parts of OpenShift remain:\n%s", out)
	}
	// The controller must start without SCC admission.
	c.sh(t, restartController)
	// What docs/reference/installation.md requires for bundles.
	const flag = `kubectl patch configmap feature-flags -n tekton-pipelines --type=merge -p '{"data":{"set-security-context":"%t"}}'`
	c.sh(t, flag, true)
	t.Cleanup(func() { c.sh(t, flag, false) })
	c.sh(t, `kubectl -n guestcluster-bundles create configmap trusted-ca --from-file=ca-bundle.crt=$RIG_STATE/pki/ca.crt --dry-run=client -o yaml |
		kubectl -n guestcluster-bundles patch configmap trusted-ca --patch-file=/dev/stdin`)

	const custom = "examples/custom-topology/"
	must(t, c.Apply(t.Context(), "", custom+"rbac.yaml", custom+"boot-kubernetes.yaml", custom+"single-pod-kubernetes.yaml"))
	c.applyExample(t, "custom-topology/namespace.yaml")
	t.Cleanup(func() {
		c.sh(t, "kubectl -n %[1]s delete clusterleases,clusterpools --all --timeout=5m; kubectl delete namespace %[1]s --wait=false", namespace)
	})
	return c
}

// applyExample keeps no spares, and applies further pairs of old and new text.
func (c cluster) applyExample(t *testing.T, file string, edits ...string) {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(c.Root, "examples", file))
	must(t, err)
	edits = append(edits, "[ci]", "["+namespace+"]")
	edits = append(edits, ": clusters\n", ": "+namespace+"\n", ": ci\n", ": "+namespace+"\n", "minSize: 1", "minSize: 0", "warmSpares: 1", "warmSpares: 0")
	must(t, c.ApplyText(t.Context(), "", strings.NewReplacer(edits...).Replace(string(text))))
}

// lease returns a bound lease that has the name of its pool. Its instance must leave nothing behind.
func (c cluster) lease(t *testing.T, ns, pool string, want v1alpha1.ExposureType) *v1alpha1.ClusterInstance {
	t.Helper()
	api := c.Guest.GuestclusterV1alpha1()
	lease, err := api.ClusterLeases(ns).Create(t.Context(), &v1alpha1.ClusterLease{
		ObjectMeta: metav1.ObjectMeta{Name: pool}, Spec: v1alpha1.ClusterLeaseSpec{PoolRef: v1alpha1.PoolReference{Namespace: ns, Name: pool}},
	}, metav1.CreateOptions{})
	must(t, err)
	must(t, rigtest.Wait(t.Context(), "a bound lease", 15*time.Minute, func(ctx context.Context) (bool, string, error) {
		p, poolErr := api.ClusterPools(ns).Get(ctx, pool, metav1.GetOptions{})
		if failure := p.Status.LastFailure; failure != nil {
			return false, "", fmt.Errorf("%w: %s", rigtest.ErrFailed, failure.Message)
		}
		lease, err = api.ClusterLeases(ns).Get(ctx, pool, metav1.GetOptions{})
		return lease.Status.Phase == v1alpha1.LeaseBound, lease.Status.BoundMessage(), cmp.Or(err, poolErr)
	}))
	i, err := api.ClusterInstances(ns).Get(t.Context(), lease.Status.InstanceRef.Name, metav1.GetOptions{})
	must(t, err)
	if i.Status.Exposure != want {
		t.Errorf("exposure is %s, want %s", i.Status.Exposure, want)
	}
	t.Cleanup(func() {
		c.sh(t, "kubectl -n %s delete clusterlease,clusterpool %s --timeout=5m", ns, pool)
		must(t, rigtest.Wait(context.Background(), "deletion of the instance's objects", 3*time.Minute, func(ctx context.Context) (bool, string, error) {
			left, err := c.OwnedBy(ctx, ns, i.UID)
			return len(left) == 0, fmt.Sprint(left), err
		}))
	})
	return i
}

// useInPod uses the lease's kubeconfig as a CI task does.
func (c cluster) useInPod(t *testing.T, i *v1alpha1.ClusterInstance) {
	t.Helper()
	name := i.Spec.PoolRef.Name
	must(t, c.ApplyText(t.Context(), i.Namespace, fmt.Sprintf(`
apiVersion: tekton.dev/v1
kind: TaskRun
metadata: {name: %[1]s}
spec:
  taskSpec:
    volumes: [{name: access, secret: {secretName: %[1]s-access}}]
    steps:
    - image: %[2]s
      command: [kubectl, --kubeconfig=/access/kubeconfig, create, namespace, from-ci]
      volumeMounts: [{name: access, mountPath: /access}]
      securityContext: {runAsNonRoot: true, allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}, seccompProfile: {type: RuntimeDefault}}
`, name, c.GuestImage)))
	contains(t, c.sh(t, "kubectl -n %[1]s wait taskrun/%[2]s --for=jsonpath={.status.completionTime} --timeout=4m; kubectl -n %[1]s logs %[2]s-pod", i.Namespace, name), "from-ci created")
}

// kubectl returns a command line for the lease, and what the plugin said about its kubeconfig.
func (c cluster) kubectl(t *testing.T, i *v1alpha1.ClusterInstance) (command, hint string) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "kubeconfig")
	return "kubectl --request-timeout=10s --kubeconfig=" + file, c.sh(t, "$0 kubeconfig -n %s %s --file %s", i.Namespace, i.Spec.PoolRef.Name, file)
}
