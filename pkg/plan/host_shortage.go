package plan

import (
	"cmp"
	"fmt"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// HostShortage says why a template cannot get its hosts until an administrator acts;
// empty if it only has to wait for checks, resets or other consumers.
func HostShortage(t *v1alpha1.HostTemplate, inventory *v1alpha1.HostInventory, hosts []*v1alpha1.Host) string {
	request, err := newHostRequest(t, inventory)
	if err != nil {
		return err.Error()
	}
	cause := request.obstacle(inventory, hosts)
	if cause == "" && newHostSupply(hosts).take(request.needs) != nil {
		return ""
	}
	switch unsuitable := request.unsuitable(hosts); {
	case cause != "" && unsuitable != "":
		return cause + "; " + unsuitable
	case cause != "":
		return cause
	case unsuitable != "":
		return fmt.Sprintf("too few hosts of HostInventory %s are suitable: %s", inventory.Name, unsuitable)
	}
	return fmt.Sprintf("too few hosts of HostInventory %s match: add hosts or change template.host; see kubectl get chost --show-labels -n %s",
		inventory.Name, inventory.Namespace)
}

// ReplaceableSpares returns those outdated spares whose replacement can get hosts: all if
// unused hosts satisfy the template, or else the spares that have the hosts that it needs.
func ReplaceableSpares(t *v1alpha1.HostTemplate, inventory *v1alpha1.HostInventory, hosts []*v1alpha1.Host, outdated []types.UID) []types.UID {
	request, err := newHostRequest(t, inventory)
	if err != nil || inventory.Spec.Paused {
		return nil
	}
	var unused, ofSpares []*v1alpha1.Host
	for _, h := range hosts {
		switch ref := h.Spec.ConsumerRef; {
		case !inService(h):
		case ref == nil:
			unused = append(unused, h)
		case slices.Contains(outdated, ref.UID):
			ofSpares = append(ofSpares, h)
		}
	}
	if newHostSupply(unused).take(request.needs) != nil {
		return outdated
	}
	found := newHostSupply(append(unused, ofSpares...)).take(request.needs)
	return slices.DeleteFunc(slices.Clone(outdated), func(spare types.UID) bool {
		return !slices.ContainsFunc(found, func(r HostReservation) bool {
			return r.Host.Spec.ConsumerRef != nil && r.Host.Spec.ConsumerRef.UID == spare
		})
	})
}

// obstacle quotes the inventory or the Host that keeps a request from being met.
func (r *hostRequest) obstacle(inventory *v1alpha1.HostInventory, hosts []*v1alpha1.Host) string {
	subject := "HostInventory " + inventory.Name + ": "
	if cause := blockage(inventory.Status.Conditions, v1alpha1.ConditionAllocationAllowed); cause != "" {
		return subject + cause
	}
	checks := blockage(inventory.Status.Conditions, v1alpha1.ConditionReady)
	var usable, unusable []*v1alpha1.Host
	for _, h := range hosts {
		switch {
		case !slices.ContainsFunc(r.needs, func(n hostNeed) bool { return n.selects(h) }):
		case needsAdministrator(h):
			unusable = append(unusable, h)
		case checks == "" || cmp.Or(h.Status.Phase, v1alpha1.HostChecking) != v1alpha1.HostChecking:
			usable = append(usable, h)
		}
	}
	switch {
	case newHostSupply(usable).take(r.needs) != nil:
	case checks != "":
		return subject + checks
	case len(unusable) > 0:
		h := slices.MinFunc(unusable, byHostName)
		return fmt.Sprintf("Host %s is %s: %s: %s", h.Name, h.Status.Phase, hostReady(h).Reason, hostReady(h).Message)
	}
	return ""
}

func needsAdministrator(h *v1alpha1.Host) bool {
	ready := hostReady(h)
	return ready != nil && ready.Status != metav1.ConditionTrue &&
		(ready.Status == metav1.ConditionFalse || blockage(h.Status.Conditions, v1alpha1.ConditionReady) != "")
}
