//go:build e2e

package upgrade

import (
	"context"
	"flag"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/compat/stored"
	"opdev.io/guestcluster/test/rigtest"
)

const (
	patience = 12 * time.Minute
	plugin   = "kubectl-guestcluster"
	phase    = "{.status.phase}"
	uid      = "{.metadata.uid}"
	// leaseReason says why a lease is in its phase.
	leaseReason = `{.status.conditions[?(@.type=="Bound")].reason}`
	// names lists the objects of a kind.
	names = "{.items[*].metadata.name}"
)

var record = flag.Bool("record", false, "write what the release stores to the testdata of test/compat/stored and test/compat/hostfiles")

// cluster is the rig as one scenario sees it, with namespaces of its own.
type cluster struct {
	*installation
	t         *testing.T
	name      string
	pools, ci stored.Namespace

	markPrepared, markReady func()
}

func (c *cluster) start(t *testing.T, name string) {
	c.t, c.name = t, name
	c.pools, c.ci = c.namespace("upgrade-"+name), c.namespace("upgrade-"+name+"-ci")
	deleteNamespaces := func() {
		c.must(c.head.ConfirmDeletion(context.WithoutCancel(t.Context()), c.pools.Name))
		c.kubectl("delete", "namespace", c.ci.Name, c.pools.Name, "--ignore-not-found", "--timeout=5m")
	}
	deleteNamespaces()
	t.Cleanup(deleteNamespaces)
	c.applyExample("ci-namespace.yaml")
}

func (c *cluster) namespace(name string) stored.Namespace {
	return stored.Namespace{T: c.t, Client: c.head.Dynamic, Name: name, Patience: patience}
}

// leave lets the other scenarios continue without this one.
func (c *cluster) leave() {
	c.markPrepared()
	c.markReady()
}

// awaitOthers returns shortly before the upgrade, when all scenarios have finished their slow preparations.
func (c *cluster) awaitOthers() {
	c.t.Log(time.Now().Format(time.TimeOnly), "prepared")
	c.markPrepared()
	c.prepared.Wait()
}

// recordedRunOf waits until an instance has recorded the UID of its PipelineRun, and returns the run's name.
// The controller writes that UID after it has created the run, so an earlier snapshot would differ after the upgrade.
func (c *cluster) recordedRunOf(instance string) string {
	c.t.Helper()
	run := c.pools.RunOf(instance)
	c.pools.Await(instance, "{.status.run.uid}", c.pools.Get("PipelineRun/"+run, uid))
	return run
}

// record saves the objects of the scenario's namespaces and of others for the test in package stored, if -record is set.
func (c *cluster) record(others ...stored.Namespace) {
	if *record {
		stored.Record(filepath.Join("..", "stored", "testdata", c.commit[:7], c.name+".jsonl"), c.namespaces(others)...)
	}
}

func (c *cluster) namespaces(others []stored.Namespace) []stored.Namespace {
	return append([]stored.Namespace{c.pools, c.ci}, others...)
}

// upgrade installs the working tree when all scenarios are ready, and requires
// that it keeps the objects of this one's namespaces and of others.
func (c *cluster) upgrade(others ...stored.Namespace) {
	c.t.Helper()
	before := stored.Snapshots(c.namespaces(others))
	c.leave()
	c.ready.Wait()
	c.must(c.deployHead())
	for _, n := range c.namespaces(others) {
		n.RequireKept(before[n.Name])
	}
	c.t.Log(time.Now().Format(time.TimeOnly), "upgraded")
}

// applyExample applies an example of the release in the scenario's namespaces, with more replacements as pairs of old and new text.
func (c *cluster) applyExample(file string, replacements ...string) {
	c.t.Helper()
	text, err := os.ReadFile(filepath.Join(c.release.Root, "examples", file))
	c.must(err)
	replacements = append([]string{
		": clusters\n", ": " + c.pools.Name + "\n", ": ci\n", ": " + c.ci.Name + "\n", "[ci]", "[" + c.ci.Name + "]",
	}, replacements...)
	c.apply("", strings.NewReplacer(replacements...).Replace(string(text)))
}

func (c *cluster) apply(namespace, text string) {
	c.t.Helper()
	c.must(c.head.ApplyText(c.t.Context(), namespace, text))
}

// onLeasedCluster runs kubectl with the kubeconfig of a lease.
func (c *cluster) onLeasedCluster(lease string, args ...string) {
	c.t.Helper()
	secret, err := c.head.Kube.CoreV1().Secrets(c.ci.Name).Get(c.t.Context(), lease+"-access", metav1.GetOptions{})
	c.must(err)
	c.withKubeconfig(string(secret.Data[guestcluster.KubeconfigKey]), args...)
}

func (c *cluster) withKubeconfig(kubeconfig string, args ...string) string {
	c.t.Helper()
	if kubeconfig == "" { // kubectl would fall back to another cluster
		c.t.Fatal("the kubeconfig is empty")
	}
	file := filepath.Join(c.t.TempDir(), "kubeconfig")
	c.must(os.WriteFile(file, []byte(kubeconfig), 0o600))
	return c.kubectl(append([]string{"--kubeconfig", file}, args...)...)
}

// kubectl also works during cleanup, when the test's context has ended.
func (c *cluster) kubectl(args ...string) string {
	c.t.Helper()
	out, err := c.head.Exec(context.Background(), "", append([]string{"kubectl"}, args...)...)
	c.must(err)
	return out
}

// tryPlugin runs a command of the release's plugin in the CI namespace.
func (c *cluster) tryPlugin(command string, args ...string) (string, error) {
	return c.head.Exec(c.t.Context(), "", append([]string{filepath.Join(c.bin, plugin), command, "--namespace=" + c.ci.Name}, args...)...)
}

func (c *cluster) plugin(command string, args ...string) string {
	c.t.Helper()
	out, err := c.tryPlugin(command, args...)
	c.must(err)
	return out
}

// createPoolAndLease creates a pool without spares, and returns when its lease job is bound.
func (c *cluster) createPoolAndLease(pool *rigtest.ExamplePool) {
	pool.Pool.Spec.MinSize = 0
	pool.Pool.Spec.AllowedNamespaces = &v1alpha1.NamespaceSelector{
		MatchLabels: map[string]v1alpha1.LabelValue{"kubernetes.io/metadata.name": v1alpha1.LabelValue(c.ci.Name)},
	}
	c.must(pool.CreatePool(c.t.Context()))
	c.plugin("acquire", c.leaseFlags("job", pool.Pool.Name)...)
}

// leaseFlags are the plugin's flags for a new lease, followed by more.
func (c *cluster) leaseFlags(name, pool string, more ...string) []string {
	return append([]string{"--name=" + name, "--pool=" + c.pools.Name + "/" + pool, "--requested-by=test", "--acquire-timeout=" + patience.String()}, more...)
}

func (c *cluster) must(err error) {
	c.t.Helper()
	must(c.t, err)
}
