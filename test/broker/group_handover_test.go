package broker_test

import (
	"testing"
	"time"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// halfServed returns a world in which the lease hub of the group run has an instance, and spoke waits for the
// end of the lease blocker. The changes apply to the lease that their key names.
func halfServed(t *testing.T, changes map[string]leaseChange) (*world, *v1alpha1.ClusterInstance) {
	w := hubsAndSpokes(t, 12)
	w.poolOfCores("rare", 4, 1, 0)
	w.enqueue("blocker", ofPool("rare"))
	w.bound("blocker")

	run := w.ofRun("run")
	for _, member := range []struct{ name, pool string }{{"hub", "hub"}, {"spoke", "rare"}} {
		all := []leaseChange{run, inGroupOf(2), ofPool(member.pool), lasting(10 * time.Minute)}
		if change := changes[member.name]; change != nil {
			all = append(all, change)
		}
		w.enqueue(member.name, all...)
	}

	hub := w.reason("hub", v1alpha1.ReasonWaitingForGroup, "the lease has a cluster")
	instance, err := w.instances.Get(t.Context(), hub.Status.InstanceRef.Name, metav1.GetOptions{})
	w.succeeds(err)
	return w, instance
}

func TestNoTTLRunsWhileAGroupWaits(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w, _ := halfServed(t, nil)
		time.Sleep(30 * time.Minute)
		if _, err := w.server.Kube.CoreV1().Secrets(w.namespace).Get(t.Context(), "hub-access", metav1.GetOptions{}); err == nil {
			t.Error("the member has its kubeconfig before its ttl runs")
		}

		w.release("blocker")
		spoke, _ := w.bound("spoke")
		hub, _ := w.bound("hub")
		if apart := hub.Status.ExpiresAt.Sub(spoke.Status.ExpiresAt.Time).Abs(); apart > time.Second {
			t.Errorf("the members expire %s apart", apart)
		}
	})
}

func TestAMemberWithAnInstanceEndsLikeAnyThatWaits(t *testing.T) {
	t.Parallel()
	impatient := func(s *v1alpha1.ClusterLeaseSpec) { s.AcquireTimeout = duration(5 * time.Minute) }
	unrenewed := func(s *v1alpha1.ClusterLeaseSpec) {
		s.HeartbeatTimeout, s.RenewTime = duration(5*time.Minute), new(metav1.Now())
	}
	for name, tt := range map[string]struct {
		changes map[string]leaseChange
		event   func(*world)
		reason  v1alpha1.Reason
		text    string
	}{
		"by its timeout, with the cause of the group's wait": {
			changes: map[string]leaseChange{"hub": impatient}, reason: v1alpha1.ReasonAcquireTimeout, text: "AtCapacity",
		},
		"by its heartbeat": {changes: map[string]leaseChange{"hub": unrenewed}, reason: v1alpha1.ReasonHeartbeatLost},
		"by the end of its run": {
			event: func(w *world) {
				w.endHolder("run", corev1.ConditionFalse, pipelinev1.PipelineRunReasonFailed.String())
			},
			reason: v1alpha1.ReasonHolderDone,
		},
		"by the failure of another member": {
			changes: map[string]leaseChange{"spoke": impatient}, reason: v1alpha1.ReasonGroupFailed, text: "lease spoke",
		},
		"by the deletion of another member": {
			event: func(w *world) { w.deleteLease("spoke") }, reason: v1alpha1.ReasonGroupFailed, text: "was deleted",
		},
	} {
		runInMemory(t, name, func(t *testing.T) {
			w, instance := halfServed(t, tt.changes)
			if tt.event != nil {
				tt.event(w)
			}
			time.Sleep(6 * time.Minute)
			w.phase("hub", v1alpha1.LeaseFailed)
			w.reason("hub", tt.reason, tt.text)
			w.survive(0, instance)
		})
	}
}

func TestAMemberThatHasWaitedOutlastsABriefObstacle(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w, _ := halfServed(t, nil)
		secrets := w.server.Kube.CoreV1().Secrets(w.namespace)
		_, err := secrets.Create(t.Context(), &corev1.Secret{Name: "hub-access"}, metav1.CreateOptions{})
		w.succeeds(err)
		time.Sleep(30 * time.Minute)

		w.release("blocker")
		w.reason("hub", v1alpha1.ReasonAccessSecretConflict)
		w.stillPending("hub")
		w.succeeds(secrets.Delete(t.Context(), "hub-access", metav1.DeleteOptions{}))
		w.bound("hub")
	})
}

func TestAGroupTakesNoHostBesideAHold(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := runningHosts(t, nil)
		w.inventory(hostA, hostB)
		w.hostPool(3, 1)
		w.lease("failed", func(s *v1alpha1.ClusterLeaseSpec) { s.HoldOnFailure = duration(time.Hour) })
		w.bound("failed")
		w.wrote(w.leases.Patch(t.Context(), "failed", types.MergePatchType, []byte(`{"spec":{"holderFailed":true}}`),
			metav1.PatchOptions{}))
		w.reason("failed", v1alpha1.ReasonHeldOnFailure)

		w.pair("group", poolName, poolName)
		w.reason("group-hub", v1alpha1.ReasonWaitingForGroup, "too few matching hosts", w.namespace+"/failed")
		w.enqueue("single")
		w.bound("single")
		w.release("single")

		time.Sleep(time.Hour)
		w.bound("group-hub")
		w.bound("group-spoke")
	})
}
