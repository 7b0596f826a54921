package fixupguest

import (
	"context"
	"time"

	"opdev.io/guestcluster/pkg/steps/internal/limit"
)

// phase is a part of the step that can be repeated at any time.
type phase struct {
	name string
	// limit is how long the phase may try.
	limit time.Duration
	run   func(*fixup, context.Context) error
	// hint says what to do when the limit is reached.
	hint string
}

// A phase that changes the guest has a limit, which exceeds what crc allows for it. One that only waits has none.
const (
	short = limit.Upstream
	// long is for the phases that wait for Open vSwitch or need the API server.
	long = 20 * time.Minute
)

const (
	hintSSH     = "check the VM's console (virtctl console) and the NetworkPolicies between the run's pods and the VM"
	hintGuest   = "see the guest's journal in the gathered ConfigMap"
	hintBundle  = "the bundle may be too old or too new for this version of guestcluster: try another crcVersion"
	hintCluster = "see the operators in the gathered ConfigMap; give the VM more memory or cores if it is starved"
)

// phases prepare the node, write all changes, and only then wait, so the
// operators work on all changes together and kube-apiserver rolls out once.
// The admin CA is the last write: it revokes the bundle's kubeconfig.
var phases = []phase{
	{"wait for SSH", short, (*fixup).waitForSSH, hintSSH},
	{"find the guest's address", short, (*fixup).findAddress, hintGuest},
	{"lock user core", short, (*fixup).lockPassword, hintGuest},
	{"swap the SSH keys", short, (*fixup).swapKeys, hintGuest},
	{"switch self-sufficiency off", short, (*fixup).switchOff, hintGuest},
	{"grow the root file system", short, (*fixup).growRoot, hintGuest},
	{"configure dnsmasq", short, (*fixup).configureDNSMasq, hintGuest},
	{"configure the resolver", long, (*fixup).configureResolver, hintGuest},
	{"check names", short, (*fixup).checkNames, "dnsmasq of the guest does not answer: " + hintGuest},
	{"read certificate dates", short, (*fixup).readDates, hintGuest},
	{"start the kubelet", short, (*fixup).startKubelet, hintGuest},
	{"wait for the guest API", long, (*fixup).waitForAPI, "the guest's API server never answered: " + hintGuest},

	{"delete stale leases", long, (*fixup).deleteLeases, hintGuest},
	{"set the key of user core", long, (*fixup).setMachineKey, hintGuest},
	{"set the pull secret", long, (*fixup).setPullSecret, hintGuest},
	{"set the image mirrors", long, (*fixup).setMirrors, hintGuest},
	{"set the operator catalogs", long, (*fixup).setCatalogs, hintGuest},
	{"set the users", long, (*fixup).setPasswords, hintGuest},
	{"set the cluster ID", long, (*fixup).setClusterID, hintGuest},
	{"set the ingress certificate", long, (*fixup).setIngressCertificate, hintGuest},
	{"set the hosts of Routes", long, (*fixup).setAppsHosts, hintGuest},
	{"set the proxy and trusted CA", long, (*fixup).setProxy, hintGuest},
	{"serve the external name", long, (*fixup).serveExternalName, hintGuest},
	{"replace the admin CA", long, (*fixup).replaceAdminCA, hintGuest},
	{"start approving certificate requests", long, (*fixup).admitNode, hintGuest},

	{"renew the certificates", limit.Never, (*fixup).waitForDates, hintBundle},
	{"wait for the node", limit.Never, (*fixup).waitForNode, hintCluster},
	{"wait for the node's pull secret", limit.Never, (*fixup).waitForNodePullSecret,
		"the machine config operator never wrote /var/lib/kubelet/config.json: usually a stale leader lease or its controller does not run"},
	{"wait for the machine config", limit.Never, (*fixup).waitForMachineConfig, "see the MachineConfigPools and operator network in the gathered ConfigMap"},
	{"wait for the external name", limit.Never, (*fixup).waitForExternalName, hintCluster},
	{"wait for the admin CA", limit.Never, (*fixup).waitForAdminCA, hintGuest},
	{"wait for the ingress certificate", limit.Never, (*fixup).waitForIngressCertificate, hintCluster},
	{"wait for the users", limit.Never, (*fixup).waitForUsers, hintCluster},
	{"wait for the hosts of Routes", limit.Never, (*fixup).waitForAppsHosts, "see operators authentication and console in the gathered ConfigMap; template.appsRoutes needs both"},
	{"wait for the pods", limit.Never, (*fixup).waitForPods, hintCluster},
	{"wait for the operators", limit.Never, (*fixup).waitForOperators, hintCluster},
	{"prove", limit.Never, (*fixup).prove, hintGuest},
}
