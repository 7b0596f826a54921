package hostclient

import (
	"cmp"
	"context"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	utilcache "k8s.io/apimachinery/pkg/util/cache"
	"k8s.io/client-go/tools/cache"
	"k8s.io/utils/clock"
	"knative.dev/pkg/controller"
	"knative.dev/pkg/injection"

	"opdev.io/guestcluster/internal/base/managedfields"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/client/injection/client"
	"opdev.io/guestcluster/pkg/plan"
)

// Client is the API with shared informers. Cached objects must not be changed.
type Client struct {
	API
	HostInformer, InventoryInformer cache.SharedIndexInformer
	ClusterAPI                      *ClusterAPI
	// renewals has, by UID, the rate limiter of an inventory whose consumers wait, and the turn of such a consumer.
	renewals *utilcache.Expiring
	// queueClock is the clock of the work queues' delays. The reconcilers' clock may jump to follow the API server's.
	queueClock clock.PassiveClock
}

type contextKey struct{}

// From returns the injected Client, or nil in a context without one.
func From(ctx context.Context) *Client {
	c, _ := ctx.Value(contextKey{}).(*Client)
	return c
}

func init() {
	injection.Default.RegisterFilteredInformers(func(ctx context.Context) (context.Context, []controller.Informer) {
		capi := newClusterAPI(ctx)
		c := &Client{API: NewAPI(client.Get(ctx)), ClusterAPI: capi, renewals: utilcache.NewExpiring(), queueClock: clock.RealClock{}}
		informer := func(resource string, example runtime.Object, indexers cache.Indexers) cache.SharedIndexInformer {
			source := cache.NewListWatchFromClient(c.rest, resource, injection.GetNamespaceScope(ctx), fields.Everything())
			created := cache.NewSharedIndexInformer(source, example, controller.GetResyncPeriod(ctx), indexers)
			_ = created.SetTransform(managedfields.Drop) // fails only after the start
			return created
		}
		c.HostInformer = informer("hosts", &v1alpha1.Host{}, cache.Indexers{hostIndex: hostKeys})
		c.InventoryInformer = informer("hostinventories", &v1alpha1.HostInventory{}, cache.Indexers{})
		return context.WithValue(ctx, contextKey{}, c), []controller.Informer{c.HostInformer, c.InventoryInformer, capi.SSHClusters, capi.SSHMachines, capi.Templates, capi.Clusters, capi.Machines}
	})
}

const hostIndex = "host"

func hostKeys(obj any) ([]string, error) {
	h := obj.(*v1alpha1.Host)
	keys := []string{"inventory/" + h.Namespace + "/" + h.Spec.InventoryRef.Name}
	if h.Spec.MachineID != "" {
		keys = append(keys, "machine/"+h.Spec.MachineID)
	}
	if ref := h.Spec.ConsumerRef; ref != nil {
		keys = append(keys, consumerKey(h.Namespace, h.Spec.InventoryRef.Name, ref.UID))
	}
	if claim := h.Spec.Claim; claim != nil {
		keys = append(keys, consumerKey(h.Namespace, h.Spec.InventoryRef.Name, claim.ConsumerUID))
	}
	if ref := h.Spec.ConsumerRef; ref != nil && h.Spec.Claim != nil {
		keys = append(keys, claimedKey(h.Namespace, ref.Kind, ref.Name))
	}
	if key := hostnameKey(h); key != "" {
		keys = append(keys, key)
	}
	return keys, nil
}

func consumerKey(namespace, inventory string, consumer types.UID) string {
	return "consumer/" + namespace + "/" + inventory + "/" + string(consumer)
}

func claimedKey(namespace, kind, name string) string {
	return "claimed/" + namespace + "/" + kind + "/" + name
}

func hostnameKey(h *v1alpha1.Host) string {
	if h.Status.NodeInfo == nil || h.Status.NodeInfo.Hostname == "" {
		return ""
	}
	return "hostname/" + h.Namespace + "/" + h.Spec.InventoryRef.Name + "/" + h.Status.NodeInfo.Hostname
}

// indexed returns the Hosts under a key by namespace and name, without except.
func (c *Client) indexed(key string, except *v1alpha1.Host) []*v1alpha1.Host {
	found, _ := c.HostInformer.GetIndexer().ByIndex(hostIndex, key) // fails for an unknown index only
	hosts := make([]*v1alpha1.Host, 0, len(found))
	for _, obj := range found {
		if h := obj.(*v1alpha1.Host); except == nil || h.UID != except.UID {
			hosts = append(hosts, h)
		}
	}
	slices.SortFunc(hosts, func(a, b *v1alpha1.Host) int {
		return cmp.Or(cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Name, b.Name))
	})
	return hosts
}

// Host returns a cached Host, or nil.
func (c *Client) Host(namespace, name string) *v1alpha1.Host {
	obj, _, _ := c.HostInformer.GetStore().GetByKey(namespace + "/" + name)
	h, _ := obj.(*v1alpha1.Host)
	return h
}

// Inventory returns a cached HostInventory, or nil.
func (c *Client) Inventory(namespace, name string) *v1alpha1.HostInventory {
	obj, _, _ := c.InventoryInformer.GetStore().GetByKey(namespace + "/" + name)
	inventory, _ := obj.(*v1alpha1.HostInventory)
	return inventory
}

// HostsOf returns the cached Hosts that refer to an inventory, by name.
func (c *Client) HostsOf(namespace, inventory string) []*v1alpha1.Host {
	return c.indexed("inventory/"+namespace+"/"+inventory, nil)
}

// HeldBy returns those of HostsOf whose consumerRef or claim names a consumer.
func (c *Client) HeldBy(namespace, inventory string, consumer types.UID) []*v1alpha1.Host {
	return c.indexed(consumerKey(namespace, inventory, consumer), nil)
}

// ClaimedFor returns the cached Hosts that are claimed for a consumer of this kind and name, with any UID.
func (c *Client) ClaimedFor(namespace, kind, name string) []*v1alpha1.Host {
	return c.indexed(claimedKey(namespace, kind, name), nil)
}

// Gather is how long a reconcile that reads all Hosts of an inventory waits for more of their events.
// It grows with their number, so that a change of all of them does not cost its square.
func (c *Client) Gather(namespace, inventory string) time.Duration {
	if v := c.Inventory(namespace, inventory); v != nil {
		return gather(v)
	}
	return 0
}

func gather(inventory *v1alpha1.HostInventory) time.Duration {
	return time.Duration(len(inventory.Spec.Hosts)) * time.Millisecond
}

// SameHostname returns the other cached Hosts of the inventory with h's hostname.
func (c *Client) SameHostname(h *v1alpha1.Host) []*v1alpha1.Host {
	return c.indexed(hostnameKey(h), h)
}

// Facts returns what the caches know about a Host of an inventory, which may be nil.
func (c *Client) Facts(inventory *v1alpha1.HostInventory, h *v1alpha1.Host) plan.HostFacts {
	return plan.HostFacts{Host: h, Inventory: inventory, SameMachineID: c.indexed("machine/"+h.Spec.MachineID, h)}
}
