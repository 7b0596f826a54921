// Package hypershift plays HyperShift's operators on the KubeVirt platform: a
// HostedCluster gets a control plane with a real API server, and its NodePools
// get nodes that are only objects in it. decideCluster and decidePool tell what
// comes next.
//
// Sources are in github.com/openshift/hypershift, branch release-4.20 unless another
// is named. HO is hypershift-operator/controllers, and CPO is
// control-plane-operator/controllers/hostedcontrolplane.
package hypershift
