package kindconfig

import (
	"fmt"
	"slices"
	"strings"
)

// Name is the class of a difference. Users pass it to --kind-accept, so none may change.
type Name string

// The names of differences.
const (
	Version           Name = "version"
	Workers           Name = "workers"
	ControlPlanes     Name = "control-planes"
	FeatureGates      Name = "feature-gates"
	KubeadmPatches    Name = "kubeadm-patches"
	ContainerdPatches Name = "containerd-patches"
	Mounts            Name = "mounts"
	Ports             Name = "ports"
	ListenAddress     Name = "listen-address"
	PodSubnet         Name = "pod-subnet"
	ServiceSubnet     Name = "service-subnet"
	IPFamily          Name = "ip-family"
	CNI               Name = "cni"
	KubeProxy         Name = "kube-proxy"
	DNSSearch         Name = "dns-search"
)

// Names lists all names.
var Names = []Name{
	Version, Workers, ControlPlanes, FeatureGates, KubeadmPatches, ContainerdPatches, Mounts, Ports,
	ListenAddress, PodSubnet, ServiceSubnet, IPFamily, CNI, KubeProxy, DNSSearch,
}

// Difference is something that a configuration asks for, and that a cluster or pool lacks.
type Difference struct {
	Name   Name
	Detail string
}

func (d Difference) String() string { return string(d.Name) + ": " + d.Detail }

// Differences has no difference twice.
type Differences []Difference

// Add appends a difference unless it is listed.
func (list *Differences) Add(name Name, format string, args ...any) {
	if d := (Difference{name, fmt.Sprintf(format, args...)}); !slices.Contains(*list, d) {
		*list = append(*list, d)
	}
}

// Names returns the sorted names that occur.
func (list Differences) Names() (names []Name) {
	for _, d := range list {
		names = append(names, d.Name)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// Join separates names with commas, as --kind-accept takes them.
func Join(names []Name) string {
	texts := make([]string, len(names))
	for i, name := range names {
		texts[i] = string(name)
	}
	return strings.Join(texts, ",")
}
