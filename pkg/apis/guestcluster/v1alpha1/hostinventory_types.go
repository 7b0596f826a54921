package v1alpha1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// HostInventory lists Linux machines that are reachable by SSH. The controller
// keeps one Host for each entry.
//
// +k8s:deepcopy-gen:interfaces=k8s.io/apimachinery/pkg/runtime.Object
// +kubebuilder:object:root=true
// +kubebuilder:resource:shortName=hinv,categories=guestcluster
// +kubebuilder:subresource:status
// +kubebuilder:printcolumn:name="Ready",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].status`
// +kubebuilder:printcolumn:name="Hosts",type=integer,JSONPath=`.status.totalHosts`
// +kubebuilder:printcolumn:name="Available",type=integer,JSONPath=`.status.availableHosts`
// +kubebuilder:printcolumn:name="In-Use",type=integer,JSONPath=`.status.inUseHosts`
// +kubebuilder:printcolumn:name="Unavailable",type=integer,JSONPath=`.status.unavailableHosts`
// +kubebuilder:printcolumn:name="Quarantined",type=integer,JSONPath=`.status.quarantinedHosts`
// +kubebuilder:printcolumn:name="Reason",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].reason`
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
// +kubebuilder:validation:XValidation:rule="self.metadata.name.size() <= 40",message="an inventory's name may have at most 40 characters"
type HostInventory struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	Spec   HostInventorySpec   `json:"spec"`
	Status HostInventoryStatus `json:"status,omitempty"`
}

// HostInventorySpec lists the hosts and the settings that they share.
type HostInventorySpec struct {
	// CredentialsRef names a Secret with the keys sshUser, sshKey or ssh-privatekey, sshCertificate, sshPassword and known_hosts.
	// It needs the user, and a key or a password. sshCertificate is an OpenSSH user certificate for the key. The password also serves sudo.
	CredentialsRef LocalReference `json:"credentialsRef"`
	// KubernetesVersion is the version of clusters whose template names none.
	// +optional
	KubernetesVersion ReleaseVersion `json:"kubernetesVersion,omitempty"`
	// Hosts are the machines. A host that is removed from the list is deleted after its release and reset.
	// +optional
	// +listType=map
	// +listMapKey=address
	// +listMapKey=port
	// +kubebuilder:validation:MaxItems=1000
	Hosts []HostEntry `json:"hosts,omitempty"`
	// Paused stops the sync of Hosts, and new checks, allocations and resets. Clusters and runs continue.
	// +optional
	Paused bool `json:"paused,omitempty"`
	// Bastion is the SSH server through which all hosts are reached.
	// +optional
	Bastion *Bastion `json:"bastion,omitempty"`
	// RegenerateMachineID allows a new machine-id on a free host that shares one with another machine.
	// A DHCP client that derives its identity from the machine-id may then get another address.
	// +optional
	RegenerateMachineID bool `json:"regenerateMachineID,omitempty"`
	// Reset adjusts how hosts are cleaned and verified after their release. A change applies to the next reset, also of hosts that are in use.
	// +optional
	Reset *HostResetPolicy `json:"reset,omitempty"`
	// Template applies to the Hosts, their check and reset runs, and the objects that those runs need.
	// +optional
	Template *ChildTemplate `json:"template,omitempty"`

	HostSoftware `json:",inline"`
}

// HostResetPolicy adjusts the reset of an inventory's hosts.
type HostResetPolicy struct {
	// Reboot says when a reset reboots the host; default Never. OnDifference reboots once if the host still has a
	// process, mount, network setting or firewall rule that its baseline lacks, and then verifies again.
	// +optional
	Reboot HostRebootPolicy `json:"reboot,omitempty"`
	// EmptyDirectories lose all their content in each reset, also what they held before the claim. System directories are refused.
	// +optional
	// +listType=set
	// +kubebuilder:validation:MaxItems=32
	EmptyDirectories []HostDirectory `json:"emptyDirectories,omitempty"`
	// IgnoreDifferences do not quarantine a host. Each is a difference as it is reported, in which * matches any text,
	// such as "changed file /home/*/.ssh/authorized_keys".
	// +optional
	// +listType=set
	// +kubebuilder:validation:MaxItems=64
	IgnoreDifferences []HostDifferencePattern `json:"ignoreDifferences,omitempty"`
}

// HostRebootPolicy says when a reset reboots a host.
// +kubebuilder:validation:Enum=Never;OnDifference;Always
type HostRebootPolicy string

