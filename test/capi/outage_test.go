//go:build e2e

package capi

import (
	"os"
	"regexp"
	"strings"
	"time"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/internal/capi"
)

// shortTimeout is the shortest startup timeout that Cluster API accepts.
const shortTimeout = 30 * time.Second

// applyShippedCheck applies the health check of the flavor kube-vip, with shortTimeout in place of each timeout.
func (w world) applyShippedCheck() {
	shipped, err := os.ReadFile("../../config/clusterctl/health-check.yaml")
	noError(w, err)
	check := strings.ReplaceAll(string(shipped), "${CLUSTER_NAME}", capi.Name)
	check = regexp.MustCompile(`(imeoutSeconds): \d+`).ReplaceAllString(check, "$1: 30")
	noError(w, w.c.Rig.ApplyText(w.Context(), w.c.Pool.Namespace, check))
	w.kubectl("wait", "machinehealthcheck/"+capi.Name, "--for=jsonpath={.status.currentHealthy}=3", timeout)
}

// outlastOutage turns both workers off for longer than every timeout, and then on one after another.
// The return of the first brings the number of missing Machines within the check's limit.
func (w world) outlastOutage() {
	const volume = "/opt/local-path-provisioner/volume"
	w.kubectl("scale", workers, "--replicas=2")
	before := w.ready(3)
	w.applyShippedCheck()

	for _, m := range before[1:] {
		w.on(w.testHost(m), "mkdir -p "+volume+" && echo data >"+volume+"/file && sync "+volume+"/file")
		noError(w, w.testHost(m).Cut(w.Context()))
	}
	for _, m := range before[1:] {
		w.kubectl("wait", "machine/"+m.Name, "--for=condition=NodeReady=Unknown", timeout)
	}
	time.Sleep(shortTimeout + quietPeriod)

	for _, m := range before[1:] {
		noError(w, w.testHost(m).Up(w.Context()))
		w.kubectl("wait", "machine/"+m.Name, "--for=condition=NodeReady", timeout)
		time.Sleep(quietPeriod)
		w.requireUndeleted(before)
	}
	for _, m := range before[1:] {
		w.contains(w.on(w.testHost(m), "cat "+volume+"/file"), "data")
	}

	w.kubectl("delete", "machinehealthcheck/"+capi.Name)
	w.kubectl("scale", workers, "--replicas=1")
	w.ready(2)
	w.waitHost(v1alpha1.HostAvailable)
}

func (w world) requireUndeleted(machines []capi.Machine) {
	w.Helper()
	for _, m := range machines {
		got := w.kubectl("get", "machine/"+m.Name, "--ignore-not-found",
			"--output=jsonpath={.metadata.uid}{.metadata.deletionTimestamp}")
		if got != string(m.UID) {
			w.Fatalf("Machine %s was deleted", m.Name)
		}
	}
}
