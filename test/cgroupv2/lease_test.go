//go:build e2e && linux

package cgroupv2

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"

	"opdev.io/guestcluster/pkg/client/clientset/versioned"
	"opdev.io/guestcluster/pkg/steps/step"
	"opdev.io/guestcluster/test/rig/builds"
	"opdev.io/guestcluster/test/rigtest"
)

const (
	patience = 15 * time.Minute
	// machineFacts prints the type of the cgroups, the limits that differ most between machines, and a module's state.
	machineFacts = `stat -fc %T /sys/fs/cgroup; sysctl -n fs.inotify.max_user_instances net.ipv4.neigh.default.gc_thresh3
		ulimit -Sn; grep -c ^br_netfilter /proc/modules || true`
	countInotify = "find /proc/[0-9]*/fd -lname anon_inode:inotify 2>/dev/null | wc -l"
	// findBusyBox prints the helper image of the default StorageClass, which every node has.
	findBusyBox = "ctr --namespace k8s.io images list --quiet | grep local-path-helper:"
	// exceedLimit prints the container's limit, and then asks for a buffer of 100 MB.
	exceedLimit = "cat /sys/fs/cgroup/memory.max >/dev/termination-log; exec dd if=/dev/zero of=/dev/null bs=100M count=1"
)

// testLease runs in the guest.
func testLease(t *testing.T, builder builds.Builder) {
	ctx, began := t.Context(), time.Now()
	report := func(what string) { t.Logf("%s after %s", what, time.Since(began).Round(time.Second)) }
	expectMachine := func(want string) {
		t.Helper()
		got := strings.Join(strings.Fields(run(t, builder, "bash", "-c", machineFacts)), " ")
		if got != want {
			t.Fatalf("the machine has %q, want %q from:\n%s", got, want, machineFacts)
		}
	}
	expectMachine("cgroup2fs 128 1024 1024 0")
	program := filepath.Join(builder.Cache, "rig")
	t.Log(run(t, builder, "hack/raise-limits.sh"))
	t.Log(run(t, builder, program, "up", "--demo=custom"))
	expectMachine("cgroup2fs 1024 1024 1024 1")
	report("the rig is up")

	rig, err := rigtest.Connect()
	noError(t, err)
	pollSeldom(t, rig)
	pool, err := rig.PodPool("cgroupv2", 1)
	noError(t, err)
	pool.Timeout = patience
	noError(t, pool.CreateNamespace(ctx))
	noError(t, pool.CreatePool(ctx))
	cluster, err := pool.Acquire(ctx, "job")
	noError(t, err)
	report("the lease is bound")

	nodes, err := pool.NodePods(ctx)
	noError(t, err)
	cgroups := func() (all []string) {
		for _, node := range nodes {
			all = append(all, pool.Cgroups(node)...)
		}
		return all
	}
	if len(cgroups()) != 2 {
		t.Fatalf("want a cgroup for each of two node pods, got %v for %d pods", cgroups(), len(nodes))
	}
	image, err := pool.OnNode(ctx, nodes[0].Name, findBusyBox)
	noError(t, err)
	testMemoryLimit(t, cluster, image)
	report("the memory limit has held")
	t.Log("inotify instances in use:", run(t, builder, "sh", "-c", countInotify))

	noError(t, pool.Release(ctx, cluster.Lease))
	noError(t, pool.WaitGone(ctx, cluster.Lease.Status.InstanceRef.UID))
	await(t, "the deletion of the nodes' cgroups", func(context.Context) (bool, string, error) {
		left := cgroups()
		return len(left) == 0, fmt.Sprint(left), nil
	})
	report("the release has left no cgroup")
	testHostLease(t, builder, rig)
	report("a cluster of hosts has been leased and reset")
	run(t, builder, program, "down", "--keep-state")
	left := state.Cgroups("")
	if len(left) > 0 {
		t.Errorf("the rig has left %v", left)
	}
}

// testMemoryLimit requires that the kernel ends a guest's container at its own limit, and leaves the cluster running.
func testMemoryLimit(t *testing.T, cluster *rigtest.HostCluster, image string) {
	limit := resource.MustParse("32Mi")
	pods := cluster.Kube.CoreV1().Pods(metav1.NamespaceDefault)
	pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Name: "greedy"}, Spec: corev1.PodSpec{
		RestartPolicy: corev1.RestartPolicyNever,
		Containers: []corev1.Container{{
			Name: "greedy", Image: image, Command: []string{"sh", "-c", exceedLimit},
			Resources: corev1.ResourceRequirements{Limits: corev1.ResourceList{corev1.ResourceMemory: limit}},
		}},
	}}
	_, err := pods.Create(t.Context(), pod, metav1.CreateOptions{})
	noError(t, err)
	var end *corev1.ContainerStateTerminated
	await(t, "the end of the guest's pod", func(ctx context.Context) (bool, string, error) {
		live, err := pods.Get(ctx, pod.Name, metav1.GetOptions{})
		if err != nil || len(live.Status.ContainerStatuses) == 0 {
			return false, "it has no container", err
		}
		end = live.Status.ContainerStatuses[0].State.Terminated
		return end != nil, live.Status.String(), nil
	})
	got, want := end.Reason+" at "+strings.TrimSpace(end.Message), fmt.Sprint("OOMKilled at ", limit.Value())
	if got != want {
		t.Errorf("the guest's container ended with %q and exit code %d, want %q", got, end.ExitCode, want)
	}
}

// pollSeldom limits the requests with which the helpers wait for leases and hosts to about one a second.
func pollSeldom(t *testing.T, rig *rigtest.Rig) {
	config := rest.CopyConfig(rig.Config)
	config.QPS, config.Burst = 1.1, 1
	client, err := versioned.NewForConfig(config)
	noError(t, err)
	rig.Guest = client
}

// await polls slowly, because each request takes the processor from what it waits for.
func await(t *testing.T, what string, ask func(context.Context) (bool, string, error)) {
	t.Helper()
	noError(t, rigtest.Wait(t.Context(), what, patience, func(ctx context.Context) (bool, string, error) {
		step.Pause(ctx, 2*time.Second)
		return ask(ctx)
	}))
}
