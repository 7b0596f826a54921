package plan

import (
	"fmt"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

var hostNow = time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)

func testInventory(hosts int) *v1alpha1.HostInventory {
	v := &v1alpha1.HostInventory{
		ObjectMeta: metav1.ObjectMeta{Namespace: "lab", Name: "lab", UID: "inventory"},
		Spec:       v1alpha1.HostInventorySpec{CredentialsRef: v1alpha1.LocalReference{Name: "ssh"}, KubernetesVersion: "1.36.3"},
	}
	for n := range hosts {
		v.Spec.Hosts = append(v.Spec.Hosts, testEntry(fmt.Sprintf("h%04d", n)))
	}
	return v
}

func testEntry(address string) v1alpha1.HostEntry {
	return v1alpha1.HostEntry{HostSettings: v1alpha1.HostSettings{SSHAddress: v1alpha1.SSHAddress{Address: address, Port: 22}}}
}

// availableHosts returns an inventory's Hosts after a passed check. A Host's UID and machine-id are its address.
func availableHosts(v *v1alpha1.HostInventory) []*v1alpha1.Host {
	hosts := SyncHosts(v, nil).Create
	for n, h := range hosts {
		id := h.Spec.Address
		h.UID = types.UID(id)
		hosts[n] = HostFacts{Host: h, Inventory: v}.Record(hostjob.Report{
			ID: "first", HostKey: "ssh-ed25519 AAAA", NodeInfo: &v1alpha1.HostNodeInfo{MachineID: id, BootID: id, InternalIP: id},
		}, hostNow)
		hosts[n].MarkPhase(v1alpha1.HostAvailable, v1alpha1.ReasonHostAvailable, "")
		hosts[n].Status.Conditions[0].LastTransitionTime.Time = hostNow
	}
	return hosts
}

func availableFacts() HostFacts {
	v := testInventory(1)
	return HostFacts{Inventory: v, Host: availableHosts(v)[0]}
}

// hostInstance wants one control plane and some workers. Its UID is its name.
func hostInstance(name string, workers int) *v1alpha1.ClusterInstance {
	return &v1alpha1.ClusterInstance{
		ObjectMeta: metav1.ObjectMeta{Namespace: "lab", Name: name, UID: types.UID(name), CreationTimestamp: metav1.NewTime(hostNow), Finalizers: []string{guestcluster.InstanceFinalizer}},
		Spec: v1alpha1.ClusterInstanceSpec{Template: v1alpha1.ClusterTemplate{Host: &v1alpha1.HostTemplate{
			ControlPlane: &v1alpha1.HostGroup{}, Workers: &v1alpha1.HostGroup{Replicas: new(int32(workers))},
		}}},
		Status: v1alpha1.ClusterInstanceStatus{APIEndpoint: "https://api"},
	}
}

func hasLabel(key string) *v1alpha1.HostSelector {
	return &v1alpha1.HostSelector{MatchExpressions: []v1alpha1.NamespaceRequirement{{Key: key, Operator: metav1.LabelSelectorOpExists}}}
}

func reserveFor(h *v1alpha1.Host, consumer string, role v1alpha1.HostRole) {
	h.Spec.ConsumerRef = &v1alpha1.HostConsumer{Kind: "ClusterInstance", Name: consumer, UID: types.UID(consumer), Role: role}
}

func claimFor(h *v1alpha1.Host, consumer string) {
	reserveFor(h, consumer, v1alpha1.HostRoleControlPlane)
	h.Spec.Claim = &v1alpha1.HostClaim{HostUID: h.UID, ConsumerUID: types.UID(consumer)}
}
