package binding

import (
	"errors"
	"testing"
	"time"

	tektonfake "github.com/tektoncd/pipeline/pkg/client/clientset/versioned/fake"
	pipelinelisters "github.com/tektoncd/pipeline/pkg/client/listers/pipeline/v1"
	authorizationv1 "k8s.io/api/authorization/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	kubefake "k8s.io/client-go/kubernetes/fake"
	clienttesting "k8s.io/client-go/testing"
	"k8s.io/client-go/tools/cache"
	"k8s.io/client-go/tools/record"
	clocktesting "k8s.io/utils/clock/testing"
	"knative.dev/pkg/reconciler"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/client/clientset/versioned/fake"
	listers "opdev.io/guestcluster/pkg/client/listers/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/reconciler/access"
	"opdev.io/guestcluster/pkg/reconciler/holder"
	"opdev.io/guestcluster/pkg/reconciler/index"
)

var noon = time.Date(2026, 8, 1, 12, 0, 0, 0, time.UTC)

// world has one pool with one Ready instance and two leases, the first an hour
// older; the cache may lack what the API has.
type world struct {
	*Reconciler
	t             *testing.T
	client        *fake.Clientset
	tekton        *tektonfake.Clientset
	first, second *v1alpha1.ClusterLease
}

func newWorld(t *testing.T, cachedPool bool, change func(first *v1alpha1.ClusterLease)) *world {
	t.Helper()
	pool := &v1alpha1.ClusterPool{ObjectMeta: metav1.ObjectMeta{Namespace: "ci", Name: "pool", UID: "pool"}}
	slot := int32(0)
	instance := &v1alpha1.ClusterInstance{
		ObjectMeta: metav1.ObjectMeta{Namespace: "ci", Name: v1alpha1.InstanceName("pool", slot), UID: "instance", ResourceVersion: "1"},
		Spec:       v1alpha1.ClusterInstanceSpec{Slot: &slot, PoolRef: &v1alpha1.OwnerPool{Name: "pool", UID: "pool"}},
	}
	instance.MarkProvisioned("4.19.3")
	instance.MarkReachable(metav1.NewTime(noon))
	w := &world{t: t, first: waiting("first", time.Hour), second: waiting("second", time.Minute), tekton: tektonfake.NewSimpleClientset()}
	change(w.first)
	leases := cache.NewSharedIndexInformer(nil, &v1alpha1.ClusterLease{}, 0, cache.Indexers{})
	instances := cache.NewSharedIndexInformer(nil, &v1alpha1.ClusterInstance{}, 0, cache.Indexers{})
	pools, runs := cache.NewIndexer(cache.MetaNamespaceKeyFunc, cache.Indexers{}), cache.NewIndexer(cache.MetaNamespaceKeyFunc, cache.Indexers{})
	err := errors.Join(index.Leases(leases), index.Instances(instances),
		leases.GetIndexer().Add(w.first), leases.GetIndexer().Add(w.second), instances.GetIndexer().Add(instance))
	if cachedPool {
		err = errors.Join(err, pools.Add(pool))
	}
	if err != nil {
		t.Fatal(err)
	}
	w.client = fake.NewSimpleClientset(pool.DeepCopy(), instance.DeepCopy(), w.first.DeepCopy(), w.second.DeepCopy())
	kube := kubefake.NewSimpleClientset()
	kube.PrependReactor("create", "selfsubjectaccessreviews", func(clienttesting.Action) (bool, runtime.Object, error) {
		return true, &authorizationv1.SelfSubjectAccessReview{Status: authorizationv1.SubjectAccessReviewStatus{Allowed: true}}, nil
	})
	clock := clocktesting.NewFakeClock(noon)
	w.Reconciler = &Reconciler{
		Client: w.client, Pools: listers.NewClusterPoolLister(pools), Leases: leases.GetIndexer(), Instances: instances.GetIndexer(),
		Access:  access.New(kube.AuthorizationV1().SelfSubjectAccessReviews(), clock),
		Holders: &holder.Checker{Client: w.tekton, Lister: pipelinelisters.NewPipelineRunLister(runs)},
		Clock:   clock, Events: record.NewFakeRecorder(10), EnqueueAfter: func(types.NamespacedName, time.Duration) {},
	}
	if err := w.Promote(reconciler.UniversalBucket(), func(reconciler.Bucket, types.NamespacedName) {}); err != nil {
		t.Fatal(err)
	}
	return w
}

