package v1alpha1

// ConditionHostnameUnique is False when another host of the inventory has the
// same hostname. It does not prevent allocation.
const ConditionHostnameUnique = "HostnameUnique"

// ConditionSuitable is False when a pool with default settings could not give the host every role.
// It is a warning: allocation judges the host by the settings of each consumer.
const ConditionSuitable = "Suitable"

// ReasonHostLimited is the reason of a False condition Suitable.
const ReasonHostLimited Reason = "HostLimited"

// Reasons that checks, provisioning runs and resets report for a host.
const (
	ReasonCredentialsMissing   Reason = "CredentialsMissing"
	ReasonCredentialsInvalid   Reason = "CredentialsInvalid"
	ReasonEncryptedKey         Reason = "EncryptedKey"
	ReasonHostUnreachable      Reason = "HostUnreachable"
	ReasonAuthenticationFailed Reason = "AuthenticationFailed"
	ReasonHostKeyChanged       Reason = "HostKeyChanged"
	ReasonSudoFailed           Reason = "SudoFailed"
	ReasonHostUnsupported      Reason = "HostUnsupported"
	ReasonHostOccupied         Reason = "HostOccupied"
	ReasonDiskFull             Reason = "DiskFull"
	ReasonMachineIDChanged     Reason = "MachineIDChanged"
	ReasonCheckFailed          Reason = "CheckFailed"
	ReasonResetFailed          Reason = "ResetFailed"
	ReasonVerificationFailed   Reason = "VerificationFailed"
)

// Reasons that the controller derives for a Host.
const (
	ReasonHostChecking       Reason = "HostChecking"
	ReasonHostAvailable      Reason = "HostAvailable"
	ReasonHostInUse          Reason = "HostInUse"
	ReasonHostResetting      Reason = "HostResetting"
	ReasonHostPaused         Reason = "HostPaused"
	ReasonHostDraining       Reason = "HostDraining"
	ReasonHostDrained        Reason = "HostDrained"
	ReasonDuplicateHost      Reason = "DuplicateHost"
	ReasonDuplicateMachineID Reason = "DuplicateMachineID"
	ReasonDuplicateHostname  Reason = "DuplicateHostname"
	ReasonConsumerLost       Reason = "ConsumerLost"
	ReasonRemovalPending     Reason = "RemovalPending"
)

// Reasons of a HostInventory, and of the pools and instances that use one.
const (
	ReasonInventoryReady      Reason = "InventoryReady"
	ReasonInventoryInvalid    Reason = "InventoryInvalid"
	ReasonRequestRefused      Reason = "RequestRefused"
	ReasonInventoryNotFound   Reason = "InventoryNotFound"
	ReasonInvalidHostTemplate Reason = "InvalidHostTemplate"
	ReasonWaitingForHosts     Reason = "WaitingForHosts"
)

// Reasons of an instance whose keys may still be on its bootstrap host.
const (
	ReasonBootstrapHostResetting Reason = "BootstrapHostResetting"
	ReasonBootstrapHostNotReset  Reason = "BootstrapHostNotReset"
)