// Reboot policies.
const (
	HostRebootNever        HostRebootPolicy = "Never"
	HostRebootOnDifference HostRebootPolicy = "OnDifference"
	HostRebootAlways       HostRebootPolicy = "Always"
)

// HostDirectory is the absolute path of a directory that holds only data of lessees.
// +kubebuilder:validation:MaxLength=255
// +kubebuilder:validation:XValidation:rule="self.matches('^(/[A-Za-z0-9_][-A-Za-z0-9_.+@]*)+/?$')",message="must be an absolute path below /, such as /srv/volumes, without wildcards, spaces or names that begin with a dot"
// +kubebuilder:validation:XValidation:rule="!self.matches('^/(bin|boot|dev|efi|etc|lib(32|64|x32)?|ostree|proc|root|run|sbin|snap|sys|sysroot|usr|var/(cache/guestcluster|lock|log/(audit|journal)|mail|roothome|run|spool|usrlocal)|var/lib/(NetworkManager|alternatives|apt|cloud|dbus|dnf|dpkg|guestcluster|nfs|pam|private|rpm|selinux|snapd|sss|sudo|systemd|ucf))(/|$)|^/(var|var/(cache|lib|log)|(var/)?(home(/[^/]+)?|media|mnt|opt|srv|tmp))/?$')",message="must not be a system directory; name a directory that holds only data of lessees, such as /srv/volumes"
type HostDirectory string

// HostDifferencePattern matches whole differences from a host's baseline. * matches any text.
// +kubebuilder:validation:MaxLength=512
// +kubebuilder:validation:XValidation:rule="self.matches('^([*]|(new|changed|missing) .)')",message="must begin with new, changed, missing or *, as in: changed file /etc/shadow"
type HostDifferencePattern string

// HostSoftware selects where hosts get their software, and how the container runtime is configured.
type HostSoftware struct {
	// ImageRepository replaces registry.k8s.io.
	// +optional
	// +kubebuilder:validation:MaxLength=253
	// +kubebuilder:validation:Pattern=`^[a-zA-Z0-9]([-.a-zA-Z0-9]*[a-zA-Z0-9])?(:[0-9]+)?(/[a-z0-9][-._a-z0-9]*)*$`
	ImageRepository string `json:"imageRepository,omitempty"`
	// DownloadMirror is an https URL that serves each upstream file as <mirror>/<upstream host>/<upstream path>.
	// +optional
	// +kubebuilder:validation:MaxLength=1024
	// +kubebuilder:validation:Pattern=`^https://[^\s/?#@\\]+(/[^\s?#]*)?$`
	DownloadMirror string `json:"downloadMirror,omitempty"`
	// TrustedCA holds PEM certificates that hosts trust for the image repository and for downloads.
	// +optional
	// +kubebuilder:validation:MaxLength=65536
	TrustedCA string `json:"trustedCA,omitempty"`
	// Proxy is used for downloads and image pulls.
	// +optional
	Proxy *Proxy `json:"proxy,omitempty"`
	// ContainerdConfig is a TOML drop-in for containerd's configuration, version 3.
	// +optional
	// +kubebuilder:validation:MaxLength=16384
	ContainerdConfig string `json:"containerdConfig,omitempty"`
	// ContainerdVersion replaces the default release of containerd; 2.0 or later.
	// +optional
	ContainerdVersion ReleaseVersion `json:"containerdVersion,omitempty"`
	// RuncVersion replaces the default release of runc.
	// +optional
	RuncVersion ReleaseVersion `json:"runcVersion,omitempty"`
	// CNIPluginsVersion replaces the default release of the CNI plugins.
	// +optional
	CNIPluginsVersion ReleaseVersion `json:"cniPluginsVersion,omitempty"`
}

// Proxy is an HTTP proxy. Its URLs cannot hold a user or a password.
type Proxy struct {
	// HTTPProxy is the proxy's URL for http.
	// +optional
	// +kubebuilder:validation:MaxLength=512
	// +kubebuilder:validation:Pattern=`^https?://[^\s/?#@\\]+/?$`
	HTTPProxy string `json:"httpProxy,omitempty"`
	// HTTPSProxy is the proxy's URL for https.
	// +optional
	// +kubebuilder:validation:MaxLength=512
	// +kubebuilder:validation:Pattern=`^https?://[^\s/?#@\\]+/?$`
	HTTPSProxy string `json:"httpsProxy,omitempty"`
	// NoProxy is a comma-separated list of domains, addresses and CIDRs that are reached directly.
	// +optional
	// +kubebuilder:validation:MaxLength=4096
	// +kubebuilder:validation:Pattern=`^[-A-Za-z0-9.:/*_, \[\]]*$`
	NoProxy string `json:"noProxy,omitempty"`
}

