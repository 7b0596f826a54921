//go:build e2e && linux

package drain

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/host/podnode"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/internal/manual"
	"opdev.io/guestcluster/test/rig/docker"
	"opdev.io/guestcluster/test/rigtest"
)

const (
	// namespace has the pools and their leases. The page names it.
	namespace = rigtest.PodExampleNamespace
	// patience bounds each script and each wait.
	patience = 8 * time.Minute

	controlPlane = "kind-control-plane"
	kindConfig   = "{kind: Cluster, apiVersion: kind.x-k8s.io/v1alpha4, " +
		"nodes: [{role: control-plane}, {role: worker}, {role: worker}]}"

	// showState is for a test that has failed.
	showState = `set +e
		kubectl get nodes,pods,poddisruptionbudgets --all-namespaces --output wide
		kubectl get leases --namespace guestcluster-system
		kubectl get clusterpools,clusterinstances,clusterleases --all-namespaces \
			--output jsonpath='{range .items[*]}{.kind} {.metadata.name} {.status}{"\n"}{end}'
		kubectl events --namespace ` + namespace + `
		kubectl logs --namespace guestcluster-system --selector ` + controllerSelector + ` --prefix --tail 40 --ignore-errors
		true`
	controllerSelector = "app.kubernetes.io/name=guestcluster-controller"
)

// workers are the machines that run pods. kind taints its control plane.
var workers = []string{"kind-worker", "kind-worker2"}

func otherWorker(machine string) string { return workers[1-slices.Index(workers, machine)] }

// site is the management cluster.
type site struct {
	*rigtest.Rig
	engine rigtest.Docker
}

// newSite creates the kind cluster, and installs Tekton and Guestcluster. TestMain removes it with the engine.
func newSite(t *testing.T) site {
	rig, err := rigtest.Connect()
	must(t, err)
	s := site{engine: rig.Docker()}
	s.shell(t, fmt.Sprintf("kind create cluster --image %s --config - <<<%q", docker.NodeImage, kindConfig))
	s.Rig, err = s.engine.Cluster()
	must(t, err)
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(s.shell(t, showState))
		}
	})
	readme := manual.Blocks(t, filepath.Join(s.Root, "README.md"), "Install", "sh")[0]
	tekton := regexp.MustCompile(`(?m)^kubectl .*tekton.*\n`).FindAllString(readme, -1)
	s.shell(t, strings.Join(tekton, "")+`kubectl apply -f "$`+manifestsVariable+`"`)
	s.shell(t, "hack/apply-policy.sh; kubectl rollout status -n guestcluster-system deployment/guestcluster-controller")
	return s
}

// page returns the commands under a heading of the page.
func (s site) page(t *testing.T, heading string) []string {
	return manual.Blocks(t, filepath.Join(s.Root, "docs/operate/drain.md"), heading, "sh")
}

// shell runs a script that must succeed in the checkout, with variables of the form NAME=VALUE. It returns all output.
func (s site) shell(t *testing.T, script string, variables ...string) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	cmd := s.engine.Command(ctx, "bash", "-euc", script)
	cmd.Env, cmd.WaitDelay = append(os.Environ(), variables...), time.Second
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", script, err, out)
	}
	return string(out)
}

// wait waits until a function reports no obstacle, and logs how long that took.
func wait(t *testing.T, what string, obstacle func(context.Context) (string, error)) {
	t.Helper()
	start := time.Now()
	must(t, rigtest.Wait(t.Context(), what, patience, func(ctx context.Context) (bool, string, error) {
		reason, err := obstacle(ctx)
		if reason != "" {
			time.Sleep(time.Second) // The clusters need the CPU.
		}
		return err == nil && reason == "", reason, err
	}))
	t.Logf("%s: after %s", what, time.Since(start).Round(time.Second))
}

func (s site) machine(t *testing.T, name string) *corev1.Node {
	t.Helper()
	node, err := s.Kube.CoreV1().Nodes().Get(t.Context(), name, metav1.GetOptions{})
	must(t, err)
	return node
}

