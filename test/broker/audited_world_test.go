package broker_test

import (
	"context"
	"fmt"
	"path"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/clock"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	infrav1 "opdev.io/guestcluster/pkg/apis/infrastructure/v1alpha1"
	typed "opdev.io/guestcluster/pkg/client/clientset/versioned/typed/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/internal/broker"
	"opdev.io/guestcluster/test/internal/server"
)

// auditedWorld is for tests of faults: it has bystanders, and its invariants are checked.
func auditedWorld(t testing.TB) *world {
	t.Helper()
	w := newWorld(t, nil)
	w.auditWithBystanders()
	return w
}

func (w *world) auditWithBystanders() {
	w.t.Helper()
	w.audit()
	w.bystanders()
}

// usersInstances tells the auditor which instances the test itself deletes.
type usersInstances struct {
	typed.ClusterInstanceInterface
	recorder *broker.Recorder
}

func (u usersInstances) Delete(ctx context.Context, name string, options metav1.DeleteOptions) error {
	i, err := u.Get(ctx, name, metav1.GetOptions{})
	if err != nil {
		return err
	}
	u.recorder.ByPerson(i.UID)
	options.Preconditions = metav1.NewUIDPreconditions(string(i.UID))
	return u.ClusterInstanceInterface.Delete(ctx, name, options)
}

// end requires that the writes stop, gives everything back, and requires that nothing is left.
func (w *world) end() { w.endBy(w.giveBack) }

func (w *world) endBy(giveBack func()) {
	w.t.Helper()
	// A reconciler pauses for a second after a conflict. Virtual minutes also show slower loops.
	quiet := 1200 * time.Millisecond
	if w.server.InMemory {
		quiet = 5 * time.Minute
	}
	w.rest(quiet)
	giveBack()
	if !w.t.Failed() {
		w.eventually("everything to go", w.left)
	}
	w.recorder.ReportSeen(w.t)
}

// skewed is the real clock, put forward or back.
type skewed struct {
	clock.RealClock
	mu  sync.Mutex
	off time.Duration
}

// Now implements clock.PassiveClock.
func (s *skewed) Now() time.Time {
	s.mu.Lock()
	defer s.mu.Unlock()
	return time.Now().Add(s.off)
}

// Since implements clock.PassiveClock.
func (s *skewed) Since(t time.Time) time.Duration { return s.Now().Sub(t) }

func (s *skewed) set(off time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.off = off
}

func (s *skewed) jump(d time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.off += d
}

// bystanders look like the product's and are not: label and name alone never
// prove ownership.
func (w *world) bystanders() {
	w.t.Helper()
	meta := metav1.ObjectMeta{Name: "gc-pool-0-bystander", Labels: map[string]string{
		broker.BystanderLabel: "true", guestcluster.ManagedByLabel: guestcluster.ManagedBy,
		guestcluster.PoolLabel: poolName, guestcluster.InstanceLabel: poolName + "-0",
	}}
	ctx, core := w.t.Context(), w.server.Kube.CoreV1()
	_, err := core.Secrets(w.namespace).Create(ctx, &corev1.Secret{ObjectMeta: meta}, metav1.CreateOptions{})
	w.succeeds(err)
	_, err = core.ServiceAccounts(w.namespace).Create(ctx, &corev1.ServiceAccount{ObjectMeta: meta}, metav1.CreateOptions{})
	w.succeeds(err)
	_, err = core.Services(w.namespace).Create(ctx, &corev1.Service{ObjectMeta: meta, Spec: corev1.ServiceSpec{
		ClusterIP: "None", Ports: []corev1.ServicePort{{Port: 6443}}}}, metav1.CreateOptions{})
	w.succeeds(err)
}

// mustHappen fails the test at its end unless the returned function was called.
func (w *world) mustHappen(what string) func() {
	var happened atomic.Bool
	w.t.Cleanup(func() {
		if !happened.Load() {
			w.t.Errorf("the test ended without %s", what)
		}
	})
	return func() { happened.Store(true) }
}

func isOurs(group string) bool {
	return group == guestcluster.GroupName || group == infrav1.SchemeGroupVersion.Group
}

