package cordon

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/singleflight"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/wait"
	coreinformers "k8s.io/client-go/informers/core/v1"
	"k8s.io/client-go/kubernetes"
	corelisters "k8s.io/client-go/listers/core/v1"
	"k8s.io/client-go/tools/cache"
	"k8s.io/utils/clock"
	kubeclient "knative.dev/pkg/client/injection/kube/client"
	"knative.dev/pkg/injection"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/reconciler/clocks"
	"opdev.io/guestcluster/pkg/reconciler/internal/kit"
)

const (
	// firstList is how long a reconcile waits for the cache to be filled.
	firstList = 5 * time.Second
	// slowList is how long the cache may stay empty before that is reported as a fault.
	slowList = time.Minute
)

// Nodes is a cache of the management cluster's nodes. Its watch starts at the first use, and ends with its context.
// Until the nodes are listed, and for a nil Nodes, none is cordoned.
type Nodes struct {
	kube     kubernetes.Interface
	clock    clock.PassiveClock
	informer cache.SharedIndexInformer
	// start starts the informer once, and returns when that was.
	start   func() time.Time
	reading singleflight.Group
}

type nodesKey struct{}

func init() {
	injection.Default.RegisterInformerFactory(func(ctx context.Context) context.Context {
		return context.WithValue(ctx, nodesKey{}, newNodes(ctx, kubeclient.Get(ctx)))
	})
}

// From returns the cache that all controllers share.
func From(ctx context.Context) *Nodes { return ctx.Value(nodesKey{}).(*Nodes) }

func newNodes(ctx context.Context, kube kubernetes.Interface) *Nodes {
	informer := coreinformers.NewNodeInformer(kube, 0, cache.Indexers{})
	_ = informer.SetTransform(trim) // It fails only after the start.
	return &Nodes{kube: kube, clock: clocks.From(ctx), informer: informer, start: sync.OnceValue(func() time.Time {
		go informer.RunWithContext(ctx)
		return clocks.From(ctx).Now()
	})}
}

// OnCordon calls cordoned whenever the cache learns of a cordoned node.
func (n *Nodes) OnCordon(ctx context.Context, cordoned func()) {
	kit.Handle(ctx, n.informer, cache.FilteringResourceEventHandler{
		FilterFunc: func(obj any) bool {
			node, ok := obj.(*corev1.Node)
			return ok && node.Spec.Unschedulable
		},
		Handler: cache.ResourceEventHandlerFuncs{AddFunc: func(any) { cordoned() }},
	})
}

func (n *Nodes) lister() corelisters.NodeLister {
	n.start()
	return corelisters.NewNodeLister(n.informer.GetIndexer())
}

// List returns all nodes in the order of their names. Their maps and slices belong to the cache.
func (n *Nodes) List(ctx context.Context) ([]corev1.Node, error) {
	pending := &kit.WaitError{Reason: v1alpha1.ReasonEndpointPending, After: kit.RetryInterval,
		Message: "the controller has not listed the nodes yet; if this lasts, check that it may list and watch them"}
	if n == nil {
		return nil, pending
	}
	pending.Denied = n.clock.Since(n.start()) > slowList
	synced := func(context.Context) (bool, error) { return n.informer.HasSynced(), nil }
	err := wait.PollUntilContextTimeout(ctx, 10*time.Millisecond, firstList, true, synced)
	if err != nil {
		return nil, pending
	}
	return n.all(), nil
}

// Live lists the nodes from the API server. That is expensive, so use it only before a cluster is destroyed.
// Concurrent callers share one request and its result.
func (n *Nodes) Live(ctx context.Context) ([]corev1.Node, error) {
	list, err, _ := n.reading.Do("", func() (any, error) { return n.kube.CoreV1().Nodes().List(ctx, metav1.ListOptions{}) })
	if err != nil {
		return nil, err
	}
	return slices.Clone(list.(*corev1.NodeList).Items), nil
}

func (n *Nodes) all() (all []corev1.Node) {
	cached, _ := n.lister().List(labels.Everything()) // listing a cache does not fail
	slices.SortFunc(cached, func(a, b *corev1.Node) int { return cmp.Compare(a.Name, b.Name) })
	for _, node := range cached {
		all = append(all, *node)
	}
	return all
}

// trim keeps what decides whether a node can take a pod, and its addresses.
func trim(obj any) (any, error) {
	node, ok := obj.(*corev1.Node)
	if ok {
		node.ManagedFields, node.Annotations = nil, nil
		node.Status = corev1.NodeStatus{
			Allocatable: node.Status.Allocatable, Conditions: node.Status.Conditions, Addresses: node.Status.Addresses,
		}
	}
	return obj, nil
}
