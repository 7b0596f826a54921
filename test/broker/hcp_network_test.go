package broker_test

import (
	"context"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/base/hostedcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/internal/broker"
)

func hostedWith(hcp v1alpha1.HCPTemplate) func(*v1alpha1.ClusterPoolSpec) {
	return hcpPool(1, func(t *v1alpha1.ClusterTemplate) { t.HCP = &hcp })
}

// managementNode creates a node and returns the function that deletes it.
func (w hcpWorld) managementNode(address string, ready corev1.ConditionStatus) (remove func()) {
	w.t.Helper()
	nodes := w.server.Kube.CoreV1().Nodes()
	node, err := nodes.Create(w.t.Context(), &corev1.Node{ObjectMeta: metav1.ObjectMeta{GenerateName: "management-"}, Status: corev1.NodeStatus{
		Addresses:  []corev1.NodeAddress{{Type: corev1.NodeInternalIP, Address: "2001:db8::7"}, {Type: corev1.NodeInternalIP, Address: address}},
		Conditions: []corev1.NodeCondition{{Type: corev1.NodeReady, Status: ready}},
	}}, metav1.CreateOptions{})
	if err != nil {
		w.t.Fatal(err)
	}
	remove = func() { _ = nodes.Delete(context.Background(), node.Name, metav1.DeleteOptions{}) }
	w.t.Cleanup(remove)
	return remove
}

func (w hcpWorld) nodePortAddressIs(want string) {
	w.t.Helper()
	identity, err := w.server.Kube.CoreV1().Secrets(w.namespace).Get(w.t.Context(), w.slot(0).IdentitySecretName(), metav1.GetOptions{})
	if err != nil {
		w.t.Fatal(err)
	}
	if got := string(identity.Data[hostedcluster.NodePortAddressKey]); got != want {
		w.t.Errorf("the address of the node port is %q, want %q", got, want)
	}
}

func TestHostedAPIAtAnAddress(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := runningHCP(t, nil)
		w.pool(hostedWith(v1alpha1.HCPTemplate{APIPublishing: v1alpha1.PublishNodePort, NodePortAddress: "nodes.example.com"}))
		w.available(1)
		w.nodePortAddressIs("nodes.example.com")
	})
}

// The HostedCluster of the first attempt cannot change its address, so the second gets the same.
func TestHostedAPIKeepsItsNode(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := runningHCP(t, always(broker.Act{Hang: true}))
		w.managementNode("192.0.2.1", corev1.ConditionFalse)
		w.pool(hostedWith(v1alpha1.HCPTemplate{APIPublishing: v1alpha1.PublishNodePort}))
		w.instanceCondition("pool-0", v1alpha1.ConditionReady, v1alpha1.ReasonEndpointPending, "template.hcp.nodePortAddress")
		remove := w.managementNode("192.0.2.2", corev1.ConditionTrue)
		i := w.instanceCondition("pool-0", v1alpha1.ConditionReady, v1alpha1.ReasonRunRunning)
		w.nodePortAddressIs("192.0.2.2")

		remove()
		if err := w.server.Tekton.TektonV1().PipelineRuns(w.namespace).Delete(t.Context(), i.RunName(0), metav1.DeleteOptions{}); err != nil {
			t.Fatal(err)
		}
		w.eventually("a second attempt", func(ctx context.Context) string {
			if _, err := w.server.Tekton.TektonV1().PipelineRuns(w.namespace).Get(ctx, i.RunName(1), metav1.GetOptions{}); err != nil {
				return err.Error()
			}
			return ""
		})
		w.nodePortAddressIs("192.0.2.2")
	})
}

func TestHostedNetworkOverlap(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		serveClusterKind(t, "config.openshift.io", "Network", `{apiVersion: config.openshift.io/v1, kind: Network, metadata: {name: cluster},
  spec: {clusterNetwork: [{cidr: 10.128.0.0/14}, {cidr: "fd01::/48"}], serviceNetwork: [172.30.0.0/16]}}`)
		w := runningHCP(t, nil)
		w.pool(hostedWith(v1alpha1.HCPTemplate{ServiceCIDR: "10.129.0.0/16"}))
		w.poolCondition(v1alpha1.ConditionProvisioningAllowed, v1alpha1.ReasonInvalidTemplate, "template.hcp.serviceCIDR 10.129.0.0/16 overlaps 10.128.0.0/14")
		w.patchPoolSpec(`{"template": {"hcp": {"serviceCIDR": "172.29.0.0/16"}}}`)
		w.available(1)
	})
}
