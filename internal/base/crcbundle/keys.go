package crcbundle

import "opdev.io/guestcluster/pkg/apis/guestcluster"

// Keys of a CRCBundle that a pool created. A pool's template cannot set them: their domain is reserved.
const (
	// RequestedByLabel is the namespace of that pool. The bundle counts toward its limit.
	RequestedByLabel = guestcluster.GroupName + "/requested-by"
	// SettingsFromAnnotation is NAMESPACE/NAME of the pool whose storage class or template the bundle has.
	SettingsFromAnnotation = guestcluster.GroupName + "/settings-from"
	// NextSettingsAnnotation holds, as JSON, the settings with which the preparation is about to start again.
	NextSettingsAnnotation = guestcluster.GroupName + "/next-settings"
	// RetriedByAnnotation lists the namespace of each such retry, separated by spaces.
	RetriedByAnnotation = guestcluster.GroupName + "/retried-by"
)

// RootSizeKey in an instance's kubeconfig Secret is the size of the guest's root file system, in bytes.
const RootSizeKey = "rootSize"
