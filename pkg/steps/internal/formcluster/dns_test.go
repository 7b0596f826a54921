package formcluster

import (
	"testing"

	"opdev.io/guestcluster/pkg/steps/internal/sshhost"
)

func TestOnlyTheDNSOfNodePodsBypassesTheService(t *testing.T) {
	n := &node{facts: &sshhost.Facts{}}
	n.facts.InternalIP = "10.244.0.5"
	onHost := dnsEnv(n)
	n.pod = "node-0"
	const want = `{"name": "KUBERNETES_SERVICE_HOST", "value": "10.244.0.5"}, {"name": "KUBERNETES_SERVICE_PORT", "value": "6443"}`
	if onHost != "" || dnsEnv(n) != want {
		t.Errorf("a host gets %q, and a pod %q", onHost, dnsEnv(n))
	}
}
