//go:build integration && linux

package broker_test

import (
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/rest"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/internal/broker"
	"opdev.io/guestcluster/test/internal/process"
	"opdev.io/guestcluster/test/internal/server"
	"opdev.io/guestcluster/test/rig/apiserver"
)

// election is short, so that its end need not be waited for; its times keep
// the proportions of the product's.
var election = map[string]any{"lease-duration": "3s", "renew-deadline": "2s", "retry-period": "500ms"}

const (
	users = 3
	// served is how many more leases must be served after a fault.
	served = 2
)

// plant is a server of its own for processes of the real controller: they see
// all namespaces, and here the server is restarted and kinds are removed.
type plant struct {
	*server.Server
	binary string
	config *rest.Config
	random *rand.Rand
}

func newPlant(t *testing.T) *plant {
	t.Helper()
	s, err := server.Start(t.Context(), server.Options{Tekton: true, ControllerManager: true, Watcher: true, Prepare: func(ctx context.Context, s *server.Server) error {
		return process.Install(ctx, s, election)
	}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := s.Stop(); err != nil {
			t.Error(err)
		}
	})
	p := &plant{Server: s}
	if p.binary, err = process.Build(t.Context(), t.TempDir()); err != nil {
		t.Fatal(err)
	}
	if p.config, err = process.ConfigOf(s); err != nil {
		t.Fatal(err)
	}
	seed := rand.Uint64()
	t.Logf("moments by seed %d", seed)
	p.random = rand.New(rand.NewPCG(seed, 0))
	return p
}

// factory is a world in which processes of the real controller work.
type factory struct {
	*world
	plant *plant
	// struck counts the absences.
	struck int
}

func (p *plant) open(t *testing.T) *factory {
	t.Helper()
	w := newWorldOn(t, p.Server, nil)
	w.auditWithBystanders()
	w.succeeds(process.Allow(t.Context(), p.Server, w.namespace))
	return &factory{world: w, plant: p}
}

func (f *factory) run(name string) *process.Process {
	f.t.Helper()
	return process.Start(f.t, process.Options{
		Binary: f.plant.binary, Name: name, Config: f.plant.config, Guests: f.guests.Address(), Domain: broker.Domain})
}

// moment waits until the broker is in the midst of something.
func (f *factory) moment() {
	f.t.Helper()
	after := f.recorder.Revisions() + 1 + f.plant.random.IntN(60)
	f.eventually("a moment", func(context.Context) string {
		if now := f.recorder.Revisions(); now < after {
			return fmt.Sprintf("%d revisions, want %d", now, after)
		}
		return ""
	})
}

// leads waits until a process holds all election Leases.
func (f *factory) leads(name string) {
	f.t.Helper()
	f.eventually(name+" to lead", func(ctx context.Context) string {
		list, err := f.server.Kube.CoordinationV1().Leases(guestcluster.SystemNamespace).List(ctx, metav1.ListOptions{})
		if err != nil {
			return err.Error()
		}
		for _, l := range list.Items {
			if l.Spec.HolderIdentity == nil || *l.Spec.HolderIdentity != name {
				return fmt.Sprintf("%s is held by %v", l.Name, l.Spec.HolderIdentity)
			}
		}
		if len(list.Items) == 0 {
			return "nobody leads"
		}
		return ""
	})
}

// crowd takes leases and gives them back until it is told to go.
type crowd struct {
	*world
	served  atomic.Int64
	going   chan struct{}
	dismiss func()
	all     sync.WaitGroup
}

func (f *factory) crowd() *crowd {
	c := &crowd{world: f.world, going: make(chan struct{})}
	c.dismiss = sync.OnceFunc(func() { close(c.going) })
	f.t.Cleanup(c.dismiss)
	for user := range users {
		c.all.Go(func() {
			for n := 0; ; n++ {
				select {
				case <-c.going:
					return
				default:
					c.use(fmt.Sprintf("job-%d-%d", user, n))
				}
			}
		})
	}
	return c
}

