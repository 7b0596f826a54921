package broker_test

import (
	"testing"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/internal/broker"
)

func TestUnsuitableHostIsNamedAndUsedOnceRepaired(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := runningHosts(t, nil)
		w.lab.Change(hostA, func(m *broker.Machine) {
			m.Info.ImageFS = &v1alpha1.HostFileSystem{CapacityMiB: 100000, AvailableMiB: 12000}
			m.Info.Network = &v1alpha1.HostNetwork{Resolvers: []string{"192.0.2.53"}, Blocked: []v1alpha1.BlockedTraffic{{Traffic: "6443/tcp", Firewall: "ufw"}}}
		})
		w.request(hostA)
		h := w.awaitHost(hostA, func(h *v1alpha1.Host) string {
			return conditionLacks(h.Status.Conditions, v1alpha1.ConditionSuitable, v1alpha1.ReasonHostLimited, []string{"imagefs.available<15%", "6443/tcp"})
		})
		w.reason("job", v1alpha1.ReasonWaitingForHosts, "Host "+h.Name+" cannot be ControlPlane")
		w.counted(hostA, 0, 0)

		w.lab.Change(hostA, func(m *broker.Machine) { m.Info.ImageFS, m.Info.Network = nil, nil })
		w.annotate(h, guestcluster.RecheckAnnotation, "now")
		w.bound("job")
	})
}

func TestMachineWaitsForAHostThatKubeadmAccepts(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := runningCluster(t, nil, hostA)
		w.lab.Change(hostA, func(m *broker.Machine) { m.Info.CPUs = 1 })
		w.annotate(w.free(hostA), guestcluster.RecheckAnnotation, "now")
		w.awaitHost(hostA, func(h *v1alpha1.Host) string {
			return conditionLacks(h.Status.Conditions, v1alpha1.ConditionSuitable, v1alpha1.ReasonHostLimited, nil)
		})
		w.machine("small", cloudConfig+"write_files: [{path: /run/kubeadm/kubeadm.yaml, content: 'kind: InitConfiguration'}]\n")
		w.machineIs("small", v1alpha1.ReasonWaitingForHosts, "1 of the 2 CPUs")
	})
}
