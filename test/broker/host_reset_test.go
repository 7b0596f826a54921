package broker_test

import (
	"cmp"
	"slices"
	"testing"
	"time"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/reconciler/follow"
	"opdev.io/guestcluster/test/internal/broker"
)

func TestHostQuarantineHasAWayOut(t *testing.T) {
	t.Parallel()
	newKey, fingerprint := broker.HostKey("reinstalled")
	leftover := func(m *broker.Machine) { m.Leftover = "unit tenant.service" }
	for name, row := range map[string]struct {
		damage func(*broker.Machine)
		reason v1alpha1.Reason
		runs   int
		// value defaults to the machine-id.
		annotation, value string
	}{
		"leftover removed":  {leftover, v1alpha1.ReasonVerificationFailed, 1, guestcluster.RetryResetAnnotation, ""},
		"leftover accepted": {leftover, v1alpha1.ReasonVerificationFailed, 1, guestcluster.AcceptStateAnnotation, ""},
		"changed key":       {func(m *broker.Machine) { m.Key = newKey }, v1alpha1.ReasonHostKeyChanged, 1, guestcluster.AcceptHostKeyAnnotation, fingerprint},
		"killed step":       {func(m *broker.Machine) { m.EndReset = pipelinev1.PipelineRunReasonFailed }, v1alpha1.ReasonResetFailed, 3, guestcluster.RetryResetAnnotation, ""},
		"timeout":           {func(m *broker.Machine) { m.EndReset = pipelinev1.PipelineRunReasonTimedOut }, v1alpha1.ReasonResetFailed, 1, guestcluster.ForceResetAnnotation, ""},
	} {
		runInMemory(t, name, func(t *testing.T) {
			w := runningHosts(t, nil)
			i := w.leased(hostA)
			w.lab.Change(hostA, row.damage)
			w.release("job")
			w.destroyed(i)
			w.lease("next", nil)
			value := cmp.Or(row.value, w.lab.Machine(hostA).Info.MachineID)
			h := w.hostIs(hostA, v1alpha1.HostQuarantined, row.reason, "kubectl guestcluster recover -n "+w.namespace, row.value)
			w.instanceCondition(i.Name, v1alpha1.ConditionReady, v1alpha1.ReasonWaitingForHosts, "1 Quarantined")

			w.annotate(h, row.annotation, "another-machine")
			w.hostIs(hostA, v1alpha1.HostQuarantined, row.reason)
			w.counted(hostA, 1, row.runs)

			if row.annotation != guestcluster.AcceptStateAnnotation {
				w.lab.Change(hostA, func(m *broker.Machine) { m.Leftover, m.EndReset = "", "" })
			}
			w.annotate(h, row.annotation, value)
			w.bound("next")
			w.counted(hostA, 2, row.runs+1)
		})
	}
}

func TestHostIsFreedByTheEndOfItsResetRun(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := runningHosts(t, nil)
		held := make(chan *pipelinev1.PipelineRun, 1)
		w.leased(hostA)
		w.tekton.Intercept(func(run *pipelinev1.PipelineRun) bool {
			isReset := metav1.GetControllerOf(run).Kind == "Host"
			if isReset {
				held <- run
			}
			return isReset
		})
		w.release("job")
		run := <-held
		pipelineRuns := pipelinev1.SchemeGroupVersion.WithResource("pipelineruns")
		patchConditions(t, pipelineRuns, run.Namespace, run.Name, `{"type": "Succeeded", "status": "Unknown", "reason": "Running"}`, "")
		w.must(w.tekton.ResetWithoutEnd(t.Context(), run))
		time.Sleep(3 * pause)
		w.hostIs(hostA, v1alpha1.HostResetting, v1alpha1.ReasonHostResetting) // later steps of the Pipeline may still run

		ended := time.Now()
		patchConditions(t, pipelineRuns, run.Namespace, run.Name, `{"type": "Succeeded", "status": "True", "reason": "Succeeded"}`, "")
		w.free(hostA)
		if waited := time.Since(ended); waited > follow.PollInterval/2 {
			t.Errorf("the report was read %s after the end of the run, so no event enqueued the Host", waited)
		}
	})
}

func TestHostResetWaitsForItsCredentials(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := runningHosts(t, nil)
		w.leased(hostA)
		w.must(w.server.Kube.CoreV1().Secrets(w.namespace).Delete(t.Context(), broker.CredentialsName, metav1.DeleteOptions{}))
		w.release("job")
		w.hostIs(hostA, v1alpha1.HostResetting, v1alpha1.ReasonCredentialsMissing, broker.CredentialsName)
		w.credentials(broker.CredentialsName)
		w.free(hostA)
	})
}

func TestHostsAreNotResetAfterARestore(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		lab := broker.NewLab(t)
		old, w := newHostWorld(t, lab, nil), newHostWorld(t, lab, nil)
		set := old.start()
		old.leased(hostA, hostB)
		old.list(hostA, hostB, hostC)
		old.free(hostC)
		set.Stop()
		// The backup caught one host just after its release.
		b := old.inUse(hostB)
		b.RequestReset(v1alpha1.HostResetNormal)
		w.wrote(old.hosts.Update(t.Context(), b, metav1.UpdateOptions{}))

		w.restore(old.namespace, "hostinventories", "hosts", "configmaps", "clusterpools", "clusterinstances", "clusterleases")
		restored := w.slot(0)
		w.start()
		t.Cleanup(w.deleteAll)
		w.destroyed(restored)
		w.free(hostC)
		w.reason("job", v1alpha1.ReasonWaitingForHosts)
		for _, address := range []string{hostA, hostB} {
			h := w.hostIs(address, v1alpha1.HostQuarantined, v1alpha1.ReasonConsumerLost, "--force-reset")
			w.annotate(h, guestcluster.RetryResetAnnotation, h.Spec.MachineID)
			w.hostIs(address, v1alpha1.HostQuarantined, v1alpha1.ReasonConsumerLost)
			w.counted(address, 1, 0)
		}
		a := w.hostIs(hostA, v1alpha1.HostQuarantined, v1alpha1.ReasonConsumerLost)
		w.annotate(a, guestcluster.ForceResetAnnotation, a.Spec.MachineID)
		w.bound("job")
		w.counted(hostA, 2, 1)
		w.must(w.server.Kube.CoreV1().Namespaces().Delete(t.Context(), old.namespace, metav1.DeleteOptions{}))
	})
}

// restore copies objects as a backup tool does: with new UIDs, and without status or owners.
func (w *hostWorld) restore(from string, names ...string) {
	w.t.Helper()
	for _, kind := range broker.Kinds {
		if !slices.Contains(names, kind.Resource) {
			continue
		}
		objects, err := broker.List(w.t.Context(), w.server, kind, from)
		w.must(err)
		for _, object := range objects {
			object.SetNamespace(w.namespace)
			object.SetUID("")
			object.SetResourceVersion("")
			object.SetOwnerReferences(nil)
			delete(object.Object, "status")
			if _, err := w.server.Dynamic.Resource(kind).Namespace(w.namespace).Create(w.t.Context(), &object, metav1.CreateOptions{}); !apierrors.IsAlreadyExists(err) {
				w.must(err)
			}
		}
	}
}
