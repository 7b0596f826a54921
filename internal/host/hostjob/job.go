// Package hostjob defines what the controller and the SSH steps exchange: the
// jobs that steps read and the reports that they write. Neither holds credentials.
package hostjob

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"
	"time"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

const (
	// ProvisionKey holds a Provision as JSON, in the instance's identity Secret.
	ProvisionKey = "host-job.json"
	// ReportKey holds a Report as JSON, in a host's state ConfigMap.
	ReportKey = "report"
	// BaselineKey holds the baseline in a host's state ConfigMap. The controller reads only its DirectoriesWithoutData.
	BaselineKey = "baseline"
	// RebootKey holds, in a host's state ConfigMap, the last reset that rebooted the host. Only steps read it.
	RebootKey = "reboot"
)

// Server is an SSH server and the way to authenticate to it.
type Server struct {
	v1alpha1.SSHAddress
	// Credentials is the name of a Secret, and of its folder in the workspace credentials.
	Credentials string `json:"credentials"`
	// HostKey is the pinned key in authorized_keys format; empty on first contact.
	HostKey string `json:"hostKey,omitempty"`
}

// Target is a host that a step works on.
type Target struct {
	// Name is the name of the Host, and of its Node.
	Name string `json:"name"`
	Server
	Bastion *Server `json:"bastion,omitempty"`
	// State is the name of the host's state ConfigMap.
	State string `json:"state"`
	// PasswordLog is the name of the Secret in which runs record what servers answered to passwords.
	PasswordLog string `json:"passwordLog,omitempty"`
	// MachineID is the expected machine-id. Provisioning and reset refuse another.
	MachineID string `json:"machineID,omitempty"`
	// Claim is what the claim file must hold; nil in a check.
	Claim *v1alpha1.HostClaim `json:"claim,omitempty"`
	// NodeAddress is the address that the Node must have. Without it, NodeAddressSource selects one.
	NodeAddress       string                     `json:"nodeAddress,omitempty"`
	NodeAddressSource v1alpha1.NodeAddressSource `json:"nodeAddressSource,omitempty"`
}

// FollowsSSH says whether the Node gets the address that SSH reaches. A job with a
// claim and no source was stored by a release that used the default route.
func (t Target) FollowsSSH() bool {
	return t.NodeAddressSource == v1alpha1.NodeAddressFromSSH || (t.NodeAddressSource == "" && t.Claim == nil)
}

// NewNodeTarget describes a Host that becomes a Node. The Node must get the
// address in the Host's status, because the controller publishes that one.
func NewNodeTarget(inventory *v1alpha1.HostInventory, h *v1alpha1.Host) Target {
	t := NewTarget(inventory, h)
	if info := h.Status.NodeInfo; info != nil && info.InternalIP != "" {
		t.NodeAddress = info.InternalIP
	}
	return t
}

// NewTarget describes a Host of an inventory.
func NewTarget(inventory *v1alpha1.HostInventory, h *v1alpha1.Host) Target {
	shared := &inventory.Spec.CredentialsRef
	t := Target{
		Name: h.Name, State: h.StateName(), PasswordLog: PasswordLogName(inventory), MachineID: h.Spec.MachineID, Claim: h.Spec.Claim,
		NodeAddress: h.Spec.NodeAddress, NodeAddressSource: cmp.Or(h.Spec.NodeAddressSource, v1alpha1.NodeAddressFromDefaultRoute),
		Server: Server{SSHAddress: h.Spec.SSHAddress, Credentials: cmp.Or(h.Spec.CredentialsRef, shared).Name, HostKey: h.Spec.HostKey},
	}
	if b := inventory.Spec.Bastion; b != nil {
		t.Bastion = &Server{SSHAddress: b.SSHAddress, Credentials: cmp.Or(b.CredentialsRef, shared).Name, HostKey: h.Spec.BastionHostKey}
	}
	return t
}

// PasswordLogName depends on the UID, so that a restored inventory meets no Secret that it does not own.
func PasswordLogName(inventory *v1alpha1.HostInventory) string {
	return fmt.Sprintf("gc-%s-passwords-%.5x", inventory.Name, sha256.Sum256([]byte(inventory.UID)))
}

