// Package vm tests what needs a kernel of its own, on a test host under QEMU: a lease, and the rig on cgroup v2.
// The test needs root, a rig with Guestcluster installed, and the build tag e2e.
package vm
