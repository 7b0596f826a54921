package health

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"opdev.io/guestcluster/internal/base/printable"
	"opdev.io/guestcluster/pkg/redact"
)

// maxRecorded is the limit of an instance's status.healthyAtReady.
const maxRecorded = 32

// Record returns what to store when a spare becomes Ready. A component without a healthy object is left out,
// so a cluster without nodes or without a pod network is never judged by them. The report may be nil.
func (r *Report) Record() map[string]int32 {
	if r == nil {
		return nil
	}
	record := map[string]int32{}
	for _, name := range slices.Sorted(maps.Keys(r.Components)) { // pods come last
		healthy := r.Components[name].Healthy
		if healthy > 0 && len(record) < maxRecorded-1 { // RecordLeases may add one
			record[name] = healthy
		}
	}
	return record
}

// Shortfall says how a spare falls short of its record, or is empty. The report may be nil.
// Objects that are merely gone are no fault, because workloads are scaled and rolled out.
// Nodes are the exception, unless the cluster may have an autoscaler. That may even remove all of them.
func (r *Report) Shortfall(record map[string]int32, autoscaled bool) string {
	if r == nil {
		return ""
	}
	left, listed := r.Components[nodes]
	noNodes := listed && left.Healthy == 0 && len(left.Faults) == 0
	if autoscaled && noNodes && record[nodes] > 0 {
		return ""
	}
	for _, name := range slices.Sorted(maps.Keys(record)) {
		now, read := r.Components[name]
		switch {
		case !read || now.Healthy >= record[name]:
		case len(now.Faults) > 0:
			return describe(now.Faults)
		case name == nodes && !autoscaled:
			return fmt.Sprintf("%d of its %d Nodes are left", now.Healthy, record[name])
		}
	}
	return ""
}

// Unavailable names the APIServices and ClusterOperators that are not Available, or is empty. The report may be nil.
func (r *Report) Unavailable() string {
	if r == nil {
		return ""
	}
	return describe(slices.Concat(r.Components[clusterOperators].Faults, r.Components[apiServices].Faults))
}

func describe(faults []string) string { return redact.Text(printable.Line(strings.Join(faults, "; "))) }
