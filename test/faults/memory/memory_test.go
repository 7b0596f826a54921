//go:build integration && linux

package memory

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	tekton "github.com/tektoncd/pipeline/pkg/client/clientset/versioned"
	"golang.org/x/sync/errgroup"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/client/clientset/versioned"
	"opdev.io/guestcluster/test/internal/broker"
	"opdev.io/guestcluster/test/internal/process"
	"opdev.io/guestcluster/test/internal/server"
)

const (
	objectSize = 250_000

	withWatchList = "KUBE_FEATURE_WatchListClient=true"
	// withoutWatchList makes informers list as they do on an API server that lacks the feature.
	withoutWatchList = "KUBE_FEATURE_WatchListClient=false"
)

// tektonRole is what Tekton's installation adds to edit.
const tektonRole = `
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: tekton-aggregate-edit, labels: {rbac.authorization.k8s.io/aggregate-to-edit: "true"}}
rules: [{apiGroups: [tekton.dev], resources: [pipelineruns], verbs: [create]}]`

func TestMemoryWithLargeObjects(t *testing.T) {
	c := newCluster(t)
	c.maxGrowth += 20 // the namespace may fill its budget for pools
	c.createLeases(25)
	c.createRuns(100)
	c.createPools(100)
	c.measure("after their creation", 0)
	c.start(withoutWatchList)
	c.measure("after a restart without watch-list", 25)
}

func TestMemoryWith1000LargeLeases(t *testing.T) {
	c := newCluster(t)
	c.createLeases(1000)
	c.measure("after their creation", 0)
	c.start(withWatchList)
	c.measure("after a restart with watch-list", 1000)
	c.start(withoutWatchList)
	c.measure("after a restart without watch-list", 1000)
}

// cluster has a controller, one team with a pool, and a tenant whose namespace has not opted in.
type cluster struct {
	*server.Server
	t            *testing.T
	team, tenant string
	guests       *broker.Guests
	options      process.Options
	controller   *process.Process
	// baseline is the peak before the tenant did anything. Both are in MiB.
	baseline, maxGrowth float64
}

func newCluster(t *testing.T) *cluster {
	s, err := server.Start(t.Context(), server.Options{Tekton: true, ControllerManager: true, Prepare: func(ctx context.Context, s *server.Server) error {
		return process.Install(ctx, s, nil)
	}})
	c := &cluster{Server: s, t: t, maxGrowth: 50}
	c.must(err)
	t.Cleanup(func() { c.must(s.Stop()) })
	role, err := server.Parse(tektonRole)
	c.must(err)
	c.must(s.Apply(t.Context(), role))
	c.team, c.tenant = s.Namespace(t, map[string]string{guestcluster.EnabledLabel: "true"}), s.Namespace(t, nil)
	c.must(process.Allow(t.Context(), s, c.team))
	guests := broker.NewGuests(t)
	c.guests = guests
	broker.StartProvisioner(t, s, guests, c.team, nil).UseLab(broker.NewLab(t))
	_, err = s.Guest.GuestclusterV1alpha1().ClusterPools(c.team).Create(t.Context(), newPool("pool"), metav1.CreateOptions{})
	c.must(err)

	c.options = process.Options{Name: "controller", Guests: guests.Address(), Domain: broker.Domain}
	c.options.Binary, err = process.Build(t.Context(), t.TempDir())
	c.must(err)
	c.options.Config, err = process.ConfigOf(s)
	c.must(err)
	c.start(withWatchList)
	c.baseline = c.peakAfterBind()
	return c
}

func newPool(name string) *v1alpha1.ClusterPool {
	return &v1alpha1.ClusterPool{ObjectMeta: metav1.ObjectMeta{Name: name}, Spec: v1alpha1.ClusterPoolSpec{
		Type: v1alpha1.TypeCustom, MaxSize: 5, WarmSpares: 1, MaxConcurrent: 1, Provisioning: &v1alpha1.Provisioning{Pipeline: broker.Pipeline}}}
}

func newLease(name string) *v1alpha1.ClusterLease {
	return &v1alpha1.ClusterLease{ObjectMeta: metav1.ObjectMeta{Name: name}, Spec: v1alpha1.ClusterLeaseSpec{PoolRef: v1alpha1.PoolReference{Name: "pool"}}}
}

func (c *cluster) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

func (c *cluster) start(env string) {
	if c.controller != nil {
		c.controller.Kill()
	}
	c.options.Env = []string{env}
	c.controller = process.Start(c.t, c.options)
}

func (c *cluster) peakAfterBind() float64 {
	c.t.Helper()
	leases := c.Guest.GuestclusterV1alpha1().ClusterLeases(c.team)
	lease, err := leases.Create(c.t.Context(), newLease(c.Name("job")), metav1.CreateOptions{})
	c.must(err)
	broker.Await(c.t, leases, lease.Name, func(l *v1alpha1.ClusterLease, _ bool) string {
		if l.Status.Phase != v1alpha1.LeaseBound {
			return "it is not bound: " + l.Status.BoundMessage()
		}
		return ""
	})
	peak, err := c.controller.PeakMemory()
	c.must(err)
	return peak
}

