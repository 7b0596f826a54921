//go:build integration && linux

package cli

import (
	"fmt"
	"slices"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/internal/broker"
)

// BenchmarkRun compares run with a bare lease and with kubectl. Each measurement starts on a warm, idle pool.
func BenchmarkRun(b *testing.B) {
	w := newWorld(b).withPool(broker.Act{}, nil)
	w.useServer(w.user.Host)
	_, err := w.pools().Patch(b.Context(), "p", types.MergePatchType, []byte(`{"spec":{"warmSpares":1,"maxSize":1}}`), metav1.PatchOptions{})
	w.must(err)
	timed := func(script string) time.Duration {
		w.awaitSpare()
		start := time.Now()
		w.shell("exec " + script).start().exits(0)
		return time.Since(start)
	}
	const get = "kubectl get clusterlease none --ignore-not-found"
	timed(get) // fills the discovery cache
	var bind, kubectl, direct, plugin []time.Duration
	for b.Loop() {
		bind = append(bind, w.timeBareLease())
		kubectl = append(kubectl, timed(get))
		direct = append(direct, timed("kubectl-guestcluster run --pool p -- true"))
		plugin = append(plugin, timed("kubectl guestcluster run --pool p -- true"))
	}
	fmt.Printf("\n%-40s %8s %8s %8s\n", fmt.Sprint(len(bind), " rounds, milliseconds"), "median", "min", "max")
	target := row("bare lease, create to Bound", bind)*3/2 + 2*row("one kubectl get", kubectl)
	row("kubectl-guestcluster run -- true", direct)
	row("kubectl guestcluster run -- true", plugin)
	fmt.Printf("%-40s %8d\n", "target: 1.5 x bare lease + 2 x kubectl", target.Milliseconds())
}

func row(name string, times []time.Duration) (median time.Duration) {
	slices.Sort(times)
	median = times[len(times)/2]
	fmt.Printf("%-40s %8d %8d %8d\n", name, median.Milliseconds(), times[0].Milliseconds(), times[len(times)-1].Milliseconds())
	return median
}

func (w *world) awaitSpare() {
	broker.Await(w.t, shared.Guest.GuestclusterV1alpha1().ClusterInstances(w.namespace), "p-0", func(i *v1alpha1.ClusterInstance, found bool) string {
		return unless(found && i.Status.Phase == v1alpha1.InstanceReady && i.Spec.ClaimRef == nil, "no spare")
	})
	time.Sleep(200 * time.Millisecond) // the pool's status and the events follow
}

func (w *world) timeBareLease() time.Duration {
	w.awaitSpare()
	lease := &v1alpha1.ClusterLease{ObjectMeta: metav1.ObjectMeta{GenerateName: "bare-"}, Spec: v1alpha1.ClusterLeaseSpec{PoolRef: v1alpha1.PoolReference{Name: "p"}}}
	start := time.Now()
	lease, err := w.leases.Create(w.t.Context(), lease, metav1.CreateOptions{})
	w.must(err)
	w.awaitReason(lease.Name, v1alpha1.ReasonInstanceBound)
	elapsed := time.Since(start)
	w.must(w.leases.Delete(w.t.Context(), lease.Name, metav1.DeleteOptions{}))
	return elapsed
}
