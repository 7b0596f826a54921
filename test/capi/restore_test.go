//go:build e2e

package capi

import (
	"os"
	"slices"
	"strings"
	"time"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/internal/capi"
	"opdev.io/guestcluster/test/internal/manual"
	"opdev.io/guestcluster/test/rigtest"
)

// hostState prints what a reset, a bootstrap or a reboot would change.
const hostState = "cd /var/lib/guestcluster && cat claim && md5sum baseline journal/*.entry && pidof kubelet"

// restore needs a cluster of its own, which also tests the flavor endpoint.
func (w world) restore() {
	machines := w.createWithOwnEndpoint()
	controlPlane, worker := w.testHost(machines[0]), w.testHost(machines[1])
	pod, err := os.ReadFile("testdata/local-volume.yaml")
	noError(w, err)
	w.on(worker, "mkdir /srv/volume")
	w.onWorkload(string(pod), "apply", "--filename=-")
	w.onWorkload("", "wait", "pod/writer", "--for=condition=Ready", timeout)
	state := func() string {
		const containers = "--output=jsonpath={.metadata.uid} {.status.containerStatuses[*].containerID}"
		return w.on(controlPlane, hostState) + w.on(worker, hostState+" && cat /srv/volume/starts") +
			w.onWorkload("", "get", "pod/writer", containers)
	}
	before, guide := state(), w.guide()

	guide("--to-directory")
	w.loseManagementCluster()
	w.contains(guide("get nodes"), machines[0].Spec.ProviderID+" Machine "+machines[0].Name,
		machines[0].Spec.ProviderID+" Node "+controlPlane.Name()+" (control plane)")
	guide(`create -f "$backup/hosts.json"`)
	guide("--from-directory")
	guide("--for=condition=Ready")
	for n, m := range w.ready(2) {
		if m.Name != machines[n].Name || m.UID == machines[n].UID {
			w.Errorf("got Machine %s with the UID %s, want a new copy of %s", m.Name, m.UID, machines[n].Name)
		}
	}
	time.Sleep(quietPeriod)
	if after := state(); after != before {
		w.Errorf("the restore changed the hosts or the pod from\n%s\nto\n%s", before, after)
	}
	runs := w.kubectl("get", "pipelineruns", "--output=name")
	if strings.Contains(runs, "-bootstrap-") || strings.Contains(runs, "-reset-") {
		w.Errorf("a run has worked on a host:\n%s", runs)
	}

	w.onWorkload("", "delete", "pod/writer")
	w.on(worker, "rm -r /srv/volume")
	w.replaceWorker()
	w.deleteCluster()
}

// createWithOwnEndpoint returns the control plane and the worker. The endpoint is the name of the control plane's host.
func (w world) createWithOwnEndpoint() []capi.Machine {
	endpoint := w.c.Pool.Machines[0].DNSName()
	w.c.Flavor = "endpoint"
	noError(w, w.c.Create(w.Context(), "CONTROL_PLANE_ENDPOINT_HOST="+endpoint))
	noError(w, w.c.Connect(w.Context()))
	w.contains(string(w.c.Kubeconfig), "https://"+endpoint+":6443")
	return w.ready(2)
}

func (w world) onWorkload(stdin string, args ...string) string {
	w.Helper()
	out, err := w.c.Pool.Kubectl(w.Context(), w.c.Kubeconfig, stdin, args...)
	noError(w, err)
	return out
}

// guide returns a function that runs the guide's block of commands that contains a text.
// The rig is both the old management cluster and the new one.
func (w world) guide() func(text string) string {
	blocks, dir := manual.Blocks(w.T, "../../docs/pools/cluster-api.md", "Move or restore a cluster", "sh"), w.TempDir()
	namespace := strings.NewReplacer("-n clusters", "-n "+w.c.Pool.Namespace, "_clusters_", "_"+w.c.Pool.Namespace+"_")
	const prelude = `cd "$0" && cp "$KUBECONFIG" new.kubeconfig && backup=$(echo backup-*) || exit` + "\n"
	return func(text string) string {
		w.Helper()
		at := slices.IndexFunc(blocks, func(block string) bool { return strings.Contains(block, text) })
		if at < 0 {
			w.Fatalf("the guide has no command with %q", text)
		}
		out := w.exec("bash", "-c", prelude+namespace.Replace(blocks[at]), dir)
		w.Log(out)
		return out
	}
}

// loseManagementCluster removes the Cluster's objects, the inventory and its credentials without a reset.
// It moves the former to an API server that has no controllers.
func (w world) loseManagementCluster() {
	w.kubectl("annotate", "sshmachines", "--all", "clusterctl.cluster.x-k8s.io/block-move-")
	w.output(w.move(w.moveTarget()), "")
	w.contains(rigtest.HostReady(w.waitHost(v1alpha1.HostQuarantined)).Reason, string(v1alpha1.ReasonConsumerLost))
	w.kubectl("delete", "hostinventories", "--all", timeout)
	w.kubectl("delete", "secret/"+w.c.Pool.Inventory.Spec.CredentialsRef.Name)
	if left := w.kubectl("get", "clusters,machines,sshmachines,chost", "--output=name"); left != "" {
		w.Fatalf("these objects are left:\n%s", left)
	}
}
