package fakeguest

import (
	"encoding/base64"
	"fmt"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

const ingress = "/apis/operator.openshift.io/v1/namespaces/openshift-ingress-operator/ingresscontrollers/default"

// status returns the JSON of an object that controllers maintain, or "" for other paths.
// Upstream: crc-org/snc, createdisk.sh, leaves old status in etcd, including that of the network's pods.
func (g *Guest) status(path string) string {
	g.mu.Lock()
	defer g.mu.Unlock()
	either := func(live, stale string) string {
		if !g.state.ready || !strings.Contains(g.units["dnsmasq"], "active") || g.Stale != "" && strings.Contains(path, g.Stale) {
			return stale
		}
		return live
	}
	stamp := either(time.Now().UTC().Format(metav1.RFC3339Micro), time.Now().Add(-time.Hour).UTC().Format(metav1.RFC3339Micro))
	var secret corev1.Secret
	switch path {
	case "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases/crc":
		return fmt.Sprintf(`{"spec": {"leaseDurationSeconds": 40, "renewTime": %q}}`, stamp)
	case "/apis/apps/v1/deployments":
		return `{"items": [
			{"metadata": {"namespace": "openshift-network-operator", "name": "network-operator"}, "spec": {"replicas": 1, "selector": {"matchLabels": {"name": "network-operator"}}}},
			{"metadata": {"namespace": "openshift-monitoring", "name": "scaled-down"}, "spec": {"replicas": 0, "selector": {"matchLabels": {"name": "a"}}}},
			{"metadata": {"namespace": "default", "name": "unrelated"}, "spec": {"replicas": 1, "selector": {"matchLabels": {"name": "b"}}}}]}`
	case "/api/v1/pods":
		return fmt.Sprintf(`{"items": [{"metadata": {"namespace": "openshift-network-operator", "labels": {"name": "network-operator"}},
			"status": {"containerStatuses": [{"ready": true, "state": {"running": {"startedAt": %q}}}]}}]}`, stamp)
	case "/apis/apiregistration.k8s.io/v1/apiservices":
		return fmt.Sprintf(`{"items": [{"metadata": {"name": "v1.route.openshift.io"}, "status": {"conditions": [{"type": "Available", "status": %q}]}}]}`, either("True", "False"))
	case "/apis/operator.openshift.io/v1/kubeapiservers/cluster":
		return fmt.Sprintf(`{"status": {"latestAvailableRevision": 9, "nodeStatuses": [{"nodeName": "crc", "currentRevision": %s}]}}`, either("9", "8"))
	case "/apis/machineconfiguration.openshift.io/v1/machineconfigpools/master":
		// Upstream: openshift/machine-config-operator, pkg/controller/node/status.go, calculateStatus.
		if g.Stale == "on-disk state" {
			return `{"spec": {"configuration": {"name": "rendered-2"}}, "status": {"configuration": {"name": "rendered-1"}, "conditions": [
				{"type": "Degraded", "status": "True"}, {"type": "NodeDegraded", "status": "True", "message": "Node crc is reporting: unexpected on-disk state"}]}}`
		}
		return fmt.Sprintf(`{"spec": {"configuration": {"name": "rendered-2"}},
			"status": {"configuration": {"name": %q}, "conditions": [{"type": "Updated", "status": "True"}]}}`, either("rendered-2", "rendered-1"))
	case "/apis/machineconfiguration.openshift.io/v1/machineconfigs/rendered-2":
		return fmt.Sprintf(`{"spec": {"config": {"passwd": {"users": [{"name": "core", "sshAuthorizedKeys": [%q]}]}}}}`, either(g.state.keys, g.publicKey()))
	case "/api/v1/namespaces/openshift-authentication/secrets/v4-0-config-user-idp-0-file-data":
		g.API.Get(Passwords, &secret)
		return fmt.Sprintf(`{"data": {"htpasswd": %q}}`, either(base64.StdEncoding.EncodeToString(secret.Data["htpasswd"]), "b2xk"))
	case "/api/v1/namespaces/openshift-config-managed/configmaps/default-ingress-cert":
		var controller struct {
			Spec struct{ DefaultCertificate corev1.LocalObjectReference }
		}
		g.API.Get(ingress, &controller)
		g.API.Get("/api/v1/namespaces/openshift-ingress/secrets/"+controller.Spec.DefaultCertificate.Name, &secret)
		return fmt.Sprintf(`{"data": {"ca-bundle.crt": %q}}`, either(string(secret.Data[corev1.TLSCertKey]), "the bundle's"))
	}
	return ""
}
