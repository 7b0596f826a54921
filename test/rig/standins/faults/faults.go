package faults

import "strings"

const prefix = "rig.guestcluster.opdev.io/"

// NoExpansion leaves a DataVolume's clone at the size of its source, as KubeVirt before 1.9 does without the gate ExpandDisks.
const NoExpansion = prefix + "no-expansion"

// Guest is a list that a VirtualMachine's launcher hands to the guest.
const Guest = prefix + "guest-faults"

// What a HostedCluster may be told.
const (
	// Stall keeps the control plane from being created.
	Stall = prefix + "stall"
	// InvalidRelease is the message with which the release image is refused,
	// by a NodePool too.
	InvalidRelease = prefix + "invalid-release"
	// UnreadableRelease is the registry's error for the release image.
	UnreadableRelease = prefix + "unreadable-release"
	// RotateKubeconfig gives the administrator another authority and
	// certificate for each other value.
	RotateKubeconfig = prefix + "rotate-kubeconfig"
	// HangFinalizer leaves a finalizer when a HostedCluster or a NodePool is
	// deleted.
	HangFinalizer = prefix + "hang-finalizer"
)

// What a NodePool may be told besides.
const (
	// LoseNode makes the first node NotReady.
	LoseNode = prefix + "lose-node"
	// PrivateCA keeps nodes from joining unless their cluster has a trust bundle.
	PrivateCA = prefix + "private-ca"
	// ProxyOnly keeps nodes from joining unless they use a proxy for registries,
	// and bypass it for the management cluster.
	ProxyOnly = prefix + "proxy-only"
)

// Faults are the annotations that are faults.
type Faults map[string]string

// Of joins the annotations of a namespace and of an object in it, which wins.
func Of(namespace, object map[string]string) Faults {
	all := Faults{}
	for _, annotations := range []map[string]string{namespace, object} {
		for name, value := range annotations {
			if strings.HasPrefix(name, prefix) {
				all[name] = value
			}
		}
	}
	return all
}

// Has tells whether a fault is set; "false" and an empty value clear it.
func (f Faults) Has(name string) bool { return f[name] != "" && f[name] != "false" }
