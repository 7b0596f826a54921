// Command hostconformance leases a cluster of three test hosts, or of three pods, and runs the
// tests in tests.txt with Kubernetes' own e2e.test.
package main
