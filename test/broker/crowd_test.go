package broker_test

import (
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/internal/broker"
)

// unavailable answers for some API groups as the API server does for an APIService that is down.
func unavailable(groups string) wrapper {
	path := regexp.MustCompile(`^/apis/[^/]*(` + groups + `)(/|$)`)
	matches := func(r *http.Request) bool { return path.MatchString(r.URL.Path) }
	return refuseRequests(matches, http.StatusServiceUnavailable, "service unavailable")
}

func countRequests(count *atomic.Int32, matches func(*http.Request) bool) wrapper {
	return hookRequests(func(r *http.Request) *http.Response {
		if matches(r) {
			count.Add(1)
		}
		return nil
	})
}

func TestAnUnusedAPIBlocksNoCluster(t *testing.T) {
	const others = `open-cluster-management.io|metrics.k8s.io`
	const all = `openshift.io|kubevirt.io|x-k8s.io|` + others
	const inCluster = `{"spec": {"template": {"exposure": {"type": "ClusterIP"}}}}`
	leaseAndRelease := func(w *world) {
		w.lease(job, nil)
		i := w.boundInstance(job)
		w.release(job)
		broker.Gone[*v1alpha1.ClusterInstance](w.t, w.instances, i)
	}
	for name, start := range map[string]func(*testing.T) *world{
		"custom": func(t *testing.T) *world {
			w := newWorld(t, nil)
			w.start(unavailable(all))
			w.pool(size(1, 0))
			return w
		},
		"pod": func(t *testing.T) *world {
			w := podWorld{newWorld(t, nil)}
			w.enable()
			w.start(unavailable(all))
			w.podPool(0, "")
			return w.world
		},
		"host": func(t *testing.T) *world {
			w := newCAPIWorld(t, nil)
			w.start(unavailable(all))
			w.inventory(hostA)
			w.hostPool(1, 1)
			return w.world
		},
		"crc": func(t *testing.T) *world {
			w := newCRCWorld(t, nil)
			w.start(unavailable(`(route|hypershift|security).openshift.io|x-k8s.io|` + others))
			w.pool(crcPool(0))
			return w.world
		},
	} {
		runInMemory(t, name, func(t *testing.T) {
			w := start(t)
			w.editPool(poolName, inCluster)
			time.Sleep(time.Second)
			leaseAndRelease(w)
		})
	}
	runInMemory(t, "hcp", func(t *testing.T) { // This type always needs Routes.
		w := newHCPWorld(t, nil)
		w.start(unavailable(`security.openshift.io|x-k8s.io|` + others))
		w.pool(hcpPool(0, nil))
		leaseAndRelease(w.world)
	})
	runInMemory(t, "Cluster API", func(t *testing.T) {
		w := newCAPIWorld(t, nil)
		w.start(unavailable(`openshift.io|kubevirt.io|` + others))
		w.exposedCluster("controlPlaneEndpoint: {host: lb.example.com, port: 8443}")
		w.published(v1alpha1.ExposureExternal, "lb.example.com", 8443)
	})
}

func (w *world) setNodeAddress(name, address string) {
	patch := []byte(`{"status": {"addresses": [{"type": "InternalIP", "address": "` + address + `"}]}}`)
	nodes := w.server.Kube.CoreV1().Nodes()
	_, err := nodes.Patch(w.t.Context(), name, types.MergePatchType, patch, metav1.PatchOptions{}, "status")
	w.succeeds(err)
}

func TestNodePortsShareOneListOfNodes(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w, lists := newWorld(t, always(broker.Act{Hang: true})), &atomic.Int32{}
		w.addMachines("a")
		w.setNodeAddress("a", "198.51.100.20")
		w.start(countRequests(lists, func(r *http.Request) bool { return r.URL.Path == "/api/v1/nodes" && !r.URL.Query().Has("watch") }))
		w.pool(func(s *v1alpha1.ClusterPoolSpec) {
			exposed(v1alpha1.ExposureNodePort, "")(s)
			s.MaxSize, s.WarmSpares = 3, 3
		})
		time.Sleep(time.Minute)
		endpoint := w.slot(2).Status.APIEndpoint
		if lists.Load() > 1 || !strings.Contains(endpoint, "198.51.100.20") {
			t.Errorf("the nodes were listed %d times, and an endpoint is %q: %s", lists.Load(), endpoint, readyText(w.slot(2)))
		}
	})
}

func TestAStaleCacheOfNodesLosesNoEndpoint(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := newWorld(t, nil)
		w.addMachines("a", "b")
		w.setNodeAddress("a", "198.51.100.20")
		first := w.start()
		w.pool(func(s *v1alpha1.ClusterPoolSpec) {
			exposed(v1alpha1.ExposureNodePort, "")(s)
			s.MaxSize, s.WarmSpares = 1, 1
		})
		w.available(1)
		spare := w.slot(0)
		first.Stop()
		w.setNodeAddress("b", "198.51.100.21")
		w.start(hookRequests(func(r *http.Request) *http.Response {
			fillsTheCache := r.URL.Query().Has("watch") || r.URL.Query().Has("resourceVersion")
			if r.URL.Path == "/api/v1/nodes" && fillsTheCache {
				r.URL.RawQuery += "&fieldSelector=metadata.name%3Db"
			}
			return nil
		}))
		w.guests.Break("", broker.Unreachable)
		time.Sleep(6 * time.Minute)
		survives := func() bool { return w.slot(0).UID == spare.UID && !w.slot(0).IsFailed() }
		if !survives() {
			t.Fatalf("the spare has failed, although its node exists: %s", readyText(w.slot(0)))
		}
		w.setNodeAddress("a", "198.51.100.22")
		time.Sleep(3 * time.Minute)
		if survives() {
			t.Error("the spare has outlived its address")
		}
	})
}

func TestABindRewritesOnlyTheFrontOfTheQueue(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		const waiting = 100
		w, writes := newWorld(t, always(broker.Act{Delay: 5 * time.Second})), &atomic.Int32{}
		w.start(countRequests(writes, func(r *http.Request) bool {
			return strings.Contains(r.URL.Path, "/clusterleases/") && strings.HasSuffix(r.URL.Path, "/status")
		}))
		w.pool(size(1, 0))
		name := func(n int) string { return fmt.Sprintf("job-%03d", n) }
		for n := range waiting + 1 {
			w.lease(name(n), nil)
		}
		time.Sleep(time.Minute)
		writes.Store(0)
		w.release(name(0))
		time.Sleep(40 * time.Second)
		if writes.Load() >= waiting {
			t.Errorf("one bind cost %d status writes", writes.Load())
		}
		isAt := func(position int) {
			lease := w.phase(name(position+1), v1alpha1.LeasePending)
			if int(lease.Status.QueuePosition) != position {
				t.Errorf("lease %s reports the position %d, want %d", lease.Name, lease.Status.QueuePosition, position)
			}
		}
		isAt(10)
		time.Sleep(30 * time.Minute)
		isAt(waiting - 1)
	})
}
