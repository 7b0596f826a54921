//go:build integration && linux

package growth

import (
	"context"
	"fmt"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/hostclient"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/internal/broker"
)

// useHosts lists n simulated machines, leases a tenth of them as clusters of two, and releases those.
func (c *cluster) useHosts(n int) {
	ctx, clusters := c.b.Context(), max(n/20, 1)
	c.tekton.UseLab(broker.NewLab(c.b))
	_, err := c.Kube.CoreV1().Secrets(c.namespace).Create(ctx, broker.NewCredentials(broker.CredentialsName), metav1.CreateOptions{})
	c.must(err)
	var addresses []string
	for i := range n {
		addresses = append(addresses, fmt.Sprintf("machine-%d.example.com", i))
	}
	inventories, leases := hostclient.NewAPI(c.Guest).Inventories(c.namespace), c.Guest.GuestclusterV1alpha1().ClusterLeases(c.namespace)
	available := func(want int) {
		c.await(fmt.Sprint(want, " Available Hosts"), func(ctx context.Context) (bool, error) {
			inventory, err := inventories.Get(ctx, broker.InventoryName, metav1.GetOptions{})
			return err == nil && int(inventory.Status.AvailableHosts) == want, err
		})
	}

	c.phase("check", func() {
		_, err := inventories.Create(ctx, broker.NewInventory(addresses...), metav1.CreateOptions{})
		c.must(err)
		available(n)
	})
	c.phase("lease", func() {
		c.createPool(poolName, broker.HostPool(int32(clusters), 2))
		for i := range clusters {
			_, err := leases.Create(ctx, &v1alpha1.ClusterLease{ObjectMeta: metav1.ObjectMeta{Name: fmt.Sprint("job-", i)},
				Spec: v1alpha1.ClusterLeaseSpec{PoolRef: v1alpha1.PoolReference{Name: poolName}}}, metav1.CreateOptions{})
			c.must(err)
		}
		c.await("Bound leases", func(ctx context.Context) (bool, error) {
			list, err := leases.List(ctx, metav1.ListOptions{})
			return err == nil && !slices.ContainsFunc(list.Items, func(l v1alpha1.ClusterLease) bool { return l.Status.Phase != v1alpha1.LeaseBound }), err
		})
		available(n - 2*clusters)
	})
	c.phase("reset", func() {
		c.must(leases.DeleteCollection(ctx, metav1.DeleteOptions{}, metav1.ListOptions{}))
		available(n)
		c.await("the deletion of all instances", func(ctx context.Context) (bool, error) {
			list, err := c.Guest.GuestclusterV1alpha1().ClusterInstances(c.namespace).List(ctx, metav1.ListOptions{})
			return err == nil && len(list.Items) == 0, err
		})
	})
}
