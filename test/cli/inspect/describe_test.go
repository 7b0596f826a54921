//go:build integration

package inspect

import (
	"fmt"
	"testing"

	"opdev.io/guestcluster/internal/cli/describe"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

const (
	failedSteps = `{name: first, terminated: {exitCode: 0}}, {name: optional, terminated: {exitCode: 2}, terminationReason: Continued},
 {name: second, container: step-second, terminated: {exitCode: 7}}, {name: third, terminated: {exitCode: 1}, terminationReason: Skipped}`
	runningSteps = "{name: fetch, container: step-fetch, running: {}}, {name: third, running: {}}"
	waitingSteps = "{name: pull, waiting: {reason: ImagePullBackOff, message: no such image}}"
)

// pipelineRun creates a run with one task, and returns its RunStatus.
func (f *fixture) pipelineRun(namespace, name, metadata, steps string) string {
	f.Helper()
	state := condition("Succeeded", "Unknown", "Running", "")
	if steps == failedSteps {
		state = condition("Succeeded", "False", "Failed", "a step failed")
	}
	head := fmt.Sprintf("apiVersion: tekton.dev/v1, metadata: {namespace: %s, name: %s, ", namespace, name)
	uid := f.apply("kind: PipelineRun, "+head+metadata+"}", state)
	f.apply("kind: TaskRun, "+head+fmt.Sprintf(`labels: {tekton.dev/pipelineRun: %[1]s, tekton.dev/pipelineTask: work},
 ownerReferences: [{apiVersion: tekton.dev/v1, kind: PipelineRun, name: %[1]s, uid: %s, controller: true}]}`, name, uid),
		state+", podName: "+name+"-pod, steps: ["+steps+"]")
	return fmt.Sprintf("{name: %s, uid: %s, attempt: 0}", name, uid)
}

func TestDescribeReachesTheFailedStep(t *testing.T) {
	f, pool := initialized(t)
	f.instance(pool, custom, "phase: Failed, run: "+f.pipelineRun("$NS", "provision", "", failedSteps))
	f.lease("l", "", "phase: Pending, "+condition("Bound", "Unknown", "ProvisioningFailing", "provisioning\x1b[2J is failing"))
	t.Log("\n" + f.run(0, "describe l -n $CI --tail=3",
		"(?s)^ClusterLease $CI/l: Pending.*provisioning is failing.*ClusterPool $NS/p.*ClusterInstance p-0: Failed.*PipelineRun provision: Failed.*Task work: Failed",
		"Step second: Error, exit code 7\n +> 3 lines of step-second\n", "not first|optional|third|hunter2", `not [^\n -~]`))
	f.run(0, "describe p-0 -n $NS --tail=0", "Step second", "not lines of")
	f.run(0, "describe l -n $CI"+f.user("guestcluster-lessee", "$CI"), "provisioning is failing", "Not read: get clusterpools $NS/p: forbidden")
	f.apply(`apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRole, metadata: {name: no-logs},
 rules: [{apiGroups: [tekton.dev, guestcluster.opdev.io], resources: ["*"], verbs: [get, list]}]`, "")
	f.run(0, "describe p -n $NS"+f.user("no-logs", "$NS"), "exit code 7", "Not read: get pods/log $NS/provision-pod: forbidden")
}

func TestDescribeSetupAndDeprovision(t *testing.T) {
	f, pool := initialized(t)
	uid := f.instance(pool, custom, fmt.Sprintf("phase: Terminating, run: {name: pruned, attempt: 0}, setupRun: %s, deprovision: {run: %s}",
		f.pipelineRun("$NS", "setup", "", failedSteps), f.pipelineRun("$NS", "undo", "", waitingSteps)))
	f.lease("current", "", "phase: Releasing, instanceRef: {namespace: $NS, name: p-0, uid: "+uid+"}")
	f.lease("earlier", "", "phase: Released, instanceRef: {namespace: $NS, name: p-0, uid: another}")
	f.run(0, "describe $CI/current", "(?s)pruned: NotFound.*Purpose: setup.*exit code 7.*Purpose: deprovision.*Step pull: ImagePullBackOff.*no such image")
	f.run(0, "describe $CI/earlier", "p-0: Deleted", "not PipelineRun")
}

func TestDescribeBundlesAndHosts(t *testing.T) {
	f, _ := initialized(t)
	f.pool("crc", `type: crc, template: {crcVersion: "4.22.1"}`, "")
	f.apply(ours+"kind: CRCBundle, metadata: {name: "+v1alpha1.BundleName("4.22.1", "amd64")+`}, spec: {version: "4.22.1", arch: amd64}`,
		"phase: Preparing, progress: 2 of 5 GB, run: "+f.pipelineRun("guestcluster-bundles", "prepare", "", runningSteps))
	f.run(0, "describe $NS/crc", "2 of 5 GB", "Step fetch: Running\n +> 10 lines of step-fetch", "not third")

	f.pool("metal", "type: host, template: {host: {inventoryRef: {name: lab}}}", "")
	f.inventory()
	f.pipelineRun("$NS", "reset", "labels: {guestcluster.opdev.io/inventory: lab}, ownerReferences: [{"+ours+"kind: Host, name: h, controller: true, uid: "+f.quarantinedHost()+"}]", failedSteps)
	f.run(0, "describe $NS/metal", "(?s)HostInventory lab.*Host h: Quarantined.*a file is left.*Purpose: reset.*exit code 7", "not Purpose: check")
}

func TestHostOfAnSSHMachine(t *testing.T) {
	f, _ := initialized(t)
	f.pool("metal", "type: host, template: {host: {inventoryRef: {name: lab}}}", "")
	f.inventory()
	for name, kind := range map[string]string{"a": "SSHMachine", "b": "ClusterInstance"} {
		f.apply(ours+"kind: Host, metadata: {namespace: $NS, name: "+name+", labels: {guestcluster.opdev.io/inventory: lab, guestcluster.opdev.io/consumer-uid: u}}, "+
			"spec: {inventoryRef: {name: lab}, address: 192.0.2.1, consumerRef: {kind: "+kind+", name: worker, uid: u, role: Worker}}", "phase: InUse")
	}
	f.run(0, "describe $NS/metal", "(?s)Host a: InUse.*Consumer: SSHMachine/worker", "not Host b")
	f.run(0, "status -n $NS", "InUse +SSHMachine/worker", "InUse +worker")
}

func TestDescribeNames(t *testing.T) {
	f, pool := initialized(t)
	f.instance(pool, custom, "")
	f.pool("p-0", custom, "")
	f.run(1, "describe p-0 -n $NS", "write pool/p-0 or instance/p-0")
	f.run(1, "describe none -n $NS", `no lease, pool or instance "none" in namespace $NS`, "status -n $NS")
	f.run(1, "describe pool/none -n $NS", `no pool "none"`)
	lessee := f.user("guestcluster-lessee", "$CI")
	f.run(1, "describe $NS/p"+lessee, "no permission to get any lease, pool or instance in namespace $NS", "role view", "not status")
	f.run(1, "describe $CI/none"+lessee, `no lease "none"`, "no permission to get any pool or instance")
	for _, target := range []string{"instance/p-0", "cinst p-0", "instances/$NS/p-0", "clusterinstance.guestcluster.opdev.io/p-0"} {
		if got := decode[describe.Node](f, "describe -n $NS "+target); got.Kind != "ClusterInstance" {
			t.Errorf("%s is %+v", target, got)
		}
	}
	f.run(0, "__complete describe -n $NS instance/", "^instance/p-0\n:")
}
