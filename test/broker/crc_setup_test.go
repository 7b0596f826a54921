package broker_test

import (
	"net/http"
	"testing"
	"time"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/internal/broker"
)

// rebootedBySetup returns a crc spare whose setup ended while its API was down. It now answers without one operator.
func rebootedBySetup(t *testing.T, operator string) (*world, *v1alpha1.ClusterInstance) {
	w := runningCRC(t, byAttempt(map[string]broker.Act{"setup-0": {Delay: time.Minute}}))
	w.applyManifest(broker.HookPipeline(w.namespace, "install"))
	w.pool(func(s *v1alpha1.ClusterPoolSpec) {
		crcPool(1)(s)
		s.Template.Setup = &v1alpha1.SetupPipeline{Pipeline: "install"}
	})
	i := w.instanceCondition(poolName+"-0", v1alpha1.ConditionReady, v1alpha1.ReasonSetupRunning)
	w.guests.Respond(guestOperators, http.StatusOK, listOf(operator, "Available=False"))
	time.AfterFunc(2*time.Minute, w.guests.Break("", broker.Unreachable))
	time.Sleep(3 * time.Minute)
	lacks := unlessContains(readyText(w.slot(0)), "ClusterOperator "+operator+" is not Available")
	if lacks != "" {
		t.Fatal(lacks)
	}
	return w.world, i
}

func TestClusterMustRecoverFromItsSetup(t *testing.T) {
	t.Parallel()
	runInMemory(t, "it stays broken", func(t *testing.T) {
		w, _ := rebootedBySetup(t, "network")
		time.Sleep(8 * time.Minute)
		podWorld{w}.failure(v1alpha1.ReasonGuestAPIUnreachable, "ClusterOperator network is not Available")
	})
	runInMemory(t, "an operator starts late", func(t *testing.T) {
		w, _ := rebootedBySetup(t, "console")
		w.guests.Respond(guestOperators, http.StatusOK, listOf("console", "Available=True"))
		w.available(1)
		if w.slot(0).Status.HealthyAtReady["clusteroperators"] != 1 {
			t.Errorf("its record is %v", w.slot(0).Status.HealthyAtReady)
		}
	})
	runInMemory(t, "the API restarts at the end of the wait", func(t *testing.T) {
		w, spare := rebootedBySetup(t, "console")
		time.Sleep(8*time.Minute + 45*time.Second)
		time.AfterFunc(45*time.Second, w.guests.Break("", broker.Unreachable))
		time.Sleep(time.Minute)
		w.survive(1, spare)
		w.available(1)
	})
	runInMemory(t, "an operator is turned off", func(t *testing.T) {
		w, spare := rebootedBySetup(t, "console")
		// Each namespace would stay Terminating if the operator has an APIService, so no further probe may need one.
		w.guests.Respond("/api/v1/namespaces", http.StatusInternalServerError, "")
		time.Sleep(8*time.Minute + 45*time.Second)
		if w.slot(0).IsReady() {
			t.Error("the reboot has used up the time for the operator")
		}
		w.available(1)
		w.guests.Respond("/api/v1/namespaces", http.StatusOK, "{}")
		time.AfterFunc(90*time.Second, w.guests.Break("", broker.Unreachable))
		time.Sleep(20 * time.Minute)
		w.survive(1, spare)
		w.available(1)
	})
}
