//go:build integration && linux

package bind

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/pool/resources"
	"opdev.io/guestcluster/test/internal/broker"
	"opdev.io/guestcluster/test/internal/server"
)

const (
	pools = 20
	// clients is how many requests the benchmark itself has on their way.
	clients = 64
	// patience is for a whole burst.
	patience = 20 * time.Minute
)

// farm is a namespace with pools of Ready instances.
type farm struct {
	b         testing.TB
	server    *server.Server
	guests    *broker.Guests
	namespace string

	mu sync.Mutex
	// ready are the instances, in no order.
	ready []*v1alpha1.ClusterInstance
}

func newFarm(b testing.TB, s *server.Server, guests *broker.Guests) *farm {
	b.Helper()
	f := &farm{b: b, server: s, guests: guests, namespace: s.Namespace(b, map[string]string{guestcluster.EnabledLabel: "true"})}
	return f
}

func (f *farm) must(err error) {
	f.b.Helper()
	if err != nil {
		f.b.Fatal(err)
	}
}

// parallel does something n times with as many clients as the benchmark has.
func (f *farm) parallel(n int, do func(ctx context.Context, i int) error) {
	f.b.Helper()
	group, ctx := errgroup.WithContext(context.Background())
	group.SetLimit(clients)
	for i := range n {
		group.Go(func() error { return do(ctx, i) })
	}
	f.must(group.Wait())
}

func poolName(i int) string { return fmt.Sprintf("pool-%d", i%pools) }

// growPools spreads size instances over the pools of poolName.
func (f *farm) growPools(size int) {
	f.b.Helper()
	for i := range pools {
		f.grow(poolName(i), size/pools)
	}
}

// grow makes a pool and its instances, which are Ready at once: nobody
// provisions anything here. No controller may run meanwhile.
func (f *farm) grow(name string, size int) {
	f.b.Helper()
	pool := &v1alpha1.ClusterPool{ObjectMeta: metav1.ObjectMeta{Name: name, Finalizers: []string{guestcluster.PoolFinalizer}}, Spec: v1alpha1.ClusterPoolSpec{
		Type: v1alpha1.TypeCustom, MaxSize: int32(size), MinSize: int32(size), MaxConcurrent: 1, Provisioning: &v1alpha1.Provisioning{Pipeline: broker.Pipeline},
	}}
	pool, err := f.server.Guest.GuestclusterV1alpha1().ClusterPools(f.namespace).Create(f.b.Context(), pool, metav1.CreateOptions{})
	f.must(err)
	hash, err := plan.TemplateHash(pool)
	f.must(err)
	f.parallel(size, func(ctx context.Context, slot int) error {
		i := resources.Instance(pool, int32(slot), hash)
		plan.RecordLabels(pool, i)
		i, err := f.instance(ctx, i)
		f.mu.Lock()
		defer f.mu.Unlock()
		f.ready = append(f.ready, i)
		return err
	})
}

func (f *farm) instance(ctx context.Context, i *v1alpha1.ClusterInstance) (*v1alpha1.ClusterInstance, error) {
	const run = types.UID("run")
	client := f.server.Guest.GuestclusterV1alpha1().ClusterInstances(f.namespace)
	i.Finalizers = []string{guestcluster.InstanceFinalizer}
	i, err := client.Create(ctx, i, metav1.CreateOptions{})
	if err != nil {
		return nil, err
	}
	i.MarkAssigned("https://"+i.Hostname(broker.Domain), i.KubeconfigSecretName())
	i.MarkAllowed()
	i.MarkRun(v1alpha1.RunStatus{Name: i.RunName(0), UID: run})
	i.MarkProvisioned(broker.Version)
	i.MarkReachable(metav1.Now())
	i.MarkDerived()
	if i, err = client.UpdateStatus(ctx, i, metav1.UpdateOptions{}); err != nil {
		return nil, err
	}
	secret := &corev1.Secret{
		ObjectMeta: metav1.ObjectMeta{Name: i.KubeconfigSecretName(), OwnerReferences: []metav1.OwnerReference{*metav1.NewControllerRef(i, v1alpha1.SchemeGroupVersion.WithKind("ClusterInstance"))}},
		Data: map[string][]byte{
			guestcluster.KubeconfigKey: f.guests.Kubeconfig(i.Status.APIEndpoint),
			guestcluster.OCPVersionKey: []byte(broker.Version), guestcluster.RunUIDKey: []byte(run),
		},
	}
	_, err = f.server.Kube.CoreV1().Secrets(f.namespace).Create(ctx, secret, metav1.CreateOptions{})
	return i, err
}

// anyPool stands for a selector that matches all pools of a farm.
const anyPool = ""

// lease is as acquire orders it.
func (f *farm) lease(name, pool string) *v1alpha1.ClusterLease {
	l := &v1alpha1.ClusterLease{ObjectMeta: metav1.ObjectMeta{Name: name, Namespace: f.namespace, Finalizers: []string{guestcluster.LeaseFinalizer}},
		Spec: v1alpha1.ClusterLeaseSpec{PoolRef: v1alpha1.PoolReference{Name: pool}}}
	if pool == anyPool {
		l.Spec.PoolSelector = &v1alpha1.PoolSelector{MatchLabels: map[string]v1alpha1.LabelValue{guestcluster.PoolTypeLabel: "custom"}}
	}
	return l
}

// served waits until the controller has made the network of all instances,
// which grow did not.
func (f *farm) served() {
	f.b.Helper()
	f.must(wait.PollUntilContextTimeout(context.Background(), time.Second, patience, true, func(ctx context.Context) (bool, error) {
		list, err := f.server.Kube.CoreV1().Services(f.namespace).List(ctx, metav1.ListOptions{})
		if err != nil {
			return false, err
		}
		return len(list.Items) >= len(f.ready), nil
	}))
}

// quiet waits until nobody has written for a while.
func (f *farm) quiet(pause time.Duration) {
	f.b.Helper()
	last, since := countCalls(f.b, f.server), time.Now()
	for began := time.Now(); time.Since(since) < pause; {
		time.Sleep(pause / 4)
		now := countCalls(f.b, f.server)
		if len(now.Since(last)) > 0 {
			last, since = now, time.Now()
		}
		if time.Since(began) > patience {
			f.b.Fatalf("the controller still writes after %s: %v", patience, now.Since(last))
		}
	}
}