// use is the life of one lease; a user whom the API server does not answer asks again.
func (c *crowd) use(name string) {
	l := &v1alpha1.ClusterLease{ObjectMeta: metav1.ObjectMeta{Name: name}, Spec: v1alpha1.ClusterLeaseSpec{PoolRef: v1alpha1.PoolReference{Name: poolName}}}
	steps := []func(ctx context.Context) string{
		func(ctx context.Context) string {
			if _, err := c.leases.Create(ctx, l, metav1.CreateOptions{}); err != nil && !apierrors.IsAlreadyExists(err) {
				return err.Error()
			}
			return ""
		},
		func(ctx context.Context) string { return c.lacksPhase(ctx, name, v1alpha1.LeaseBound) },
		func(ctx context.Context) string {
			if _, err := c.leases.Patch(ctx, name, types.MergePatchType, []byte(`{"spec":{"release":true}}`), metav1.PatchOptions{}); err != nil {
				return err.Error()
			}
			return ""
		},
		func(ctx context.Context) string { return c.lacksPhase(ctx, name, v1alpha1.LeaseReleased) },
	}
	for _, step := range steps {
		if lacks := tries(2*broker.Patience, step); lacks != "" {
			c.t.Errorf("user of lease %s: %s", name, lacks)
			return
		}
	}
	c.served.Add(1)
}

// goesOn waits until more leases have been served.
func (c *crowd) goesOn(what string) {
	c.t.Helper()
	want := c.served.Load() + served
	c.eventually("service "+what, func(context.Context) string {
		if now := c.served.Load(); now < want {
			return fmt.Sprintf("%d leases were served, want %d", now, want)
		}
		return ""
	})
}

// leave sends the crowd away and wants order.
func (c *crowd) leave() {
	c.t.Helper()
	c.dismiss()
	c.all.Wait()
	c.eventually("rest", c.settled)
	if text := linearizable(c.recorder.History(), users); text != "" {
		c.t.Errorf("invariant broken: %s", text)
	}
	c.eventually("a second without a change", func(context.Context) string { // the meter does not see a process
		before := c.recorder.Revisions()
		time.Sleep(time.Second)
		return cmp.Diff(before, c.recorder.Revisions())
	})
	c.end()
}

// rounds is how often a fault strikes.
func rounds() int {
	if broker.Whole() {
		return 6
	}
	return 1
}

// processFaults are what happens to real processes under load.
var processFaults = []struct {
	name string
	// strike is one fault and its end.
	strike func(f *factory, c *crowd)
}{
	{"API server restarts", func(f *factory, _ *crowd) {
		f.succeeds(f.server.Restart(f.t.Context(), apiserver.APIServer, f.plant.moments(2*time.Second)))
	}},
	{"etcd restarts", func(f *factory, _ *crowd) {
		f.succeeds(f.server.Restart(f.t.Context(), apiserver.Etcd, f.plant.moments(2*time.Second)))
	}},
	{"rights are taken away", func(f *factory, _ *crowd) {
		bindings := f.server.Kube.RbacV1().ClusterRoleBindings()
		binding, err := bindings.Get(f.t.Context(), process.Account, metav1.GetOptions{})
		f.succeeds(err)
		f.succeeds(bindings.Delete(f.t.Context(), process.Account, metav1.DeleteOptions{}))
		time.Sleep(f.missingFor()) // how long the fault lasts
		binding.ObjectMeta = metav1.ObjectMeta{Name: process.Account, Labels: binding.Labels}
		_, err = bindings.Create(f.t.Context(), binding, metav1.CreateOptions{})
		f.succeeds(err)
	}},
	{"kinds of KubeVirt are removed", func(f *factory, _ *crowd) {
		kinds, err := process.VirtualKinds()
		f.succeeds(err)
		f.remove(kinds, func() { time.Sleep(f.missingFor()) })
	}},
	{"kinds of Tekton are removed", func(f *factory, _ *crowd) {
		// Release needs no Tekton.
		f.lease(job, nil)
		f.bound(job)
		f.remove(f.tektonKinds(), func() {
			f.release(job)
			f.eventually("the end without Tekton", func(ctx context.Context) string { return f.lacksEnd(ctx, v1alpha1.ReasonReleased) })
		})
		f.deleteLease(job)
	}},
}

// missingFor is how long something is taken away. make faults begins with a time that outlasts the short backoffs.
func (f *factory) missingFor() time.Duration {
	if f.struck++; broker.Whole() && f.struck == 1 {
		return 30 * time.Second
	}
	return 3 * time.Second
}

func (p *plant) moments(most time.Duration) time.Duration {
	return time.Duration(p.random.Int64N(int64(most)))
}

var kindsOfKinds = schema.GroupVersionResource{Group: "apiextensions.k8s.io", Version: "v1", Resource: "customresourcedefinitions"}

// tektonKinds are the kinds of Tekton whose objects the controller watches.
func (f *factory) tektonKinds() []*unstructured.Unstructured {
	f.t.Helper()
	var kinds []*unstructured.Unstructured
	for _, name := range []string{"pipelineruns.tekton.dev", "taskruns.tekton.dev", "customruns.tekton.dev"} {
		kind, err := f.server.Dynamic.Resource(kindsOfKinds).Get(f.t.Context(), name, metav1.GetOptions{})
		f.succeeds(err)
		kinds = append(kinds, &unstructured.Unstructured{Object: map[string]any{
			"apiVersion": kind.GetAPIVersion(), "kind": kind.GetKind(), "metadata": map[string]any{"name": name}, "spec": kind.Object["spec"]}})
	}
	return kinds
}

