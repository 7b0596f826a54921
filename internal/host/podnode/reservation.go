package podnode

import (
	"strings"

	"opdev.io/guestcluster/internal/base/quantity"
	"opdev.io/guestcluster/internal/base/topology"
	"opdev.io/guestcluster/internal/host/kubeadm"
	"opdev.io/guestcluster/internal/host/podjob"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// Reservation is what a node's patches reserve for the system. The kubelet would subtract that from the whole machine,
// so memory and CPU are added to what the boot script reserves.
type Reservation struct {
	MoreKiB, MoreMilliCPU int64
	// Others has a comma and RESOURCE=QUANTITY for each other resource.
	Others string
}

// Reserved also returns the items that it ignores, because they would leave pods less than the smallest node does.
func Reserved(job *podjob.Job, c *kubeadm.Cluster, node int) (r Reservation, ignored []string) {
	smallest := topology.Of(v1alpha1.TypePod).MinimumVM
	for item := range strings.SplitSeq(c.SystemReserved(Name(node), node > 0), ",") {
		name, value, _ := strings.Cut(item, "=")
		amount, err := quantity.Parse(value)
		fits := func(room int64) bool { return err == nil && amount.Sign() >= 0 && amount.CmpInt64(room) <= 0 }
		switch {
		case item == "":
		case name == "memory" && fits(job.Memory.Value()-smallest.Memory+systemMemory):
			r.MoreKiB = max(amount.Value()-systemMemory, 0) >> 10
		case name == "cpu" && fits(int64(job.Cores-smallest.Cores)):
			r.MoreMilliCPU = amount.MilliValue()
		case name == "memory" || name == "cpu":
			ignored = append(ignored, item)
		default:
			r.Others += "," + item
		}
	}
	return r, ignored
}