// measure waits for this many reconciles and binds a lease of the team.
func (c *cluster) measure(when string, reconciles float64) {
	c.t.Helper()
	began := time.Now()
	c.must(wait.PollUntilContextTimeout(c.t.Context(), 200*time.Millisecond, broker.Patience, true, func(context.Context) (bool, error) {
		done, err := c.controller.Reconciles()
		return err == nil && done >= reconciles, nil // it serves no metrics while it starts
	}))
	growth := c.peakAfterBind() - c.baseline
	c.t.Logf("%s: the peak of %.0f MiB grew by %.0f MiB; a lease was bound after %s", when, c.baseline, growth, time.Since(began).Round(time.Second))
	if growth >= c.maxGrowth {
		c.t.Errorf("%s: the peak grew by %.0f MiB, want less than %.0f", when, growth, c.maxGrowth)
	}
}

func (c *cluster) each(n int, create func(name string, i int) error) {
	c.t.Helper()
	var group errgroup.Group
	group.SetLimit(8)
	for i := range n {
		group.Go(func() error { return create(fmt.Sprint("large-", i), i) })
	}
	c.must(group.Wait())
}

// createLeases returns when the controller has answered all of them.
func (c *cluster) createLeases(n int) {
	c.t.Helper()
	leases := versioned.NewForConfigOrDie(c.Tenant(c.t, c.tenant, "edit")).GuestclusterV1alpha1().ClusterLeases(c.tenant)
	c.each(n, func(name string, i int) error {
		lease := newLease(name)
		if i%2 == 0 { // as the Tasks do
			lease.Finalizers = []string{guestcluster.LeaseFinalizer}
		}
		inflate(&lease.ObjectMeta, i)
		_, err := leases.Create(c.t.Context(), lease, metav1.CreateOptions{})
		return err
	})
	for i := range n {
		c.must(wait.PollUntilContextTimeout(c.t.Context(), time.Second, broker.Patience, true, func(ctx context.Context) (bool, error) {
			lease, err := leases.Get(ctx, fmt.Sprint("large-", i), metav1.GetOptions{}) // a watch would send each revision
			return err == nil && lease.Status.Phase != "", err
		}))
	}
}

// inflate puts objectSize bytes into one of the places that metadata has for them.
func inflate(m *metav1.ObjectMeta, variant int) {
	const entrySize = 100
	var names []string
	for i := range objectSize / entrySize {
		names = append(names, fmt.Sprintf("%s/%040d", strings.Repeat("x", entrySize-52)+".tekton.dev", i))
	}
	switch variant % 25 { // most are annotations, which cost the API server least
	case 0:
		for _, name := range names {
			metav1.SetMetaDataLabel(m, name, "")
		}
	case 1:
		m.Finalizers = names
	case 2:
		m.OwnerReferences = []metav1.OwnerReference{{APIVersion: "example.com/v1", Kind: "Owner", Name: strings.Repeat("x", objectSize), UID: types.UID(m.Name)}}
	case 3:
		fields := `{"f:metadata":{"f:labels":{"f:` + strings.Join(names, `":{},"f:`) + `":{}}}}`
		m.ManagedFields = []metav1.ManagedFieldsEntry{{Manager: "large", Operation: metav1.ManagedFieldsOperationUpdate,
			APIVersion: v1alpha1.SchemeGroupVersion.String(), FieldsType: "FieldsV1", FieldsV1: metav1.NewFieldsV1(fields)}}
	default:
		metav1.SetMetaDataAnnotation(m, "example.com/large", strings.Repeat("x", objectSize))
	}
}

func (c *cluster) createRuns(n int) {
	c.t.Helper()
	runs := tekton.NewForConfigOrDie(c.Tenant(c.t, c.tenant, "edit")).TektonV1().PipelineRuns(c.tenant)
	c.each(n, func(name string, _ int) error {
		_, err := runs.Create(c.t.Context(), &pipelinev1.PipelineRun{ObjectMeta: metav1.ObjectMeta{Name: name}, Spec: pipelinev1.PipelineRunSpec{
			PipelineRef: &pipelinev1.PipelineRef{Name: "ci"},
			Params:      pipelinev1.Params{{Name: "large", Value: *pipelinev1.NewStructuredValues(strings.Repeat("x", objectSize))}},
		}}, metav1.CreateOptions{})
		return err
	})
}

// createPools returns when the controller has reported one that it ignores.
func (c *cluster) createPools(n int) {
	c.t.Helper()
	pools := versioned.NewForConfigOrDie(c.Tenant(c.t, c.tenant, "admin")).GuestclusterV1alpha1().ClusterPools(c.tenant)
	params := map[string]v1alpha1.ParamValue{}
	for i := range 32 {
		params[fmt.Sprint("p", i)] = v1alpha1.ParamValue(strings.Repeat("x", 4000))
	}
	c.each(n, func(name string, _ int) error {
		pool := newPool(name)
		pool.Spec.Template = v1alpha1.ClusterTemplate{Params: params, Setup: &v1alpha1.SetupPipeline{Pipeline: "setup", Params: params}}
		_, err := pools.Create(c.t.Context(), pool, metav1.CreateOptions{})
		return err
	})
	if err := wait.PollUntilContextTimeout(c.t.Context(), 200*time.Millisecond, broker.Patience, true, func(ctx context.Context) (bool, error) {
		events, err := c.Kube.CoreV1().Events(c.tenant).List(ctx, metav1.ListOptions{FieldSelector: "reason=SizeLimitExceeded,involvedObject.kind=ClusterPool"})
		return err == nil && len(events.Items) > 0, err
	}); err != nil {
		c.t.Errorf("no pool has the Event SizeLimitExceeded: %v", err)
	}
}