// left names an object of the product that still exists (L3, L4). Listing all kinds
// is costly, so it compares the history with the API server only when that shows none.
func (w *world) left(ctx context.Context) string {
	if left := leftIn(w.recorder.History()); left != "" {
		return left
	}
	revisions, err := w.recorder.Until(ctx)
	if err != nil {
		return err.Error()
	}
	return leftIn(revisions)
}

func leftIn(revisions []broker.Revision) string {
	seen := map[types.UID]bool{}
	for _, r := range slices.Backward(revisions) {
		o, older := r.Object, seen[r.Object.GetUID()]
		seen[o.GetUID()] = true
		if older || r.Gone || r.Resource == "events" {
			continue
		}
		if isNotice(o) {
			continue
		}
		if isOurs(o.GroupVersionKind().Group) {
			return r.Resource + " " + o.GetName() + " is left"
		}
		for _, owner := range o.GetOwnerReferences() {
			if isOurs(path.Dir(owner.APIVersion)) || owner.Kind == "PipelineRun" {
				return fmt.Sprintf("%s %s of %s %s is left", r.Resource, o.GetName(), owner.Kind, owner.Name)
			}
		}
	}
	return ""
}

func TestLeftInJudgesTheLastRevision(t *testing.T) {
	revision := func(resource, apiVersion, owner string, gone bool) broker.Revision {
		o, err := server.Parse(fmt.Sprintf("{apiVersion: %s, kind: K, metadata: {name: a, uid: %s, ownerReferences: [%s]}}", apiVersion, resource, owner))
		if err != nil {
			t.Fatal(err)
		}
		return broker.Revision{Resource: resource, Object: o, Gone: gone}
	}
	const version = guestcluster.GroupName + "/v1alpha1"
	const owner = "{apiVersion: " + version + ", kind: ClusterLease, name: job}"
	lease, child := revision("clusterleases", version, "", false), revision("secrets", "v1", owner, false)
	for want, revisions := range map[string][]broker.Revision{
		"clusterleases a is left":               {lease, child, revision("secrets", "v1", owner, true)},
		"secrets a of ClusterLease job is left": {lease, child, revision("clusterleases", version, "", true)},
		"":                                      {child, revision("secrets", "v1", "", false), revision("events", "v1", owner, false)},
	} {
		if got := leftIn(revisions); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

// settled says what keeps the world from rest: supply as wanted (L2), every
// lease that can have an instance Bound (L1), nothing half gone (L3).
func (w *world) settled(ctx context.Context) string {
	pools, err := w.pools.List(ctx, metav1.ListOptions{})
	if err != nil {
		return err.Error()
	}
	leases, err := w.leases.List(ctx, metav1.ListOptions{})
	if err != nil {
		return err.Error()
	}
	instances, err := w.instances.List(ctx, metav1.ListOptions{})
	if err != nil {
		return err.Error()
	}
	boundIn, waitingIn := map[string]int{}, map[string]int{}
	for _, l := range leases.Items {
		switch {
		case l.DeletionTimestamp != nil || l.Status.Phase == v1alpha1.LeaseReleasing || (l.Spec.Release && !l.Ended()):
			return fmt.Sprintf("lease %s does not end: %s", l.Name, l.Status.BoundMessage())
		case l.Ended():
		case l.Status.Phase == v1alpha1.LeaseBound:
			boundIn[l.PoolName()]++
		default:
			waitingIn[l.PoolName()]++
		}
	}
	readyIn, unallocatedIn := map[string]int{}, map[string]int{}
	for _, i := range instances.Items {
		if i.Status.ReadyReason() == v1alpha1.ReasonWaitingForHosts {
			unallocatedIn[i.Labels[guestcluster.PoolLabel]]++ // the scenario says how many hosts must be in use
			continue
		}
		if i.DeletionTimestamp != nil || !i.IsReady() {
			return fmt.Sprintf("instance %s is not at rest: %s", i.Name, i.Status.Phase)
		}
		readyIn[i.Labels[guestcluster.PoolLabel]]++
	}
	for _, p := range pools.Items {
		if p.DeletionTimestamp != nil {
			continue
		}
		bound, waiting, ready, unallocated := boundIn[p.Name], waitingIn[p.Name], readyIn[p.Name], unallocatedIn[p.Name]
		wanted := min(max(int(p.Spec.MinSize), bound+waiting+int(p.Spec.WarmSpares)), int(p.Spec.MaxSize))
		if ready+unallocated < wanted && !p.Spec.Paused {
			return fmt.Sprintf("pool %s has %d instances, wants %d", p.Name, ready, wanted)
		}
		if waiting > 0 && bound < min(ready, int(p.Spec.MaxSize)) {
			return fmt.Sprintf("%d leases wait, %d are bound, %d instances are Ready", waiting, bound, ready)
		}
		if s := p.Status; int(s.LeasedInstances) != bound || int(s.ReadyInstances) != ready || int(s.PendingLeases) != waiting {
			return fmt.Sprintf("pool %s says %d leased, %d ready, %d pending; there are %d, %d, %d",
				p.Name, s.LeasedInstances, s.ReadyInstances, s.PendingLeases, bound, ready, waiting)
		}
	}
	return lacksPlacement(pools.Items, leases.Items)
}

func (w *world) sizedPool(maxSize, spares int32) {
	w.t.Helper()
	_, err := w.pools.Create(w.t.Context(), &v1alpha1.ClusterPool{ObjectMeta: metav1.ObjectMeta{Name: poolName, Labels: small()}, Spec: v1alpha1.ClusterPoolSpec{
		Type: v1alpha1.TypeCustom, MaxSize: maxSize, WarmSpares: spares, MaxConcurrent: maxSize,
		Provisioning: &v1alpha1.Provisioning{Pipeline: broker.Pipeline, RetryLimit: 10},
	}}, metav1.CreateOptions{})
	w.succeeds(err)
}

func (w *world) lacksPhase(ctx context.Context, name string, phase v1alpha1.LeasePhase) string {
	l, err := w.leases.Get(ctx, name, metav1.GetOptions{})
	if err != nil {
		return err.Error()
	}
	if l.Status.Phase != phase {
		return fmt.Sprintf("lease %s is %q: %s: %s", name, l.Status.Phase, l.Status.BoundReason(), l.Status.BoundMessage())
	}
	return ""
}

// lacksEnd wants the lease ended for a reason, or gone for none.
func (w *world) lacksEnd(ctx context.Context, reason v1alpha1.Reason) string {
	l, err := w.leases.Get(ctx, job, metav1.GetOptions{})
	switch {
	case reason == "" && apierrors.IsNotFound(err):
		return ""
	case err != nil:
		return err.Error()
	case reason == "" || !l.Ended() || l.Status.BoundReason() != reason:
		return fmt.Sprintf("lease is %q: %s", l.Status.Phase, l.Status.BoundReason())
	}
	return ""
}

func (w *world) lacksTotal(ctx context.Context, n int) string {
	list, err := w.instances.List(ctx, metav1.ListOptions{})
	if err != nil {
		return err.Error()
	}
	if len(list.Items) != n {
		return fmt.Sprintf("there are %d instances, want %d", len(list.Items), n)
	}
	return ""
}

func (w *world) wakeAll() {
	ctx := context.Background()
	patch := []byte(fmt.Sprintf(`{"metadata":{"annotations":{"test/wake":%q}}}`, w.server.Name("w")))
	pools, _ := w.pools.List(ctx, metav1.ListOptions{})
	for _, o := range pools.Items {
		_, _ = w.pools.Patch(ctx, o.Name, types.MergePatchType, patch, metav1.PatchOptions{})
	}
	instances, _ := w.instances.List(ctx, metav1.ListOptions{})
	for _, o := range instances.Items {
		_, _ = w.instances.Patch(ctx, o.Name, types.MergePatchType, patch, metav1.PatchOptions{})
	}
	leases, _ := w.leases.List(ctx, metav1.ListOptions{})
	for _, o := range leases.Items {
		_, _ = w.leases.Patch(ctx, o.Name, types.MergePatchType, patch, metav1.PatchOptions{})
	}
}

func (w *world) removeHolder(name string) {
	w.t.Helper()
	w.succeeds(w.server.Tekton.TektonV1().PipelineRuns(w.namespace).Delete(w.t.Context(), name, metav1.DeleteOptions{}))
}

// skip lets time pass: virtual time, or else that of a skewed clock.
func (w *world) skip(d time.Duration) {
	if clock, ok := w.clock.(*skewed); ok {
		clock.jump(d)
		w.wakeAll()
		return
	}
	time.Sleep(d)
}
