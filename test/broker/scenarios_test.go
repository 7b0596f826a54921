package broker_test

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/internal/broker"
)

// scenarios are those of every type.
func scenarios() []scenario {
	return slices.Concat(
		inPlainWorld(leaseStories...),
		inPlainWorld(deadlockOfOneRun),
		inPlainWorld(admissionOfAGroup),
		scenariosIn(func(t *testing.T) *world { return newWorld(t, nil) }, func(w *world) { w.atMostStarted(w.recorder, 1); w.giveBack() }, budgetEviction),
		scenariosIn(newHolderWorld, func(w holderWorld) { w.removeHolder(w.owner.Name); w.giveBack() }, customRunStories...),
		scenariosIn(func(t *testing.T) *bundleWorld { return newBundleWorld(t, nil) }, (*bundleWorld).giveBack, bundleStories...),
		scenariosIn(newCloneWorld, func(w cloneWorld) { w.giveBack(); w.golden.stands() }, crcStories...),
		scenariosIn(func(t *testing.T) hcpWorld { return newHCPWorld(brief{t}, nil) }, func(w hcpWorld) { w.world.giveBack() }, hcpStories...),
		scenariosIn(func(t *testing.T) podWorld { w := podWorld{newWorld(t, nil)}; w.enable(); return w }, podWorld.giveBack, podStories...),
		scenariosIn(func(t *testing.T) *hostWorld { return newHostWorld(t, broker.NewLab(t), nil) }, (*hostWorld).deleteAll, hostStories...),
		scenariosIn(newWorkloadWorld, (*workloadWorld).deleteCluster, machineCreation, machineDeletion, resumedMachineDeletion),
		scenariosIn(newWorkloadWorld, func(w *workloadWorld) { w.deleteOwningCluster(); w.deleteCluster() }, machineRestore),
	)
}

func inPlainWorld(stories ...story[*world]) []scenario {
	return scenariosIn(func(t *testing.T) *world { return newWorld(t, nil) }, (*world).giveBack, stories...)
}

const ttl = 10 * time.Minute

func ended(reason v1alpha1.Reason, instances int) func(context.Context, *world) string {
	return func(ctx context.Context, w *world) string {
		if lacks := w.lacksEnd(ctx, reason); lacks != "" {
			return lacks
		}
		return w.lacksTotal(ctx, instances)
	}
}

func leased(w *world) {
	w.sizedPool(1, 0)
	w.lease(job, nil)
	w.bound(job)
}

func leasedByHolder(w *world) {
	w.sizedPool(1, 0)
	ref := w.holder("ci")
	w.lease(job, func(s *v1alpha1.ClusterLeaseSpec) { s.HolderRef = ref })
	w.bound(job)
}

// claiming leaves a lease that names an instance which it has not claimed.
func claiming(w *world) {
	w.sizedPool(1, 1)
	set := w.start()
	w.available(1)
	set.Stop()
	crash := broker.NewFailure(1, broker.Unsent, false)
	crash.Only = func(r *http.Request) bool {
		return r.Method == http.MethodPatch && strings.Contains(r.URL.Path, "/clusterinstances/")
	}
	set = w.start(crash.Wrap)
	w.lease(job, nil)
	<-crash.Dead()
	set.Stop()
}

var failureAndRetry = story[*world]{name: "failure and retry", begin: func(w *world) {
	// Lost, then failed for good: a second attempt, then a second instance.
	failed := false
	w.tekton.Script(func(_, attempt string) broker.Act {
		switch {
		case failed:
			return broker.Act{}
		case attempt == "0":
			return broker.Act{Delay: 300 * time.Millisecond, Delete: true} // seen alive by a live read
		}
		failed = true
		return broker.Act{Fail: true, ExitCode: 11, Message: "no room"}
	})
	w.sizedPool(1, 1)
},
	missing: func(ctx context.Context, w *world) string { return w.lacksTotal(ctx, 1) }}

