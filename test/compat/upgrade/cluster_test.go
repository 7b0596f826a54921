//go:build e2e

package upgrade

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/util/wait"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/test/compat"
	"opdev.io/guestcluster/test/rigtest"
)

const (
	poolNamespace = "upgrade"
	ciNamespace   = "upgrade-ci"
	patience      = 12 * time.Minute
)

// cluster is the rig, with manifests from the working tree or from the release.
type cluster struct {
	t             *testing.T
	head, release *rigtest.Rig
}

// installRelease replaces any installation by the release. The working tree is
// installed when the test ends, even if it fails.
func installRelease(t *testing.T) *cluster {
	head, err := rigtest.Connect()
	if err != nil {
		t.Fatal(err)
	}
	release := *head
	release.Root = t.TempDir()
	c := &cluster{t: t, head: head, release: &release}
	c.must(compat.Export(head.Root, compat.Releases[0], release.Root))
	// Compile first: the rig cannot download modules, and a run in flight has a deadline.
	for _, tree := range []*rigtest.Rig{c.head, c.release} {
		c.run(tree, "go", "build", "./cmd/...", "./examples/...")
	}
	t.Cleanup(func() {
		c.run(head, "hack/rig-deploy.sh")
		c.deleteNamespaces()
	})
	c.run(head, "env", "ON="+head.Program()+" exec --", "hack/undeploy.sh")
	c.deleteNamespaces()
	c.run(c.release, "hack/rig-deploy.sh")
	return c
}

func (c *cluster) deleteNamespaces() {
	c.kubectl("delete", "namespace", ciNamespace, poolNamespace, "--ignore-not-found", "--timeout=5m")
}

// upgrade installs the working tree and waits until the old controller has exited.
func (c *cluster) upgrade() {
	c.run(c.head, "hack/rig-deploy.sh")
	image := c.kubectl("-n", guestcluster.SystemNamespace, "get", "deployment/guestcluster-controller", "-o", "jsonpath={.spec.template.spec.containers[0].image}")
	c.await(guestcluster.SystemNamespace, "pods", "{.items[*].spec.containers[0].image}", image)
}

// applyExample applies an example of the release in the test's namespaces,
// with more replacements as pairs of old and new text.
func (c *cluster) applyExample(file string, replacements ...string) {
	c.t.Helper()
	c.applyExampleOf(c.release, file, replacements...)
}

func (c *cluster) applyExampleOf(tree *rigtest.Rig, file string, replacements ...string) {
	c.t.Helper()
	text, err := os.ReadFile(filepath.Join(tree.Root, "examples", file))
	c.must(err)
	replacements = append([]string{": clusters\n", ": " + poolNamespace + "\n", ": ci\n", ": " + ciNamespace + "\n"}, replacements...)
	c.must(c.release.ApplyText(c.t.Context(), "", strings.NewReplacer(replacements...).Replace(string(text))))
}

// await waits until a JSONPath of an object or a list has a value.
func (c *cluster) await(namespace, object, path, want string) {
	c.t.Helper()
	var got string
	var last error
	err := wait.PollUntilContextTimeout(c.t.Context(), 3*time.Second, patience, true, func(context.Context) (bool, error) {
		got, last = c.head.Exec(c.t.Context(), "", "kubectl", "--namespace="+namespace, "get", object, "-o", "jsonpath="+path)
		return last == nil && got == want, nil
	})
	if err != nil {
		c.t.Fatalf("%s of %s is %q (error: %v) after %s, want %q\n%s", path, object, got, last, patience, want,
			c.kubectl("get", "crcbundles,clusterpools,clusterinstances,clusterleases,pipelineruns", "--all-namespaces", "-o", "wide"))
	}
}

// kubectl also works during cleanup, when the test's context has ended.
func (c *cluster) kubectl(args ...string) string {
	c.t.Helper()
	out, err := c.head.Exec(context.Background(), "", append([]string{"kubectl"}, args...)...)
	c.must(err)
	return out
}

func (c *cluster) run(tree *rigtest.Rig, command ...string) {
	c.t.Helper()
	_, err := compat.Output(tree.Root, command...)
	c.must(err)
}

func (c *cluster) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}