// remove takes kinds and all their objects away, and gives the kinds back after a while.
func (f *factory) remove(kinds []*unstructured.Unstructured, meanwhile func()) {
	f.t.Helper()
	client := f.server.Dynamic.Resource(kindsOfKinds)
	for _, kind := range kinds {
		f.succeeds(client.Delete(f.t.Context(), kind.GetName(), metav1.DeleteOptions{}))
	}
	for _, kind := range kinds {
		f.eventually(kind.GetName()+" to go", func(ctx context.Context) string {
			if _, err := client.Get(ctx, kind.GetName(), metav1.GetOptions{}); !apierrors.IsNotFound(err) {
				return fmt.Sprintf("it is there: %v", err)
			}
			return ""
		})
	}
	meanwhile()
	for _, kind := range kinds {
		f.succeeds(f.server.Apply(f.t.Context(), kind))
	}
}

// TestRealController lets processes of cmd/controller work for a crowd, with
// the rights of config/, while one thing after the other goes wrong.
func TestRealController(t *testing.T) {
	t.Parallel()
	p := newPlant(t)
	t.Run("leader stops and goes on", p.leaderStops)
	t.Run("killed and started again", p.killed)
	t.Run("started without Tekton", p.startedWithoutTekton)
	for _, fault := range processFaults {
		t.Run(fault.name, func(t *testing.T) {
			f := p.open(t)
			controller := f.run("only")
			f.sizedPool(users+1, 1)
			c := f.crowd()
			for range rounds() {
				c.goesOn("before the fault")
				f.moment()
				fault.strike(f, c)
				broker.Tried.Processes.Add(1)
				c.goesOn("after the fault")
				if log, ended := controller.Ended(); ended {
					t.Fatalf("the controller ended: %s", log)
				}
			}
			c.leave()
		})
	}
}

// leaderStops: a leader is stopped for longer than its election Lease, another
// takes over, and then the first goes on with what it had in hand.
func (p *plant) leaderStops(t *testing.T) {
	f := p.open(t)
	f.recorder.TwoAtOnce()
	leader, other := "first", "second"
	processes := map[string]*process.Process{leader: f.run(leader)}
	f.sizedPool(users+1, 1)
	f.leads(leader)
	processes[other] = f.run(other)
	c := f.crowd()
	for range rounds() {
		c.goesOn("by the leader")
		f.moment()
		processes[leader].Pause()
		f.leads(other)
		c.goesOn("by the other")
		f.moment()
		processes[leader].Continue()
		broker.Tried.Processes.Add(1)
		c.goesOn("after the leader went on")
		leader, other = other, leader
	}
	c.leave()
}

// killed: kill -9 at a random moment, and a new process.
func (p *plant) killed(t *testing.T) {
	f := p.open(t)
	controller := f.run("only")
	f.sizedPool(users+1, 1)
	c := f.crowd()
	for range 2 * rounds() {
		f.moment()
		controller.Kill()
		broker.Tried.Processes.Add(1)
		controller = f.run("only")
		c.goesOn("after a restart")
	}
	c.leave()
}

// startedWithoutTekton: one process ends a lease while Tekton's CRDs are absent, and provisions once they exist.
func (p *plant) startedWithoutTekton(t *testing.T) {
	f := p.open(t)
	controller := f.run("only")
	f.sizedPool(users+1, 0)
	f.lease(job, nil)
	f.bound(job)
	controller.Kill()
	f.remove(f.tektonKinds(), func() {
		controller = f.run("only")
		f.release(job)
		f.eventually("the end without Tekton", func(ctx context.Context) string { return f.lacksEnd(ctx, v1alpha1.ReasonReleased) })
	})
	f.deleteLease(job)
	c := f.crowd()
	c.goesOn("with Tekton")
	c.leave()

	log, err := os.ReadFile(controller.Log())
	f.succeeds(err)
	if !bytes.Contains(log, []byte(`"reason":"InstanceBound"`)) || bytes.Contains(log, []byte("Reconcile succeeded")) {
		t.Error("the log lacks decisions, or has a line for each reconcile")
	}
	if n, err := controller.Reconciles(); n == 0 {
		t.Errorf("the metrics count no reconcile: %v", err)
	}
}
