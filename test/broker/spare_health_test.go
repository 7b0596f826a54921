package broker_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

const (
	guestNodes     = "/api/v1/nodes"
	guestPods      = "/api/v1/namespaces/kube-system/pods"
	guestOperators = "/apis/config.openshift.io/v1/clusteroperators"
	guestServices  = "/apis/apiregistration.k8s.io/v1/apiservices"
)

// listOf is a list of one object that has one condition, given as TYPE=STATUS.
func listOf(name, condition string) string {
	kind, status, _ := strings.Cut(condition, "=")
	return fmt.Sprintf(`{"items": [{"metadata": {"name": %q}, "status": {"conditions": [{"type": %q, "status": %q}]}}]}`,
		name, kind, status)
}

// healthySpare returns the only instance of a pool.
func healthySpare(t *testing.T) (*world, *v1alpha1.ClusterInstance) {
	w := running(t, nil)
	w.guests.Respond(guestNodes, http.StatusOK, listOf("worker", "Ready=True"))
	w.guests.Respond(guestPods, http.StatusOK, listOf("kube-scheduler", "Ready=True"))
	w.guests.Respond(guestOperators, http.StatusOK, listOf("dns", "Available=True"))
	w.guests.Respond(guestServices, http.StatusOK, listOf("v1.apps", "Available=True"))
	w.pool(one)
	w.available(1)
	return w, w.slot(0)
}

func TestBrokenSpareIsWithheldAndReplaced(t *testing.T) {
	t.Parallel()
	for cause, fault := range map[string]struct {
		path string
		body string
	}{
		"Node worker is not Ready":             {guestNodes, listOf("worker", "Ready=Unknown")},
		"pod kube-scheduler is not Ready":      {guestPods, listOf("kube-scheduler", "Ready=False")},
		"ClusterOperator dns is not Available": {guestOperators, listOf("dns", "Available=False")},
		"APIService v1.apps is not Available":  {guestServices, listOf("v1.apps", "Available=False")},
	} {
		runInMemory(t, cause, func(t *testing.T) {
			w, spare := healthySpare(t)
			w.guests.Respond(fault.path, http.StatusOK, fault.body)
			time.Sleep(time.Minute + time.Second)
			lacks := conditionLacks(w.slot(0).Status.Conditions, v1alpha1.ConditionReady, v1alpha1.ReasonGuestDegraded, []string{cause})
			if lacks != "" {
				t.Fatal(lacks)
			}
			w.lease(job, nil)
			time.Sleep(9 * time.Minute)
			w.phase(job, v1alpha1.LeasePending)
			time.Sleep(2 * time.Minute)
			w.destroyed(spare)
			w.bound(job) // its successor never had that part, so it is not judged by it
		})
	}
}

// An API server answers /version while its etcd is down.
func TestSpareIsWithheldAfterTwoFailedLists(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w, _ := healthySpare(t)
		w.guests.Respond(guestNodes, http.StatusInternalServerError, "")
		time.Sleep(time.Minute + time.Second)
		if !w.slot(0).IsReady() {
			t.Error("one failed list has withheld the spare")
		}
		time.Sleep(time.Minute)
		lacks := unlessContains(readyText(w.slot(0)), "cannot list objects: GET /api/v1/nodes: status 500")
		if lacks != "" {
			t.Error(lacks)
		}
	})
}

func TestWithheldSpareThatRecoversIsLeased(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w, spare := healthySpare(t)
		w.guests.Respond(guestNodes, http.StatusOK, listOf("worker", "Ready=False"))
		time.Sleep(5 * time.Minute)
		w.available(0)
		w.guests.Respond(guestNodes, http.StatusOK, listOf("worker", "Ready=True"))
		time.Sleep(time.Minute)
		w.lease(job, nil)
		_, leased := w.bound(job)
		if leased.UID != spare.UID {
			t.Error("the spare was replaced")
		}
	})
}

func TestClusterIsJudgedOnlyOnEvidence(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(*world){
		"its lessee breaks it": func(w *world) {
			w.lease(job, nil)
			w.bound(job)
			w.guests.Respond(guestNodes, http.StatusOK, listOf("worker", "Ready=False"))
		},
		"it scales to zero": func(w *world) {
			w.guests.Respond(guestNodes, http.StatusOK, `{"items": []}`)
			w.guests.Respond(guestServices, http.StatusOK, listOf("v1beta1.metrics.k8s.io", "Available=False"))
		},
		"the list is forbidden": func(w *world) { w.guests.Respond(guestNodes, http.StatusForbidden, "") },
		"the list is too large": func(w *world) { w.guests.Respond(guestNodes, http.StatusOK, strings.Repeat(" ", 2<<20)) },
	} {
		runInMemory(t, name, func(t *testing.T) {
			w, spare := healthySpare(t)
			change(w)
			time.Sleep(12 * time.Minute)
			now := w.slot(0)
			if now.UID != spare.UID || !now.IsReady() {
				t.Errorf("the instance was replaced, or is %s", readyText(now))
			}
		})
	}
}