func waiting(name string, age time.Duration) *v1alpha1.ClusterLease {
	return &v1alpha1.ClusterLease{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: "ci", Name: name, UID: types.UID(name), ResourceVersion: "1",
			Finalizers: []string{guestcluster.LeaseFinalizer}, CreationTimestamp: metav1.Time{Time: noon.Add(-age)},
		},
		Spec: v1alpha1.ClusterLeaseSpec{PoolRef: v1alpha1.PoolReference{Name: "pool"}},
	}
}

// claimedBy is the UID of the lease that got the instance.
func (w *world) claimedBy() types.UID {
	w.t.Helper()
	i, err := w.client.GuestclusterV1alpha1().ClusterInstances("ci").Get(w.t.Context(), v1alpha1.InstanceName("pool", 0), metav1.GetOptions{})
	if err != nil {
		w.t.Fatal(err)
	}
	if i.Spec.ClaimRef == nil {
		return ""
	}
	return i.Spec.ClaimRef.LeaseUID
}

func TestTheOldestLeaseIsServedUnlessItCannotBe(t *testing.T) {
	byRun := func(l *v1alpha1.ClusterLease) { l.Spec.HolderRef = &v1alpha1.HolderReference{Name: "run", UID: "run"} }
	for name, tt := range map[string]struct {
		change func(*v1alpha1.ClusterLease)
		tekton error
		want   types.UID
	}{
		"it can be":                        {change: func(*v1alpha1.ClusterLease) {}, want: "first"},
		"its holder has ended unseen":      {change: byRun, want: "second"},
		"its holder cannot be read":        {change: byRun, tekton: errors.New("no Tekton"), want: "second"},
		"it ended while nobody controlled": {change: func(l *v1alpha1.ClusterLease) { l.Spec.AcquireTimeout = minutes(50) }, want: "second"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, true, tt.change)
			if tt.tekton != nil {
				w.tekton.PrependReactor("get", "pipelineruns", func(clienttesting.Action) (bool, runtime.Object, error) { return true, nil, tt.tekton })
			}
			if err := w.Reconcile(t.Context(), "ci/pool"); !errors.Is(err, tt.tekton) {
				t.Errorf("the pass says %v, want %v", err, tt.tekton)
			}
			if got := w.claimedBy(); got != tt.want {
				t.Errorf("the instance is claimed by %q, want %q", got, tt.want)
			}
		})
	}
}

func minutes(n time.Duration) *v1alpha1.Duration {
	return &v1alpha1.Duration{Duration: metav1.Duration{Duration: n * time.Minute}}
}

// TestAPoolThatTheCacheLacksIsNotDenied: a run that is told that there is no
// such pool gives up, and both may have been applied together.
func TestAPoolThatTheCacheLacksIsNotDenied(t *testing.T) {
	for name, exists := range map[string]bool{"it exists": true, "it does not": false} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, false, func(*v1alpha1.ClusterLease) {})
			if !exists {
				if err := w.client.GuestclusterV1alpha1().ClusterPools("ci").Delete(t.Context(), "pool", metav1.DeleteOptions{}); err != nil {
					t.Fatal(err)
				}
			}
			if err := w.Reconcile(t.Context(), "ci/pool"); err != nil {
				t.Fatal(err)
			}
			l, err := w.client.GuestclusterV1alpha1().ClusterLeases("ci").Get(t.Context(), "first", metav1.GetOptions{})
			if denied := l.Status.BoundReason() == v1alpha1.ReasonPoolNotFound; err != nil || denied == exists {
				t.Errorf("error %v, the lease is told that there is no pool: %t", err, denied)
			}
		})
	}
}

func TestALeaseWhoseStatusIsRefusedBlocksNoSpare(t *testing.T) {
	w := newWorld(t, true, func(*v1alpha1.ClusterLease) {})
	w.client.PrependReactor("update", "clusterleases", func(a clienttesting.Action) (bool, runtime.Object, error) {
		name := a.(clienttesting.UpdateAction).GetObject().(*v1alpha1.ClusterLease).Name
		return name == "first", nil, apierrors.NewForbidden(v1alpha1.Resource("clusterleases"), name, errors.New("denied the request"))
	})
	if err := w.Reconcile(t.Context(), "ci/pool"); !apierrors.IsForbidden(err) || w.claimedBy() != "second" {
		t.Errorf("the pass says %v, and the instance is claimed by %q; want the refusal, and the second lease", err, w.claimedBy())
	}
}
