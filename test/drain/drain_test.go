//go:build e2e && linux

package drain

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/rigtest"
)

// TestDrain is one story, because each cluster is expensive. It ends at the first part that fails.
func TestDrain(t *testing.T) {
	part := func(name string, test func(*testing.T)) {
		if !t.Run(name, test) {
			t.FailNow()
		}
	}
	s := newSite(t)
	pair, single := s.pools(t)
	must(t, pair.CreateNamespace(t.Context()))

	part("the preparation puts a controller on each worker", func(t *testing.T) {
		for _, block := range s.page(t, "Prepare") {
			s.shell(t, block)
		}
		s.controllers(t)
	})

	var leased *rigtest.HostCluster
	part("pods of a leased cluster reach each other across machines", func(t *testing.T) {
		must(t, pair.CreatePool(t.Context()))
		must(t, single.CreatePool(t.Context()))
		var err error
		leased, err = pair.Acquire(t.Context(), "on-both-workers")
		must(t, err)
		nodes, err := s.readyPods(t.Context(), namespace, nodesOf(leased.Lease.Status.InstanceRef.Name))
		must(t, err)
		machines := slices.Sorted(maps.Keys(nodes))
		if !slices.Equal(machines, workers) {
			t.Fatalf("the nodes are on %v, want %v", machines, workers)
		}
		answer, err := pair.RunWorkload(t.Context(), leased.Kubeconfig)
		must(t, err)
		t.Log(answer)
	})

	var first string
	part("the first drain moves the spare and waits for the lease", func(t *testing.T) {
		spares := s.waitSpares(t, single, 1)
		first = slices.Collect(maps.Keys(spares))[0]
		failure := s.watchFailure(t, spares[first])
		d := s.cordon(t, first, leased)
		reason := failure()
		if reason != string(v1alpha1.ReasonMachineCordoned) {
			t.Fatalf("the spare on the cordoned machine has the failure %q, want MachineCordoned", reason)
		}
		d.start(t)
		_, stayed := s.waitSpares(t, single, 1)[first]
		if stayed {
			t.Fatalf("the new spare is on %s, which is cordoned", first)
		}
		d.finish(t, pair)
	})

	part("the second drain waits for the lease of the moved spare", func(t *testing.T) {
		moved, err := single.Acquire(t.Context(), "on-the-second-worker")
		must(t, err)
		d := s.cordon(t, otherWorker(first), moved)
		d.start(t)
		_, found := s.waitSpares(t, single, 1)[first]
		if !found {
			t.Fatalf("the next spare is not on %s, which is back in service", first)
		}
		d.finish(t, single)
	})

	part("a new lease binds after the leader's machine has stopped", func(t *testing.T) { s.stopLeader(t, single) })
}

// watchFailure returns a function that waits for the reason of an instance's failure.
// That needs a watch, because the pool deletes a failed instance at once.
func (s site) watchFailure(t *testing.T, instance v1alpha1.ClusterInstance) func() string {
	changes, err := s.Guest.GuestclusterV1alpha1().ClusterInstances(namespace).Watch(t.Context(), metav1.ListOptions{
		FieldSelector: "metadata.name=" + instance.Name, TimeoutSeconds: new(int64(60)),
	})
	must(t, err)
	return func() string {
		defer changes.Stop()
		for change := range changes.ResultChan() {
			changed, ok := change.Object.(*v1alpha1.ClusterInstance)
			if ok && changed.Status.Failure != nil {
				return changed.Status.Failure.Reason
			}
		}
		return ""
	}
}

// drain follows the page's three steps for a machine that has a node of a leased cluster.
type drain struct {
	site
	machine string
	leased  *rigtest.HostCluster
	// pod is the name of that node's pod.
	pod                   string
	drainStep, returnStep string
	// log is the file with the output of drainStep, and ended receives its result.
	log   string
	ended chan error
}

// cordon runs the first step, which must list the leased cluster's pod.
func (s site) cordon(t *testing.T, machine string, leased *rigtest.HostCluster) *drain {
	steps := s.page(t, "Drain a machine")
	if len(steps) != 3 {
		t.Fatalf("the page drains a machine with %d blocks, want 3", len(steps))
	}
	var pod string
	// A lease does not wait for the label.
	wait(t, "the label of the leased pod on "+machine, func(ctx context.Context) (string, error) {
		nodes, err := s.readyPods(ctx, namespace, nodesOf(leased.Lease.Status.InstanceRef.Name))
		pod = nodes[machine].Name
		if nodes[machine].Labels[guestcluster.LeasedLabel] != "true" {
			return fmt.Sprintf("pod %q has the labels %v", pod, nodes[machine].Labels), err
		}
		return "", nil
	})
	out := s.shell(t, steps[0], "NODE="+machine)
	if strings.Count(out, "\n"+namespace+" ") != 1 || !strings.Contains(out, " "+pod+" ") {
		t.Fatalf("the first step must list only the pod %s:\n%s", pod, out)
	}
	return &drain{site: s, machine: machine, leased: leased, pod: pod, drainStep: steps[1], returnStep: steps[2]}
}

// start runs the second step in the background.
func (d *drain) start(t *testing.T) {
	d.log, d.ended = filepath.Join(t.TempDir(), "drain.log"), make(chan error, 1)
	log, err := os.Create(d.log)
	must(t, err)
	defer log.Close()
	cmd := d.engine.Command(t.Context(), "bash", "-euc", d.drainStep)
	cmd.Env, cmd.Stdout, cmd.Stderr = append(os.Environ(), "NODE="+d.machine), log, log
	must(t, cmd.Start())
	go func() { d.ended <- cmd.Wait() }()
}

