package probe

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/base/health"
)

// leaseTimeout is twice the interval at which a kubelet renews its node Lease.
const leaseTimeout = 20 * time.Second

// ErrNotRecovered is wrapped by errors that name a component which is down after a
// reboot. Their text stays the same for as long as that component is down.
var ErrNotRecovered = errors.New("the API responds, but the cluster has not recovered")

// recovered checks an OpenShift cluster after a reboot. Its API server is a static
// pod, which answers long before the pod network and the aggregated APIs work.
func (g *guest) recovered(ctx context.Context) error {
	if err := g.do(ctx, http.MethodGet, "/readyz", nil, nil); err != nil {
		return err
	}
	if err := g.awaitLeaseRenewal(ctx); err != nil {
		return err
	}
	for _, e := range essentials {
		err := g.require(ctx, e)
		if err != nil {
			return err
		}
	}
	return nil
}

// essential names objects without which no OpenShift cluster works. Without names, all objects of the kind are essential.
type essential struct {
	kind, path, condition string
	names                 []string
}

// essentials leave out what a user may turn off. A spare's own record of its health covers that.
var essentials = []essential{
	{"Node", "/api/v1/nodes", "Ready", nil},
	{"APIService", "/apis/apiregistration.k8s.io/v1/apiservices", "Available", []string{"v1.route.openshift.io"}},
	{"ClusterOperator", "/apis/config.openshift.io/v1/clusteroperators", "Available",
		[]string{"dns", "etcd", "kube-apiserver", "network", "openshift-apiserver"}},
}

func (g *guest) require(ctx context.Context, e essential) error {
	var list struct {
		Items []struct {
			Metadata struct{ Name string }
			Status   struct{ Conditions []metav1.Condition }
		}
	}
	if err := g.do(ctx, http.MethodGet, e.path, nil, &list); err != nil {
		return err
	}
	for _, item := range list.Items {
		required := e.names == nil || slices.Contains(e.names, item.Metadata.Name)
		if required && !meta.IsStatusConditionTrue(item.Status.Conditions, e.condition) {
			return fmt.Errorf("%w: %s %.100s is not %s", ErrNotRecovered, e.kind, item.Metadata.Name, e.condition)
		}
	}
	return nil
}

// awaitLeaseRenewal waits to see a node Lease change. Its age would prove nothing:
// clocks differ, and after a quick reboot the previous boot's Lease is still recent.
func (g *guest) awaitLeaseRenewal(ctx context.Context) error {
	deadline, cancel := context.WithTimeout(ctx, leaseTimeout)
	defer cancel()
	first, err := g.lastRenewal(ctx)
	if err != nil {
		return err
	}
	for {
		if last, err := g.lastRenewal(ctx); err != nil || !last.Equal(first) {
			return err
		}
		select {
		case <-deadline.Done():
			return fmt.Errorf("%w: the kubelet does not renew its node Lease; check for pending CSRs", ErrNotRecovered)
		case <-g.clock.After(time.Second):
		}
	}
}

func (g *guest) lastRenewal(ctx context.Context) (last time.Time, err error) {
	var list struct {
		Items []struct{ Spec struct{ RenewTime time.Time } }
	}
	err = g.do(ctx, http.MethodGet, health.NodeLeasesPath, nil, &list)
	for _, lease := range list.Items {
		if lease.Spec.RenewTime.After(last) {
			last = lease.Spec.RenewTime
		}
	}
	return last, err
}
