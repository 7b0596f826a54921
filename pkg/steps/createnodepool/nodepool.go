package createnodepool

import (
	"time"

	hyperv1 "github.com/openshift/hypershift/api/hypershift/v1beta1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/intstr"
	"k8s.io/utils/ptr"
)

// goodbye bounds how long a node that is deleted waits for its pods, and then
// for its volumes. Without a bound one PodDisruptionBudget keeps a cluster for ever.
const goodbye = time.Minute

// Build is the NodePool of these options. AutoRepair is off: it would replace a node
// that a test has stopped, and the controller replaces unhealthy spares itself.
func (o *Options) Build() *hyperv1.NodePool {
	return &hyperv1.NodePool{
		APIVersion: hyperv1.GroupVersion.String(), Kind: "NodePool",
		ObjectMeta: o.meta(),
		Spec: hyperv1.NodePoolSpec{
			ClusterName: o.HostedCluster,
			Release:     hyperv1.Release{Image: o.ReleaseImage},
			Replicas:    ptr.To(int32(o.Replicas)),
			Arch:        o.Arch,
			Management: hyperv1.NodePoolManagement{
				UpgradeType: hyperv1.UpgradeTypeReplace,
				Replace: &hyperv1.ReplaceUpgrade{
					Strategy:      hyperv1.UpgradeStrategyRollingUpdate,
					RollingUpdate: &hyperv1.RollingUpdate{MaxUnavailable: ptr.To(intstr.FromInt32(0)), MaxSurge: ptr.To(intstr.FromInt32(1))},
				},
			},
			NodeDrainTimeout:        &metav1.Duration{Duration: goodbye},
			NodeVolumeDetachTimeout: &metav1.Duration{Duration: goodbye},
			Platform:                hyperv1.NodePoolPlatform{Type: hyperv1.KubevirtPlatform, Kubevirt: o.machines()},
		},
	}
}

func (o *Options) machines() *hyperv1.KubevirtNodePoolPlatform {
	volume := &hyperv1.KubevirtPersistentVolume{Size: ptr.To(resource.MustParse(o.RootVolumeSize))}
	if o.StorageClass != "" {
		volume.StorageClass = &o.StorageClass
	}
	selector, _ := labels.ConvertSelectorToLabelsMap(o.NodeSelector) // validate has seen it
	return &hyperv1.KubevirtNodePoolPlatform{
		Compute: &hyperv1.KubevirtCompute{
			Memory: ptr.To(resource.MustParse(o.Memory)), Cores: ptr.To(uint32(o.Cores)), QosClass: ptr.To(hyperv1.QoSClassBurstable),
		},
		RootVolume: &hyperv1.KubevirtRootVolume{
			KubevirtVolume: hyperv1.KubevirtVolume{Type: hyperv1.KubevirtVolumeTypePersistent, Persistent: volume},
			CacheStrategy:  &hyperv1.KubevirtCachingStrategy{Type: hyperv1.KubevirtCachingStrategyNone},
		},
		AttachDefaultNetwork:       ptr.To(true),
		NetworkInterfaceMultiQueue: ptr.To(hyperv1.MultiQueueEnable),
		NodeSelector:               selector,
	}
}
