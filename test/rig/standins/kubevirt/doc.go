// Package kubevirt plays KubeVirt: a VirtualMachine gets an instance, and the
// instance a launcher pod that runs the rig's guest from the bytes of its disk.
// decideMachine and decideInstance tell what comes next.
//
// "Upstream" comments name files and functions of kubevirt/kubevirt v1.8.4, relative
// to pkg/virt-controller unless they begin with pkg/.
package kubevirt
