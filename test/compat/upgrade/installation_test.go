//go:build e2e

package upgrade

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/test/compat"
	"opdev.io/guestcluster/test/rigtest"
)

// installation is a release on the rig. Its scenarios share one upgrade.
type installation struct {
	commit string
	// head and release read manifests from the working tree and from the release.
	head, release *rigtest.Rig
	// bin has the release's programs, and lesseeTasks its Tasks for CI namespaces.
	bin, lesseeTasks string
	// prepared and ready count the scenarios that have not yet called awaitOthers and upgrade.
	prepared, ready sync.WaitGroup
	// running counts the scenarios that have neither ended nor called awaitEndOfOthers.
	running sync.WaitGroup
	// deployHead installs the working tree, once.
	deployHead func() error
}

// install replaces any installation by a release. The working tree is
// installed when the test ends, even if it fails.
func install(t *testing.T, commit string) *installation {
	head, err := rigtest.Connect()
	must(t, err)
	release := *head
	release.Root = t.TempDir()
	i := &installation{commit: commit, head: head, release: &release, bin: t.TempDir()}
	i.deployHead = sync.OnceValue(i.replaceController)
	must(t, compat.Export(head.Root, commit, release.Root))
	// Compile first: the rig cannot download modules, and a run in flight has a deadline.
	for _, tree := range []*rigtest.Rig{i.head, i.release} {
		run(t, tree, "go", "build", "./cmd/...", "./examples/...")
	}
	run(t, i.release, "go", "build", "-o", i.bin, "./cmd/"+plugin)
	t.Cleanup(func() { must(t, i.deployHead()) })
	run(t, head, "env", "ON="+head.Program()+" exec --", "hack/undeploy.sh")
	run(t, i.release, "hack/rig-deploy.sh")
	must(t, release.Apply(t.Context(), "", "examples/hcp/rbac.yaml", "examples/custom-topology/rbac.yaml",
		"examples/custom-topology/boot-kubernetes.yaml", "examples/custom-topology/single-pod-kubernetes.yaml"))
	i.lesseeTasks, err = release.Exec(t.Context(), "", "ko", "resolve", "-f", "tasks/lessee/")
	must(t, err)
	return i
}

// replaceController installs the working tree and waits until the old controller has exited.
func (i *installation) replaceController() error {
	if _, err := compat.Output(i.head.Root, "hack/rig-deploy.sh"); err != nil {
		return err
	}
	return rigtest.Wait(context.Background(), "the exit of the old controller", patience, func(ctx context.Context) (bool, string, error) {
		deployment, err := i.head.Kube.AppsV1().Deployments(guestcluster.SystemNamespace).Get(ctx, "guestcluster-controller", metav1.GetOptions{})
		if err != nil {
			return false, "", err
		}
		pods, err := i.head.Kube.CoreV1().Pods(guestcluster.SystemNamespace).List(ctx, metav1.ListOptions{})
		if err != nil {
			return false, "", err
		}
		old := func(pod corev1.Pod) bool {
			return pod.Spec.Containers[0].Image != deployment.Spec.Template.Spec.Containers[0].Image
		}
		return !slices.ContainsFunc(pods.Items, old), fmt.Sprint(len(pods.Items), " pods"), nil
	})
}

// runAll runs the scenarios concurrently. Each waits for all others, so t.Parallel, which limits their number, cannot be used.
func (i *installation) runAll(t *testing.T, scenarios map[string]scenario) {
	i.prepared.Add(len(scenarios))
	i.ready.Add(len(scenarios))
	i.running.Add(len(scenarios))
	var all sync.WaitGroup
	// On two cores, more scenarios at once slow each other down until their clusters time out.
	preparing := make(chan struct{}, 3)
	prepared := func() {
		<-preparing
		i.prepared.Done()
	}
	for _, name := range slices.Sorted(maps.Keys(scenarios)) {
		preparing <- struct{}{}
		play := scenarios[name]
		c := &cluster{installation: i, markPrepared: sync.OnceFunc(prepared), markReady: sync.OnceFunc(i.ready.Done)}
		c.markEnded = sync.OnceFunc(i.running.Done)
		all.Go(func() {
			defer c.markEnded()
			defer c.leave() // if -run excludes the scenario
			t.Run(name, func(t *testing.T) {
				defer c.leave()
				c.start(t, name)
				play(c)
			})
		})
	}
	all.Wait()
}

func run(t *testing.T, tree *rigtest.Rig, command ...string) {
	t.Helper()
	_, err := compat.Output(tree.Root, command...)
	must(t, err)
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
