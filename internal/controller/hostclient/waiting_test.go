package hostclient

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	utilcache "k8s.io/apimachinery/pkg/util/cache"
	"k8s.io/client-go/tools/cache"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func TestWaitingLimitsRenewalsPerInventory(t *testing.T) {
	c := &Client{renewals: utilcache.NewExpiring(),
		HostInformer: cache.NewSharedIndexInformer(&cache.ListWatch{}, &v1alpha1.Host{}, 0, cache.Indexers{hostIndex: hostKeys})}
	entries := make([]v1alpha1.HostEntry, 1000)
	renewed := func(uid types.UID, reason v1alpha1.Reason) bool {
		conditions := []metav1.Condition{{Type: v1alpha1.ConditionReady, Reason: string(reason), Message: "old"}}
		inventory := &v1alpha1.HostInventory{ObjectMeta: metav1.ObjectMeta{UID: uid}, Spec: v1alpha1.HostInventorySpec{Hosts: entries}}
		message, after := c.Waiting(inventory, conditions, func([]*v1alpha1.Host) string { return "new" })
		if (message == "old") != (after > 0) {
			t.Fatalf("message %q with a retry after %s, want a retry exactly for the old one", message, after)
		}
		return message == "new"
	}
	count := 0
	for range 1000 {
		if renewed("busy", v1alpha1.ReasonWaitingForHosts) {
			count++
		}
	}
	if count < renewalBurst || count > 2*renewalBurst {
		t.Errorf("renewed %d of 1000 messages, want about %d", count, renewalBurst)
	}
	if !renewed("busy", v1alpha1.ReasonInventoryNotFound) {
		t.Error("a consumer kept the message of another reason")
	}
	if !renewed("other", v1alpha1.ReasonWaitingForHosts) {
		t.Error("one inventory's consumers delayed those of another")
	}
}
