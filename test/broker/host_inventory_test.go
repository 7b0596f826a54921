package broker_test

import (
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/internal/broker"
)

func TestHostInventorySync(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := runningHosts(t, nil)
		w.leased(hostA)
		if h, m := w.inUse(hostA), w.lab.Machine(hostA); h.Spec.HostKey != m.Key || h.Spec.MachineID != m.Info.MachineID || h.Labels[guestcluster.GroupName+"/cpus"] != "4" {
			t.Errorf("the check was not recorded: %+v, labels %v", h.Spec, h.Labels)
		}
		w.edit(func(s *v1alpha1.HostInventorySpec) {
			s.Hosts = broker.HostEntries(hostA, hostB, strings.ToUpper(hostB))
			for n := range s.Hosts {
				s.Hosts[n].Labels = map[string]v1alpha1.LabelValue{"zone": "a"}
			}
		})
		w.inventoryIs(v1alpha1.ReasonInventoryInvalid, "spec.hosts[2]", "listed twice")
		b := w.free(hostB)
		if a := w.inUse(hostA); a.Labels["zone"] != "" || b.Labels["zone"] != "a" {
			t.Errorf("only the free host may get the label: %v, %v", a.Labels, b.Labels)
		}
		w.release("job")
		w.awaitHost(hostA, func(h *v1alpha1.Host) string {
			if h.Labels["zone"] != "a" {
				return "the released host lacks the label"
			}
			return ""
		})

		w.must(w.hosts.Delete(t.Context(), b.Name, metav1.DeleteOptions{}))
		broker.Gone[*v1alpha1.Host](t, w.hosts, b)
		b = w.free(hostB)
		w.list(hostA)
		broker.Gone[*v1alpha1.Host](t, w.hosts, b)
		w.inventoryIs(v1alpha1.ReasonInventoryReady)
		w.counted(hostB, 0, 0)
	})
}

func TestHostPaused(t *testing.T) {
	t.Parallel()
	for name, set := range map[string]func(*v1alpha1.HostInventorySpec, bool){
		"inventory": func(s *v1alpha1.HostInventorySpec, paused bool) { s.Paused = paused },
		"entries": func(s *v1alpha1.HostInventorySpec, paused bool) {
			s.Hosts[0].Paused, s.Hosts[1].Paused = paused, paused
		},
	} {
		runInMemory(t, name, func(t *testing.T) {
			w := runningHosts(t, nil)
			i := w.leased(hostA)
			w.list(hostA, hostB)
			w.free(hostB)
			w.edit(func(s *v1alpha1.HostInventorySpec) { set(s, true) })
			w.hostIs(hostB, v1alpha1.HostUnavailable, v1alpha1.ReasonHostPaused)
			w.release("job")
			w.destroyed(i)
			w.hostIs(hostA, v1alpha1.HostResetting, v1alpha1.ReasonHostPaused)
			w.lease("next", nil)
			w.reason("next", v1alpha1.ReasonWaitingForHosts)
			w.counted(hostA, 1, 0)
			w.counted(hostB, 0, 0)
			w.edit(func(s *v1alpha1.HostInventorySpec) { set(s, false) })
			w.bound("next")
		})
	}
}

func TestHostProblemsAffectNoOtherHost(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := runningHosts(t, nil)
		w.lab.Change(hostB, func(m *broker.Machine) {
			m.Problem = &v1alpha1.HostProblem{Reason: v1alpha1.ReasonSudoFailed, Message: "not in sudoers"}
		})
		w.inventory(hostA, hostB, hostC)
		w.edit(func(s *v1alpha1.HostInventorySpec) {
			s.Hosts[2].CredentialsRef = &v1alpha1.LocalReference{Name: "own-ssh-key"}
		})
		w.free(hostA)
		b := w.hostIs(hostB, v1alpha1.HostUnavailable, v1alpha1.ReasonSudoFailed, "not in sudoers")
		c := w.hostIs(hostC, v1alpha1.HostUnavailable, v1alpha1.ReasonCredentialsMissing, "own-ssh-key")
		w.lab.Change(hostB, func(m *broker.Machine) { m.Problem = nil })
		w.credentials("own-ssh-key")
		w.annotate(b, guestcluster.RecheckAnnotation, "now")
		w.annotate(c, guestcluster.RecheckAnnotation, "now")
		w.hostPool(1, 3)
		w.lease("job", nil)
		w.bound("job")
	})
}

func TestHostUnderTwoAddresses(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := runningHosts(t, nil)
		w.lab.Alias(hostB, hostA)
		w.request(hostA, hostB)
		w.hostIs(hostB, v1alpha1.HostUnavailable, v1alpha1.ReasonDuplicateHost, w.free(hostA).Name)
		w.reason("job", v1alpha1.ReasonWaitingForHosts)
		w.counted(hostA, 0, 0)
		w.list(hostB, hostC)
		w.bound("job")
	})
}

func TestHostWithAClonedMachineID(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := runningHosts(t, nil)
		id := w.lab.Machine(hostA).Info.MachineID
		w.lab.Change(hostB, func(m *broker.Machine) { m.Info.MachineID = id })
		w.request(hostA, hostB)
		w.hostIs(hostB, v1alpha1.HostUnavailable, v1alpha1.ReasonDuplicateMachineID, "regenerateMachineID")
		w.edit(func(s *v1alpha1.HostInventorySpec) { s.RegenerateMachineID = true })
		w.bound("job")
		if a, b := w.inUse(hostA).Spec.MachineID, w.inUse(hostB).Spec.MachineID; a != id || b == id {
			t.Errorf("machine-ids are %s and %s; only the second must differ from %s", a, b, id)
		}
	})
}

func TestHostsWithEqualHostnamesFormACluster(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := runningHosts(t, nil)
		for _, address := range []string{hostA, hostB} {
			w.lab.Change(address, func(m *broker.Machine) { m.Info.Hostname = "localhost" })
		}
		w.leased(hostA, hostB)
		if lacks := conditionLacks(w.inUse(hostA).Status.Conditions, v1alpha1.ConditionHostnameUnique, v1alpha1.ReasonDuplicateHostname, []string{w.inUse(hostB).Name}); lacks != "" {
			t.Error(lacks)
		}
	})
}
