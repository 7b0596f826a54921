package hostclient

import (
	"time"

	"golang.org/x/time/rate"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// renewalBurst is how many messages of an inventory's waiting consumers are renewed at once.
const renewalBurst = 10

// Waiting returns the message for a consumer that waits for hosts; conditions are the consumer's.
// A message counts the inventory's Hosts, so each change of one outdates the messages of all who wait.
// After a burst, one message is renewed per Gather. The other consumers keep theirs, and must ask again after the returned time.
func (c *Client) Waiting(inventory *v1alpha1.HostInventory, conditions []metav1.Condition, describe func([]*v1alpha1.Host) string) (message string, after time.Duration) {
	ready, interval := meta.FindStatusCondition(conditions, v1alpha1.ConditionReady), gather(inventory)
	if ready != nil && ready.Reason == string(v1alpha1.ReasonWaitingForHosts) && !c.mayRenew(inventory.UID, interval) {
		return ready.Message, max(renewalBurst*interval, time.Second)
	}
	return describe(c.HostsOf(inventory.Namespace, inventory.Name)), 0
}

func (c *Client) mayRenew(inventory types.UID, interval time.Duration) bool {
	limiter := rate.NewLimiter(rate.Every(interval), renewalBurst)
	if kept, ok := c.renewals.Get(inventory); ok {
		limiter = kept.(*rate.Limiter)
		limiter.SetLimit(rate.Every(interval))
	}
	c.renewals.Set(inventory, limiter, time.Minute)
	return limiter.Allow()
}
