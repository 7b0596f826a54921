//go:build e2e

package upgrade

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/test/compat"
	"opdev.io/guestcluster/test/rigtest"
)

// versions has a release and the working tree, both compiled.
type versions struct {
	commit string
	// head and release read manifests from the working tree and from the release.
	head, release *rigtest.Rig
	// bin has the release's programs, and lesseeTasks its Tasks for CI namespaces.
	bin, lesseeTasks string
	// headManifests is the file that installs the working tree, and headTasks has its Tasks for CI namespaces.
	headManifests, headTasks string
}

// installation is a release on the rig. Its scenarios share one upgrade.
type installation struct {
	*versions
	// prepared and ready count the scenarios that have not yet called awaitOthers and upgrade.
	prepared, ready sync.WaitGroup
	// deployRelease and deployHead install the release and the working tree, each once.
	deployRelease, deployHead func() error
}

// build pushes the images of both versions before any cluster competes for the CPUs.
func build(t *testing.T, commit string) *versions {
	head, err := rigtest.Connect()
	must(t, err)
	release := *head
	release.Root = t.TempDir()
	v := &versions{commit: commit, head: head, release: &release, bin: t.TempDir()}
	must(t, compat.Export(head.Root, commit, release.Root))
	// ko runs in the rig, which cannot download modules.
	for _, tree := range []*rigtest.Rig{v.head, v.release} {
		run(t, tree, "go", "list", "-export", "./cmd/...", "./examples/...")
	}
	run(t, v.release, "go", "build", "-o", v.bin, "./cmd/"+plugin)
	manifests, err := head.Exec(t.Context(), "", "ko", "resolve", "-f", "config/", "-f", "tasks/", "-f", "pipelines/")
	must(t, err)
	v.headManifests = filepath.Join(t.TempDir(), "head.yaml")
	must(t, os.WriteFile(v.headManifests, []byte(manifests), 0o600))
	v.headTasks, err = head.Exec(t.Context(), "", "ko", "resolve", "-f", "tasks/lessee/")
	must(t, err)
	v.lesseeTasks, err = release.Exec(t.Context(), "", "ko", "resolve", "-f", "tasks/lessee/")
	must(t, err)
	return v
}

// installRelease replaces any installation by the release.
func (v *versions) installRelease(ctx context.Context) error {
	_, err := compat.Output(v.head.Root, "env", "ON="+v.head.Program()+" exec --", "hack/undeploy.sh")
	if err != nil {
		return err
	}
	_, err = compat.Output(v.release.Root, "hack/rig-deploy.sh")
	if err != nil {
		return err
	}
	return v.release.Apply(ctx, "", "examples/hcp/rbac.yaml", "examples/custom-topology/rbac.yaml",
		"examples/custom-topology/boot-kubernetes.yaml", "examples/custom-topology/single-pod-kubernetes.yaml")
}

// replaceController installs the working tree and waits until the old controller has exited.
func (i *installation) replaceController() error {
	if _, err := compat.Output(i.head.Root, "hack/rig-deploy.sh", i.headManifests); err != nil {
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

// run runs a batch concurrently. Each scenario waits for all others, so t.Parallel, which limits their number, cannot
// be used. The first that -run selects installs the release. The working tree is installed afterwards, even if all fail.
func (v *versions) run(t *testing.T, scenarios batch) {
	i, installed := &installation{versions: v}, false
	i.deployHead = sync.OnceValue(i.replaceController)
	i.deployRelease = sync.OnceValue(func() error {
		installed = true
		return v.installRelease(t.Context())
	})
	i.prepared.Add(len(scenarios))
	i.ready.Add(len(scenarios))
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
		all.Go(func() {
			defer c.leave() // if -run excludes the scenario
			t.Run(name, func(t *testing.T) {
				defer c.leave()
				must(t, i.deployRelease())
				c.start(t, name)
				play(c)
			})
		})
	}
	all.Wait()
	if installed {
		must(t, i.deployHead())
	}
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