var leaseStories = []story[*world]{
	{name: "provision", begin: func(w *world) {
		// Long enough for a second run to begin beside the first.
		w.tekton.Script(func(string, string) broker.Act { return broker.Act{Delay: 300 * time.Millisecond} })
		w.sizedPool(1, 1)
	},
		missing: func(ctx context.Context, w *world) string { return cmp.Or(w.lacksTotal(ctx, 1), w.lacksSpare(ctx)) }},
	{name: "bind", prepare: func(w *world) { w.sizedPool(1, 1); w.available(1) },
		begin:   func(w *world) { w.lease(job, nil) },
		missing: func(ctx context.Context, w *world) string { return w.lacksBinding(ctx) }},
	{name: "release while pending", prepare: func(w *world) {
		w.sizedPool(1, 0)
		w.tekton.Script(func(string, string) broker.Act { return broker.Act{Hang: true} })
		w.lease(job, nil)
		w.eventually("an instance", func(ctx context.Context) string { return w.lacksTotal(ctx, 1) })
		// The pool keeps what it began; the next run succeeds.
		w.tekton.Script(nil)
		w.succeeds(w.server.Tekton.TektonV1().PipelineRuns(w.namespace).DeleteCollection(w.t.Context(), metav1.DeleteOptions{}, metav1.ListOptions{}))
	},
		begin:   func(w *world) { w.release(job) },
		missing: ended(v1alpha1.ReasonReleased, 1)},
	{name: "release while claiming",
		begin:   func(w *world) { claiming(w); w.release(job) },
		missing: ended(v1alpha1.ReasonReleased, 1)},
	{name: "release while bound", prepare: leased,
		begin:   func(w *world) { w.release(job) },
		missing: ended(v1alpha1.ReasonReleased, 0)},
	{name: "delete lease", prepare: leased,
		begin:   func(w *world) { w.deleteLease(job) },
		missing: ended("", 0)},
	{name: "delete lease while claiming",
		begin:   func(w *world) { claiming(w); w.deleteLease(job) },
		missing: ended("", 1)},
	{name: "ttl", prepare: func(w *world) {
		w.sizedPool(1, 0)
		w.lease(job, func(s *v1alpha1.ClusterLeaseSpec) {
			s.TTL = &v1alpha1.Duration{Duration: metav1.Duration{Duration: ttl}}
		})
		w.bound(job)
	},
		begin:   func(w *world) { w.skip(ttl + time.Second) },
		missing: ended(v1alpha1.ReasonExpired, 0)},
	{name: "scale down", prepare: func(w *world) {
		w.sizedPool(3, 3)
		w.available(3)
		w.editPool(poolName, `{"spec":{"warmSpares":1}}`)
		w.eventually("the surplus to be seen", func(ctx context.Context) string {
			if p, err := w.pools.Get(ctx, poolName, metav1.GetOptions{}); err != nil || p.Status.SurplusSince == nil {
				return "no surplus"
			}
			return ""
		})
	},
		begin: func(w *world) { w.skip(3 * time.Minute) },
		missing: func(ctx context.Context, w *world) string {
			// Each process counts the surplus from its own start, so the clock must jump while it runs.
			p, err := w.pools.Get(ctx, poolName, metav1.GetOptions{})
			hasSurplus := err == nil && p.Status.SurplusSince != nil
			if hasSurplus && !w.server.InMemory {
				w.skip(time.Minute)
				time.Sleep(time.Second) // The next jump would conflict with the controller's write.
			}
			return w.lacksTotal(ctx, 1)
		}},
	failureAndRetry,
	{name: "holder death", prepare: leasedByHolder,
		begin:   func(w *world) { w.removeHolder("ci") },
		missing: ended(v1alpha1.ReasonHolderGone, 0)},
	{name: "holder end", prepare: leasedByHolder,
		begin:   func(w *world) { w.endHolder("ci", corev1.ConditionTrue, "Succeeded") },
		missing: ended(v1alpha1.ReasonHolderDone, 0)},
	{name: "delete pool", prepare: func(w *world) { w.sizedPool(2, 1); w.lease(job, nil); w.bound(job); w.available(1) },
		begin: func(w *world) { w.succeeds(w.pools.Delete(w.t.Context(), poolName, metav1.DeleteOptions{})) },
		missing: func(ctx context.Context, w *world) string {
			if lacks := w.lacksTotal(ctx, 1); lacks != "" {
				return lacks
			}
			return w.lacksPhase(ctx, job, v1alpha1.LeaseBound)
		}},
	holdGranted, holdExpiry, heartbeatLost, expiryUnderRun,
	deprovisionRetry, externalFailure,
	selectorSpare, selectorDemand, selectorMove,
	nodePortProvisioning, nodePortRelease,
}

func (w *world) lacksSpare(ctx context.Context) string {
	pool, err := w.pools.Get(ctx, poolName, metav1.GetOptions{})
	if err != nil {
		return err.Error()
	}
	if pool.Status.AvailableInstances != 1 {
		return fmt.Sprintf("pool status is %+v", pool.Status)
	}
	runs, err := w.server.Tekton.TektonV1().PipelineRuns(w.namespace).List(ctx, metav1.ListOptions{})
	if err != nil {
		return err.Error()
	}
	if len(runs.Items) != 1 {
		return fmt.Sprintf("there are %d runs, want 1", len(runs.Items))
	}
	return ""
}

func (w *world) lacksBinding(ctx context.Context) string {
	lease, err := w.leases.Get(ctx, job, metav1.GetOptions{})
	if err != nil {
		return err.Error()
	}
	if lease.Status.Phase != v1alpha1.LeaseBound {
		return fmt.Sprintf("phase %q: %s: %s", lease.Status.Phase, lease.Status.BoundReason(), lease.Status.BoundMessage())
	}
	instance, err := w.instances.Get(ctx, lease.Status.InstanceRef.Name, metav1.GetOptions{})
	if err != nil {
		return err.Error()
	}
	if !instance.ClaimedBy(lease) || instance.UID != lease.Status.InstanceRef.UID {
		return "the instance is not claimed by the lease"
	}
	secret, err := w.server.Kube.CoreV1().Secrets(w.namespace).Get(ctx, job+"-access", metav1.GetOptions{})
	if err != nil {
		return err.Error()
	}
	if !broker.IsLeasedCopy(secret.Data[guestcluster.KubeconfigKey], w.guests.Kubeconfig(instance.Status.APIEndpoint), instance) {
		return "the Secret has another kubeconfig"
	}
	return ""
}
