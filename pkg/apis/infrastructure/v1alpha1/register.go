package v1alpha1

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
)

// Kinds that other objects refer to.
const (
	ClusterKind = "SSHCluster"
	MachineKind = "SSHMachine"
)

// Finalizers of SSHClusters and SSHMachines.
const (
	ClusterFinalizer = guestcluster.GroupName + "/ssh-cluster"
	MachineFinalizer = guestcluster.GroupName + "/ssh-machine"
)

// RouteAnnotation marks an SSHCluster whose endpoint the controller assigned and routes.
const RouteAnnotation = guestcluster.GroupName + "/route"

// ServiceAnnotation has the type of the Service at which the controller assigned an SSHCluster's endpoint.
const ServiceAnnotation = guestcluster.GroupName + "/service"

// SchemeGroupVersion is infrastructure.cluster.x-k8s.io/v1alpha1.
var SchemeGroupVersion = schema.GroupVersion{Group: "infrastructure.cluster.x-k8s.io", Version: "v1alpha1"}

// AddToScheme adds the kinds of this package to a scheme.
func AddToScheme(scheme *runtime.Scheme) error {
	scheme.AddKnownTypes(SchemeGroupVersion,
		&SSHCluster{}, &SSHClusterList{}, &SSHClusterTemplate{}, &SSHClusterTemplateList{},
		&SSHMachine{}, &SSHMachineList{}, &SSHMachineTemplate{}, &SSHMachineTemplateList{},
	)
	metav1.AddToGroupVersion(scheme, SchemeGroupVersion)
	return nil
}
