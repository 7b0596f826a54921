// Package cgroupv2 leases clusters of the types pod and host on a Debian that has only cgroup v2 and its default limits.
// That system runs under User-Mode Linux. The test needs root and the build tag e2e.
package cgroupv2
