package hostfit

import (
	"fmt"
	"maps"
	"strconv"
	"strings"

	"opdev.io/guestcluster/internal/base/quantity"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// maxThreshold is the length that HostRequirements allows.
const maxThreshold = 64

// diskSignals are the kubelet's eviction signals for disks.
var diskSignals = []string{"imagefs.available", "nodefs.available", "imagefs.inodesFree", "nodefs.inodesFree"}

// Eviction maps the kubelet's signals to their thresholds.
type Eviction map[string]string

// EvictionFlag parses the kubelet's flag eviction-hard or eviction-soft, which replaces the whole setting of the configuration file.
func EvictionFlag(value string) Eviction {
	e := Eviction{}
	for statement := range strings.SplitSeq(strings.Trim(value, `"'`), ",") {
		if signal, threshold, found := strings.Cut(statement, "<"); found {
			e[strings.TrimSpace(signal)] = strings.TrimSpace(threshold)
		}
	}
	return e
}

// WithDefaults returns the hard thresholds that the kubelet uses for a KubeletConfiguration. One
// threshold turns all defaults off, unless they are merged. kubeadm does not pass an empty map on.
func (e Eviction) WithDefaults(merge bool) Eviction {
	if len(e) > 0 && !merge {
		return e
	}
	merged := Eviction{"nodefs.available": "10%", "nodefs.inodesFree": "5%", "imagefs.available": "15%", "imagefs.inodesFree": "5%"}
	maps.Copy(merged, e)
	return merged
}

// Disks returns the thresholds for disks that are turned on, as SIGNAL<THRESHOLD.
func (e Eviction) Disks() (thresholds []string) {
	for _, signal := range diskSignals {
		if value := e[signal]; value != "" && value != "0%" && value != "100%" && len(signal+value) < maxThreshold {
			thresholds = append(thresholds, signal+"<"+value)
		}
	}
	return thresholds
}

// diskPressure describes the first threshold at which the kubelet would report DiskPressure.
func diskPressure(thresholds []string, info *v1alpha1.HostNodeInfo) string {
	for _, threshold := range thresholds {
		signal, value, _ := strings.Cut(threshold, "<")
		fs, path := info.NodeFS, "/var/lib/kubelet"
		if strings.HasPrefix(signal, "imagefs.") {
			fs, path = info.ImageFS, "/var/lib/containerd"
		}
		if fs == nil {
			continue
		}
		free, total, unit, scale := fs.AvailableMiB, fs.CapacityMiB, "MiB", float64(1<<20)
		if strings.HasSuffix(signal, ".inodesFree") {
			free, total, unit, scale = fs.InodesFree, fs.Inodes, "inodes", 1
		}
		if total > 0 && float64(free)*scale < amount(value, float64(total)*scale) {
			return fmt.Sprintf("the disk of %s has %d of %d %s free, below the kubelet's eviction threshold %s: free space, or lower the threshold",
				path, free, total, unit, threshold)
		}
	}
	return ""
}

// amount is a percentage of the total, or a quantity. It is 0 for a value that the kubelet refuses.
func amount(value string, total float64) float64 {
	if text, relative := strings.CutSuffix(value, "%"); relative {
		if percent, err := strconv.ParseFloat(text, 64); err == nil && percent <= 100 {
			return total * percent / 100
		}
	} else if parsed, err := quantity.Parse(value); err == nil {
		return parsed.AsApproximateFloat64()
	}
	return 0
}