// ReleaseVersion is a full version such as v1.36.3. The v is optional.
// +kubebuilder:validation:MaxLength=40
// +kubebuilder:validation:Pattern=`^v?[0-9]+\.[0-9]+\.[0-9]+(-[0-9A-Za-z.]+)?$`
type ReleaseVersion string

// SSHAddress locates an SSH server.
type SSHAddress struct {
	// Address is an IPv4 address, an IPv6 address or a DNS name.
	// +kubebuilder:validation:MaxLength=253
	// +kubebuilder:validation:XValidation:rule="self.matches('^(((25[0-5]|(2[0-4]|1[0-9]|[1-9])?[0-9])[.]){3}(25[0-5]|(2[0-4]|1[0-9]|[1-9])?[0-9])|([0-9a-fA-F]{0,4}:){2,7}[0-9a-fA-F.]*|[-._0-9]*[a-zA-Z][-._a-zA-Z0-9]*)$')",message="must be an IP address or a DNS name, without user, brackets or port"
	Address string `json:"address"`
	// Port of the SSH server.
	// +optional
	// +kubebuilder:default=22
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=65535
	Port int32 `json:"port,omitempty"`
}

// Bastion is an SSH jump host.
type Bastion struct {
	SSHAddress `json:",inline"`
	// CredentialsRef replaces the inventory's credentials for the bastion.
	// +optional
	CredentialsRef *LocalReference `json:"credentialsRef,omitempty"`
}

// HostSettings are the settings of one host, which the inventory copies to its Host.
type HostSettings struct {
	SSHAddress `json:",inline"`
	// CredentialsRef replaces the inventory's credentials.
	// +optional
	CredentialsRef *LocalReference `json:"credentialsRef,omitempty"`
	// NodeAddress is the IPv4 address of the host's Node, and must be on one of its interfaces.
	// Default is the address that SSH reaches. A change applies once the host is free.
	// +optional
	// +kubebuilder:validation:MaxLength=253
	// +kubebuilder:validation:XValidation:rule="self.matches('^((25[0-5]|(2[0-4]|1[0-9]|[1-9])?[0-9])[.]){3}(25[0-5]|(2[0-4]|1[0-9]|[1-9])?[0-9])$')",message="must be an IPv4 address without a prefix length, such as 192.0.2.10"
	NodeAddress string `json:"nodeAddress,omitempty"`
	// KubernetesVersion restricts the host to clusters of this version.
	// +optional
	KubernetesVersion ReleaseVersion `json:"kubernetesVersion,omitempty"`
	// Paused stops new checks, allocations and resets of the host.
	// +optional
	Paused bool `json:"paused,omitempty"`
}

// HostEntry is one machine of an inventory.
type HostEntry struct {
	HostSettings `json:",inline"`
	// Labels are copied to the Host while it has no consumer. The prefix guestcluster.opdev.io/ is reserved.
	// +optional
	// +kubebuilder:validation:MaxProperties=32
	Labels map[string]LabelValue `json:"labels,omitempty"`
}

// HostInventoryStatus counts the inventory's Hosts.
//
// +structType=atomic
type HostInventoryStatus struct {
	// TotalHosts counts the Hosts in all phases.
	// +optional
	TotalHosts int32 `json:"totalHosts"`
	// AvailableHosts counts the Hosts in phase Available.
	// +optional
	AvailableHosts int32 `json:"availableHosts"`
	// InUseHosts counts the Hosts in phase InUse.
	// +optional
	InUseHosts int32 `json:"inUseHosts"`
	// UnavailableHosts counts the Hosts in phase Unavailable.
	// +optional
	UnavailableHosts int32 `json:"unavailableHosts"`
	// QuarantinedHosts counts the Hosts in phase Quarantined.
	// +optional
	QuarantinedHosts int32 `json:"quarantinedHosts"`
	// Conditions: Ready and AllocationAllowed.
	// +optional
	// +listType=map
	// +listMapKey=type
	// +kubebuilder:validation:MaxItems=16
	Conditions []metav1.Condition `json:"conditions,omitempty"`
}

// HostInventoryList is a list of HostInventories.
//
// +k8s:deepcopy-gen:interfaces=k8s.io/apimachinery/pkg/runtime.Object
// +kubebuilder:object:root=true
type HostInventoryList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	Items           []HostInventory `json:"items"`
}
