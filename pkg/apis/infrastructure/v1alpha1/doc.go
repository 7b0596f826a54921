// Package v1alpha1 holds the kinds of the Cluster API infrastructure provider:
// SSHCluster, SSHMachine and their templates. They follow the v1beta2 contract.
//
// +k8s:deepcopy-gen=package
// +groupName=infrastructure.cluster.x-k8s.io
package v1alpha1
