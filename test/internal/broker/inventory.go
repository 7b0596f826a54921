package broker

import (
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// Names of the inventory that NewInventory builds, and of its credentials.
const (
	InventoryName   = "lab"
	CredentialsName = "lab-ssh-key"
)

// NewCredentials builds a Secret with valid SSH credentials.
func NewCredentials(name string) *corev1.Secret {
	return &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Name: name}, StringData: map[string]string{"sshUser": "ci", "sshPassword": Password}}
}

// NewInventory builds an inventory of simulated machines.
func NewInventory(addresses ...string) *v1alpha1.HostInventory {
	return &v1alpha1.HostInventory{ObjectMeta: metav1.ObjectMeta{Name: InventoryName}, Spec: v1alpha1.HostInventorySpec{
		CredentialsRef: v1alpha1.LocalReference{Name: CredentialsName}, KubernetesVersion: "v1.36.3", Hosts: HostEntries(addresses...),
	}}
}

// HostEntries lists addresses with default settings.
func HostEntries(addresses ...string) []v1alpha1.HostEntry {
	entries := make([]v1alpha1.HostEntry, len(addresses))
	for n, address := range addresses {
		entries[n].Address = address
	}
	return entries
}

// HostPool is a pool without spares whose clusters take a number of the inventory's hosts.
func HostPool(maxSize, hosts int32) v1alpha1.ClusterPoolSpec {
	return v1alpha1.ClusterPoolSpec{Type: v1alpha1.TypeHost, MaxSize: maxSize, MaxConcurrent: maxSize, Template: v1alpha1.ClusterTemplate{Host: &v1alpha1.HostTemplate{
		InventoryRef: v1alpha1.LocalReference{Name: InventoryName}, Workers: &v1alpha1.HostGroup{Replicas: new(hosts - 1)},
	}}}
}

// PivotPool is a pool of one cluster without workers, which starts on a bootstrap host.
func PivotPool(controlPlanes int32) v1alpha1.ClusterPoolSpec {
	pool := HostPool(1, 1)
	pool.Template.Host.ControlPlane = &v1alpha1.HostGroup{Replicas: &controlPlanes}
	pool.Template.Host.Bootstrap = &v1alpha1.HostBootstrap{Mode: v1alpha1.HostBootstrapTemporary}
	return pool
}
