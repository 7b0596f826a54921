package guestcluster

// Labels that the controller sets on Hosts.
const (
	// InventoryLabel carries the name of the HostInventory, on its Hosts and their runs.
	InventoryLabel = GroupName + "/inventory"
	// ConsumerUIDLabel carries spec.consumerRef.uid.
	ConsumerUIDLabel = GroupName + "/consumer-uid"
)

// Annotations with which an administrator acts on a Host. The controller
// applies each once and removes it.
const (
	// RetryResetAnnotation repeats a failed reset. Its value is the host's machine-id.
	RetryResetAnnotation = GroupName + "/retry-reset"
	// ForceResetAnnotation resets a host that Guestcluster installed for a
	// consumer that never released it. Its value is the host's machine-id.
	ForceResetAnnotation = GroupName + "/force-reset"
	// AcceptStateAnnotation accepts differences from the baseline. With spec.reset.failure.differencesID
	// as its value it accepts exactly the reported ones, and with the host's machine-id it accepts any.
	AcceptStateAnnotation = GroupName + "/accept-state"
	// AcceptHostKeyAnnotation pins the key that the host or its bastion now
	// presents. Its value is the key's SHA256 fingerprint.
	AcceptHostKeyAnnotation = GroupName + "/accept-host-key"
	// RecheckAnnotation checks a free host without waiting for the backoff. Its value is ignored.
	RecheckAnnotation = GroupName + "/recheck"
)

// Finalizers of the host kinds.
const (
	HostFinalizer      = GroupName + "/host"
	InventoryFinalizer = GroupName + "/inventory"
)
