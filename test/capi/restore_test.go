//go:build e2e

package capi

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"opdev.io/guestcluster/internal/base/clusterapi"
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
	w.kubectl("apply", "--filename=test/capi/testdata/healthcheck.yaml")
	// clusterctl saves a health check only after Cluster API has given it an owner.
	w.kubectl("wait", "machinehealthcheck/workers", "--for=jsonpath={.metadata.ownerReferences[0].kind}=Cluster", timeout)
	w.giveTheCredentialsAnOwner()
	before, page := state(), w.page()
	healthCheckIsPaused := func() bool {
		annotations := w.kubectl("get", "machinehealthcheck/workers", "--output=jsonpath={.metadata.annotations}")
		return strings.Contains(annotations, `"`+clusterapi.PausedAnnotation+`"`)
	}

	page.follow("Save")
	w.loseManagementCluster()
	if differences := page.follow("Prepare a restore"); differences != "" {
		w.Errorf("the comparison of a current backup printed:\n%s", differences)
	}
	page.follow("Copy the hosts", "Run a restore", "Wait for the machines")
	if !healthCheckIsPaused() {
		w.Error("the health check runs before the restore has finished")
	}
	page.follow("Finish a restore")
	if healthCheckIsPaused() {
		w.Error("the health check is still paused")
	}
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
	differences, err := page.try("Prepare a restore")
	if err == nil || strings.Contains(differences, machines[0].Name) {
		w.Errorf("after the worker's rollout, the comparison printed %q with the error %v", differences, err)
	}
	w.contains(differences, "< "+machines[1].Name, "> "+w.ready(2)[1].Name)
	w.deleteCluster()
}

// refuseToSave follows "Save" for a Cluster whose endpoint the controller has created, in a shell whose variable
// backup still names an earlier backup.
func (w world) refuseToSave() {
	page := w.page()
	earlier := filepath.Join(page.dir, "backup-earlier")
	noError(w, os.Mkdir(earlier, 0o700))
	// A pause raises the generation, even if it is undone.
	generation := func() string {
		return w.kubectl("get", "cluster/"+capi.Name, "--output=jsonpath={.metadata.generation}")
	}
	before := generation()

	output, err := page.try("Save")
	if err == nil {
		w.Fatalf("the save has passed:\n%s", output)
	}
	w.contains(err.Error(), "SSHCluster "+capi.Name+" cannot be moved or restored")
	if left, _ := filepath.Glob(filepath.Join(page.dir, "backup-*")); !slices.Equal(left, []string{earlier}) {
		w.Errorf("got the backups %q, want only the earlier one", left)
	}
	if after := generation(); after != before {
		w.Errorf("the Cluster's generation has changed from %s to %s", before, after)
	}
}

// giveTheCredentialsAnOwner makes the inventory's Secret look like one that a controller such as Sealed Secrets wrote.
func (w world) giveTheCredentialsAnOwner() {
	uid := w.kubectl("get", "serviceaccount/default", "--output=jsonpath={.metadata.uid}")
	owner := fmt.Sprintf(`{"apiVersion":"v1","kind":"ServiceAccount","name":"default","uid":%q}`, uid)
	w.kubectl("patch", "secret/"+w.c.Pool.Inventory.Spec.CredentialsRef.Name, "--type=merge",
		`--patch={"metadata":{"ownerReferences":[`+owner+`]}}`)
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

// page runs the commands of docs/operate/move-or-restore.md. The rig is both the old and the new management cluster.
type page struct {
	w   world
	dir string
}

func (w world) page() page { return page{w, w.TempDir()} }

// try runs the blocks of some sections in order, until one fails.
func (p page) try(headings ...string) (output string, _ error) {
	const prelude = `cd "$0" && cp "$KUBECONFIG" new.kubeconfig && backup=$(echo backup-*) || exit` + "\n"
	name := p.w.c.Pool.Namespace
	namespace := strings.NewReplacer("-n clusters", "-n "+name, "_clusters_", "_"+name+"_")
	for _, heading := range headings {
		for _, block := range manual.Blocks(p.w.T, "../../docs/operate/move-or-restore.md", heading, "sh") {
			out, err := p.w.c.Rig.Exec(p.w.Context(), "", "bash", "-c", prelude+namespace.Replace(block), p.dir)
			output += out
			if err != nil {
				return output, err
			}
		}
	}
	return output, nil
}

// follow is try for commands that must succeed.
func (p page) follow(headings ...string) string {
	p.w.Helper()
	output, err := p.try(headings...)
	noError(p.w, err)
	p.w.Log(output)
	return output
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
