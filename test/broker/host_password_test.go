package broker_test

import (
	"context"
	"encoding/json"
	"slices"
	"testing"
	"time"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/internal/host/passwordlog"
	"opdev.io/guestcluster/internal/host/sshcreds"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/internal/broker"
)

// rejectPassword logs what a step would, and has the Host report it.
func (w *hostWorld) rejectPassword(address string) *v1alpha1.Host {
	w.t.Helper()
	ctx, secrets, h := w.t.Context(), w.server.Kube.CoreV1().Secrets(w.namespace), w.free(address)
	w.lab.Change(address, func(m *broker.Machine) {
		m.Problem = &v1alpha1.HostProblem{Reason: v1alpha1.ReasonAuthenticationFailed, Message: "rejected"}
	})
	w.annotate(h, guestcluster.RecheckAnnotation, "now")
	h = w.hostIs(address, v1alpha1.HostUnavailable, v1alpha1.ReasonAuthenticationFailed, "kubectl guestcluster recover")

	secret, err := secrets.Get(ctx, broker.CredentialsName, metav1.GetOptions{})
	w.must(err)
	credentials, _ := sshcreds.Parse(secret.Name, secret.Data, time.Now())
	target := hostjob.NewTarget(w.inventoryIs(v1alpha1.ReasonInventoryReady), h)
	login := passwordlog.Logins(target)[0]
	stored, err := secrets.Get(ctx, target.PasswordLog, metav1.GetOptions{})
	w.must(err)
	log := passwordlog.Log{login.Account(): {Digest: credentials.Digest(), Rejecting: []string{login.Server}}}
	stored.Data = map[string][]byte{passwordlog.Key: log.Encode()}
	w.wrote(secrets.Update(ctx, stored, metav1.UpdateOptions{}))
	w.lab.Change(address, func(m *broker.Machine) { m.Problem = nil })
	return h
}

// makeCheckDue moves a Host's last check an hour back.
func (w *hostWorld) makeCheckDue(h *v1alpha1.Host) {
	w.t.Helper()
	past, err := json.Marshal(metav1.NewTime(time.Now().Add(-time.Hour)))
	w.must(err)
	patch := []byte(`{"status":{"lastCheck":{"time":` + string(past) + `}}}`)
	w.wrote(w.hosts.Patch(w.t.Context(), h.Name, types.MergePatchType, patch, metav1.PatchOptions{}, "status"))
}

func TestRejectedPasswordWaitsForAnAdministrator(t *testing.T) {
	t.Parallel()
	for name, act := range map[string]func(*hostWorld, *v1alpha1.Host){
		"recheck": func(w *hostWorld, h *v1alpha1.Host) { w.annotate(h, guestcluster.RecheckAnnotation, "now") },
		"drain and uncordon": func(w *hostWorld, h *v1alpha1.Host) {
			w.wrote(w.hosts.Patch(w.t.Context(), h.Name, types.MergePatchType, []byte(`{"spec":{"drain":true}}`), metav1.PatchOptions{}))
			w.hostIs(hostA, v1alpha1.HostUnavailable, v1alpha1.ReasonHostDrained)
			w.wrote(w.hosts.Patch(w.t.Context(), h.Name, types.MergePatchType, []byte(`{"spec":{"drain":false}}`), metav1.PatchOptions{}))
		},
		"another password": func(w *hostWorld, _ *v1alpha1.Host) {
			patch := []byte(`{"stringData":{"sshPassword":"another"}}`)
			w.wrote(w.server.Kube.CoreV1().Secrets(w.namespace).Patch(w.t.Context(), broker.CredentialsName, types.MergePatchType, patch, metav1.PatchOptions{}))
			w.list(hostA) // saves the wait for the next poll
		},
	} {
		runInMemory(t, name, func(t *testing.T) {
			w := runningHosts(t, nil)
			w.inventory(hostA, hostB)
			b := w.free(hostB)
			a := w.rejectPassword(hostA)
			// A check of both hosts would share a run, and would pass.
			w.makeCheckDue(a)
			w.makeCheckDue(b)
			w.awaitHost(hostB, func(h *v1alpha1.Host) string {
				if h.Status.LastCheck.ID == b.Status.LastCheck.ID {
					return "it was not checked"
				}
				return ""
			})
			w.hostIs(hostA, v1alpha1.HostUnavailable, v1alpha1.ReasonAuthenticationFailed)

			act(w, a)
			w.free(hostA)
			if name != "another password" && !slices.Contains(w.passwordRecord().Retries, hostA+":22") {
				t.Errorf("the step would withhold the password: %+v", w.passwordRecord())
			}
		})
	}
}

func (w *hostWorld) passwordLogName() string {
	return hostjob.PasswordLogName(w.inventoryIs(v1alpha1.ReasonInventoryReady))
}

func (w *hostWorld) passwordRecord() passwordlog.Record {
	w.t.Helper()
	stored, err := w.server.Kube.CoreV1().Secrets(w.namespace).Get(w.t.Context(), w.passwordLogName(), metav1.GetOptions{})
	w.must(err)
	return passwordlog.Parse(stored.Data[passwordlog.Key])[passwordlog.Login{Secret: broker.CredentialsName}.Account()]
}

func TestEveryRunMayKeepThePasswordLog(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := runningHosts(t, nil)
		roles := make(chan *rbacv1.Role, 10)
		w.tekton.Intercept(func(run *pipelinev1.PipelineRun) bool {
			if role, err := w.server.Kube.RbacV1().Roles(w.namespace).Get(context.Background(), run.Spec.TaskRunTemplate.ServiceAccountName, metav1.GetOptions{}); err == nil && len(roles) < cap(roles) {
				roles <- role
			}
			return false
		})
		w.leased(hostA)
		names, log := map[string]bool{}, w.passwordLogName()
		for len(roles) > 0 {
			role := <-roles
			names[role.Name] = true
			if !slices.ContainsFunc(role.Rules, func(r rbacv1.PolicyRule) bool { return slices.Contains(r.ResourceNames, log) }) {
				t.Errorf("Role %s does not name Secret %s", role.Name, log)
			}
		}
		if len(names) != 2 {
			t.Errorf("the runs had the Roles %v, want those of the inventory and of the instance", names)
		}
	})
}
