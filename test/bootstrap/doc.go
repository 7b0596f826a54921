// Package bootstrap tests the cluster-bootstrap binary against a real API server,
// and with the build tag e2e on a test host with a real kubelet.
package bootstrap