// pools returns a pool for one cluster of two nodes, and a pool with a spare of one node. It creates neither.
//
// A pool has no field that spreads its pods. So the nodes of the first request more than half of a machine's CPU, and
// those of the second more than half of its memory. A machine then has room for one pod of each pool.
func (s site) pools(t *testing.T) (pair, single *rigtest.PodPool) {
	room := s.machine(t, workers[0]).Status.Allocatable

	pair = s.pool(t, "pair", 1)
	template := &pair.Pool.Spec.Template
	template.Cores = int32(room.Cpu().Value())
	template.Pod.CPURequest = resource.NewMilliQuantity(room.Cpu().MilliValue()/2+1, resource.DecimalSI)
	template.ImageMirrors = []v1alpha1.ImageMirror{{Source: "docker.io", Mirrors: []v1alpha1.ImageLocation{docker.Registry}}}
	template.Pod.PlainHTTPRegistries = &[]string{docker.Registry}

	single = s.pool(t, "single", 0)
	single.Pool.Spec.WarmSpares = 1
	single.Pool.Spec.Template.Memory = new(resource.MustParse(fmt.Sprintf("%dMi", room.Memory().Value()>>21+1)))
	return pair, single
}

// pool returns the example's pool with node ports. As the page asks, their address outlasts each worker.
func (s site) pool(t *testing.T, name string, workers int32) *rigtest.PodPool {
	pool, err := s.PodPool(namespace, workers)
	must(t, err)
	pool.Pool.Name, pool.Pool.Spec.AllowedNamespaces, pool.Timeout = name, nil, patience
	addresses := s.machine(t, controlPlane).Status.Addresses
	internal := slices.IndexFunc(addresses, func(a corev1.NodeAddress) bool { return a.Type == corev1.NodeInternalIP })
	pool.Pool.Spec.Template.Exposure = &v1alpha1.Exposure{Type: v1alpha1.ExposureNodePort, Address: addresses[internal].Address}
	return pool
}

// readyPods returns the selected pods that are Ready and not terminating, by machine. Of several on a machine, it keeps one.
func (s site) readyPods(ctx context.Context, namespace, selector string) (map[string]corev1.Pod, error) {
	pods, err := s.Kube.CoreV1().Pods(namespace).List(ctx, metav1.ListOptions{LabelSelector: selector})
	if err != nil {
		return nil, err
	}
	ready := map[string]corev1.Pod{}
	for _, pod := range pods.Items {
		if pod.DeletionTimestamp == nil && podnode.Condition(&pod, corev1.PodReady).Status == corev1.ConditionTrue {
			ready[pod.Spec.NodeName] = pod
		}
	}
	return ready, nil
}

// nodesOf selects the node pods of an instance.
func nodesOf(instance string) string {
	return guestcluster.NodeLabel + "," + guestcluster.InstanceLabel + "=" + instance
}

// waitSpares waits until a pool has Ready spares on that many machines, and returns the spares by machine.
func (s site) waitSpares(t *testing.T, pool *rigtest.PodPool, count int) (spares map[string]v1alpha1.ClusterInstance) {
	t.Helper()
	wait(t, fmt.Sprintf("spares on %d of the machines", count), func(ctx context.Context) (string, error) {
		ofPool := metav1.ListOptions{LabelSelector: guestcluster.PoolLabel + "=" + pool.Pool.Name}
		instances, err := s.Guest.GuestclusterV1alpha1().ClusterInstances(namespace).List(ctx, ofPool)
		if err != nil {
			return "", err
		}
		spares = map[string]v1alpha1.ClusterInstance{}
		for _, instance := range instances.Items {
			if !instance.IsReady() || instance.Spec.ClaimRef != nil || instance.DeletionTimestamp != nil {
				continue
			}
			pods, err := s.readyPods(ctx, namespace, nodesOf(instance.Name))
			if err != nil {
				return "", err
			}
			for machine := range pods {
				spares[machine] = instance
			}
		}
		if len(spares) != count {
			return fmt.Sprintf("%d machines have one", len(spares)), nil
		}
		return "", nil
	})
	return spares
}

// controllers returns the controller's pods by machine. The test fails unless each worker has one.
func (s site) controllers(t *testing.T) map[string]corev1.Pod {
	t.Helper()
	pods, err := s.readyPods(t.Context(), guestcluster.SystemNamespace, controllerSelector)
	must(t, err)
	if len(pods) != len(workers) {
		t.Fatalf("%d machines have a Ready controller, want %d", len(pods), len(workers))
	}
	return pods
}

// bindingLeader returns the name of the pod that leads the binding controller. Each controller has its own election.
func (s site) bindingLeader(ctx context.Context) (string, error) {
	const election = "guestcluster-controller.guestcluster-binding.00-of-01"
	lease, err := s.Kube.CoordinationV1().Leases(guestcluster.SystemNamespace).Get(ctx, election, metav1.GetOptions{})
	if err != nil || lease.Spec.HolderIdentity == nil {
		return "", err
	}
	return *lease.Spec.HolderIdentity, nil
}
