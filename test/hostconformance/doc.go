// Command hostconformance leases a cluster of three test hosts and runs the
// tests in tests.txt with Kubernetes' own e2e.test.
package main