func (d *drain) output(t *testing.T) string {
	out, err := os.ReadFile(d.log)
	must(t, err)
	return string(out)
}

// finish checks that the drain waits for the lease and for nothing else, and runs the third step.
func (d *drain) finish(t *testing.T, pool *rigtest.PodPool) {
	refusal := fmt.Sprintf("%q -n %q (will retry after 5s): Cannot evict pod", d.pod, namespace)
	wait(t, "two refused evictions", func(context.Context) (string, error) {
		out := d.output(t)
		switch {
		case len(d.ended) > 0:
			return "", fmt.Errorf("the drain %w to wait for the lease:\n%s", rigtest.ErrFailed, out)
		case strings.Count(out, refusal) < 2:
			return out, nil
		}
		return "", nil
	})
	d.assertUsable(t, d.leased)
	d.release(t, pool, d.leased)
	select {
	case err := <-d.ended:
		if err != nil {
			t.Fatalf("the drain: %v\n%s", err, d.output(t))
		}
	case <-time.After(patience):
		t.Fatalf("the drain goes on after the release:\n%s", d.output(t))
	}
	d.shell(t, d.returnStep, "NODE="+d.machine)

	pools, err := d.Guest.GuestclusterV1alpha1().ClusterPools(namespace).List(t.Context(), metav1.ListOptions{})
	must(t, err)
	for _, pool := range pools.Items {
		if pool.Status.ConsecutiveFailures != 0 || pool.Status.LastFailure != nil {
			t.Errorf("pool %s has counted a failure: %+v", pool.Name, pool.Status)
		}
	}
}

// assertUsable checks that a lease is still bound, and that each kubelet of its cluster answers through the cluster's API.
func (s site) assertUsable(t *testing.T, leased *rigtest.HostCluster) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	lease, err := s.Guest.GuestclusterV1alpha1().ClusterLeases(namespace).Get(ctx, leased.Lease.Name, metav1.GetOptions{})
	must(t, err)
	if lease.Status.Phase != v1alpha1.LeaseBound {
		t.Fatalf("lease %s is %s: %s", lease.Name, lease.Status.Phase, lease.Status.BoundMessage())
	}
	nodes, err := leased.Kube.CoreV1().Nodes().List(ctx, metav1.ListOptions{})
	must(t, err)
	for _, node := range nodes.Items {
		must(t, leased.Kube.CoreV1().RESTClient().Get().Resource("nodes").Name(node.Name).Suffix("proxy", "healthz").Do(ctx).Error())
	}
}

// release releases a lease, which must not fail instead.
func (s site) release(t *testing.T, pool *rigtest.PodPool, leased *rigtest.HostCluster) {
	t.Helper()
	must(t, pool.Release(t.Context(), leased.Lease))
	wait(t, "the release of lease "+leased.Lease.Name, func(ctx context.Context) (string, error) {
		lease, err := s.Guest.GuestclusterV1alpha1().ClusterLeases(namespace).Get(ctx, leased.Lease.Name, metav1.GetOptions{})
		switch {
		case err != nil || lease.Status.Phase == v1alpha1.LeaseReleased:
			return "", err
		case lease.Status.Phase == v1alpha1.LeaseFailed:
			return "", fmt.Errorf("it has %w: %s", rigtest.ErrFailed, lease.Status.BoundMessage())
		}
		return "it is " + string(lease.Status.Phase), nil
	})
}

// stopLeader cuts the power of the machine whose controller binds leases, while each worker has a spare.
func (s site) stopLeader(t *testing.T, pool *rigtest.PodPool) {
	client := s.Guest.GuestclusterV1alpha1()
	controllers := s.controllers(t)
	_, err := client.ClusterPools(namespace).Patch(t.Context(), pool.Pool.Name,
		types.MergePatchType, []byte(`{"spec": {"warmSpares": 2}}`), metav1.PatchOptions{})
	must(t, err)
	spares := s.waitSpares(t, pool, 2)

	leader, err := s.bindingLeader(t.Context())
	must(t, err)
	index := slices.IndexFunc(workers, func(machine string) bool { return controllers[machine].Name == leader })
	if index < 0 {
		t.Fatalf("the leader %q is none of the controller's pods", leader)
	}
	stopped, left := workers[index], otherWorker(workers[index])
	t.Logf("stopping %s, with these pods:\n%s", stopped, s.shell(t, "kubectl get pods -A --field-selector spec.nodeName="+stopped))
	// A controller that is killed cannot give up its leadership.
	s.shell(t, "docker kill "+stopped)

	wait(t, "the other controller leads", func(ctx context.Context) (string, error) {
		leader, err := s.bindingLeader(ctx)
		if leader != controllers[left].Name {
			return "the leader is " + leader, err
		}
		return "", nil
	})
	// As the page says, a lease can get that spare until Kubernetes has noticed the stop.
	wait(t, "the stopped machine's spare is withheld", func(ctx context.Context) (string, error) {
		spare, err := client.ClusterInstances(namespace).Get(ctx, spares[stopped].Name, metav1.GetOptions{})
		if err == nil && spare.IsReady() {
			return "it is Ready", nil
		}
		return "", err
	})
	leased, err := pool.Acquire(t.Context(), "after-the-stop")
	must(t, err)
	bound := leased.Lease.Status.InstanceRef
	if bound.UID != spares[left].UID {
		t.Errorf("the lease has the instance %s, want the spare %s on %s", bound.Name, spares[left].Name, left)
	}
	s.assertUsable(t, leased)
	s.release(t, pool, leased)
}