// Secrets returns the sorted names of the credentials Secrets that targets need.
func Secrets(targets ...Target) []string {
	var names []string
	for _, t := range targets {
		names = append(names, t.Credentials)
		if t.Bastion != nil {
			names = append(names, t.Bastion.Credentials)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// Check is the job of the step check-hosts.
type Check struct {
	// ID is copied into each Report.
	ID    string        `json:"id"`
	Hosts []CheckTarget `json:"hosts"`
}

// CheckTarget is one host of a Check.
type CheckTarget struct {
	Target
	// Revision lets the controller discard the result for a Host that changed during the check.
	Revision string `json:"revision"`
	// RegenerateMachineID replaces the machine-id of a vacant host if it still equals MachineID.
	RegenerateMachineID bool `json:"regenerateMachineID,omitempty"`
}

// Reset is the job of the step reset-host.
type Reset struct {
	// ID is copied into the Report.
	ID   string                 `json:"id"`
	Host Target                 `json:"host"`
	Mode v1alpha1.HostResetMode `json:"mode"`
	// Generation is that of the request. All runs of one request reboot the host at most once.
	Generation int64 `json:"generation,omitempty"`
	// Policy is the inventory's.
	Policy v1alpha1.HostResetPolicy `json:"policy,omitzero"`
	// AcceptedDifferences lets verification pass with exactly the differences of this ID.
	AcceptedDifferences string `json:"acceptedDifferences,omitempty"`
	// LeaveEtcd makes the reset remove the host's etcd member from its cluster before it stops that member.
	LeaveEtcd bool `json:"leaveEtcd,omitempty"`
	// VerifyOnly makes the reset fail instead of cleaning the host.
	VerifyOnly bool `json:"verifyOnly,omitempty"`
	// Deadline has the same effect on a step that connects later, as when its pod starts while the controller is down.
	Deadline time.Time `json:"deadline,omitzero"`
}

// MayClean reports whether a step that has just connected may change the host.
func (r Reset) MayClean(now time.Time) bool {
	timely := r.Deadline.IsZero() || now.Before(r.Deadline)
	return timely && !r.VerifyOnly
}

// Provision is the job of the step provision-host.
type Provision struct {
	// Template is the instance's, with KubernetesVersion resolved. ControlPlaneEndpoint
	// is always set if more than one host runs an API server.
	Template v1alpha1.HostTemplate `json:"template"`
	Software v1alpha1.HostSoftware `json:"software"`
	// RegistryHosts maps a registry to containerd's hosts.toml for it.
	RegistryHosts map[string]string `json:"registryHosts,omitempty"`
	// RegistryLogins come from the Secret PullSecret, which the template names.
	RegistryLogins []RegistryLogin `json:"registryLogins,omitempty"`
	PullSecret     string          `json:"pullSecret,omitempty"`
	// Manifests is the data of the ConfigMap that the template names.
	Manifests map[string]string `json:"manifests,omitempty"`
	// Nodes lists the bootstrap host, if any, then the control planes, then the workers.
	Nodes []Node `json:"nodes"`
	// Progress names the ConfigMap with ProgressKey and DrainedKey. Without a name the step reports nothing.
	Progress string `json:"progress,omitempty"`
}

// Node is one host of a Provision.
type Node struct {
	Target
	Role v1alpha1.HostRole `json:"role"`
}

// Report is the result of a check or a reset of one host.
type Report struct {
	// ID is that of the job.
	ID string `json:"id"`
	// Problem is nil when the host is fit for a consumer.
	Problem *v1alpha1.HostProblem `json:"problem,omitempty"`
	// Recheck is true if a reset has passed on a host that a check would refuse.
	Recheck bool `json:"recheck,omitempty"`
	// HostKey and BastionHostKey are the keys that the step accepted.
	HostKey        string `json:"hostKey,omitempty"`
	BastionHostKey string `json:"bastionHostKey,omitempty"`
	// NodeInfo is set whenever the facts could be read, also beside a Problem.
	NodeInfo *v1alpha1.HostNodeInfo `json:"nodeInfo,omitempty"`
	// Differences are those from the baseline that failed the verification, as far as they fit into the ConfigMap.
	Differences []string `json:"differences,omitempty"`
	// OmittedDifferences counts the rest.
	OmittedDifferences int `json:"omittedDifferences,omitempty"`
}
