package health

import (
	"context"
	"errors"
	"time"
)

const (
	// NodeLeasesPath lists the Leases that kubelets renew.
	NodeLeasesPath = "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases"
	// minLeaseDuration is the kubelet's default. It renews its Lease four times in that duration.
	minLeaseDuration = 40 * time.Second
)

// Renewals sums up the Nodes' Leases. A cluster that refuses writes keeps its healthy statuses, and shows
// the fault only here. Its times are compared with each other, and never with the controller's clock.
type Renewals struct {
	count    int
	sum      int64
	duration time.Duration
	// since is when a probe first saw these values.
	since time.Time
}

func (r *Report) readLeases(ctx context.Context, get Lister) error {
	var list List
	err := get(ctx, NodeLeasesPath, &list)
	if errors.Is(err, ErrUnreadable) {
		return nil
	}
	for _, lease := range list.Items {
		r.renewals.count++
		r.renewals.sum += lease.Spec.RenewTime.UnixMicro()
		r.renewals.duration = max(r.renewals.duration, time.Duration(lease.Spec.LeaseDurationSeconds)*time.Second)
	}
	return err
}

// CompareLeases adds to the report whether any Lease was renewed since an earlier probe.
// It returns what to compare the next report with. The report may be nil.
func (r *Report) CompareLeases(earlier Renewals, now time.Time) Renewals {
	if r == nil || r.renewals.count == 0 {
		return earlier
	}
	r.renewals.since = now
	switch {
	case r.renewals.count != earlier.count:
		return r.renewals
	case r.renewals.sum != earlier.sum:
		r.add(nodeLeases, "")
		return r.renewals
	case now.Sub(earlier.since) > max(r.renewals.duration, minLeaseDuration):
		r.add(nodeLeases, "no Node has renewed its Lease in time: the cluster may refuse writes, as when etcd is full")
	}
	return earlier
}

// RecordLeases makes a spare's record require renewals, once a report has shown one. The report may be nil.
func (r *Report) RecordLeases(record map[string]int32) {
	renewed := r != nil && r.Components[nodeLeases].Healthy > 0
	hasRoom := len(record) > 0 && len(record) < maxRecorded
	if renewed && hasRoom {
		record[nodeLeases] = 1
	}
}

// AwaitsRenewal reports whether a record requires renewals, and only a later probe can tell. The report may be nil.
func (r *Report) AwaitsRenewal(record map[string]int32) bool {
	if r == nil || record[nodeLeases] == 0 {
		return false
	}
	_, compared := r.Components[nodeLeases]
	return r.renewals.count > 0 && !compared
}
