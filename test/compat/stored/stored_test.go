//go:build integration

package stored

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"

	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/runs"
	"opdev.io/guestcluster/test/internal/broker"
	"opdev.io/guestcluster/test/internal/server"
)

const (
	phase = "{.status.phase}"
	names = "{.items[*].metadata.name}"
)

var shared *server.Server

func TestMain(m *testing.M) { broker.Main(m, &shared) }

// continuation uses the objects of a recording after the upgrade.
type continuation func(pools, ci Namespace, guests *broker.Guests)

// continuations are keyed by the recording's name.
var continuations = map[string]continuation{
	"03b45f7/crc":        leaseSpareAndCloneBundle,
	"03b45f7/hcp":        finishHostedCluster,
	"03b45f7/hosted":     releaseHostedCluster,
	"8c29f05/custom":     useLeasesAndSpare,
	"8c29f05/host":       releaseHostCluster,
	"8c29f05/reset":      finishResetAndRetry,
	"8c29f05/machine":    deleteMachine,
	"52c28c0/pod":        releasePodCluster,
	"4b11656/labels":     selectOutdatedSpare,
	"4b11656/password":   withholdPassword,
	"af8a976/finally":    endRunsInFinally,
	"af8a976/remote":     releaseRemoteLease,
	"c0b44ec/group":      serveAdmittedGroup,
	"c0b44ec/kept":       endKeeping,
	"c0b44ec/machines":   avoidFailedHost,
	"84ddab1/logins":     keepMirrorLogin,
	"d6263bd/workspaces": leaseSpareAndBindWorkspace,
	"2519f95/resumed":    deleteMachine,
}

// repeatedScenarios are like continuations, for later recordings of the same scenarios. Their objects have the same names.
var repeatedScenarios = map[string]continuation{
	"3f5d5bf/crc":   keepNodeLeasesInBaseline,
	"3f5d5bf/reset": keepResetRequestTimes,
}

// TestStoredObjects restores what TestUpgrade recorded from releases, and starts the current controllers.
func TestStoredObjects(t *testing.T) { continueRecordings(t, continuations, broker.NewGuests(t)) }

// TestStoredObjectsOfRepeatedScenarios does the same on another API server.
func TestStoredObjectsOfRepeatedScenarios(t *testing.T) {
	own, err := server.Start(t.Context(), server.Options{Tekton: true, ControllerManager: true, Token: true, Prepare: broker.Install})
	if err != nil {
		t.Fatal(err)
	}
	first := shared
	shared = own
	t.Cleanup(func() {
		shared = first
		_ = own.Stop()
	})
	apply(t, "../../../pipelines/provision-crc.yaml") // The recorded template needs its params.
	for _, task := range []string{"create-datavolume", "boot-vm", "fix-up-guest", "gather"} {
		apply(t, "../../../tasks/"+task+".yaml")
	}
	// The guests are as healthy as the recorded spare was.
	guests := broker.NewGuests(t)
	guests.HaveNode.Store(true)
	guests.Respond("/apis/apiregistration.k8s.io/v1/apiservices", http.StatusOK, available(26))
	guests.Respond("/apis/config.openshift.io/v1/clusteroperators", http.StatusOK, available(14))
	continueRecordings(t, repeatedScenarios, guests)
}

// available returns a list of objects that have the condition Available.
func available(count int) string {
	const item = `{"status": {"conditions": [{"type": "Available", "status": "True"}]}}`
	return `{"items": [` + strings.Join(slices.Repeat([]string{item}, count), ",") + `]}`
}

func continueRecordings(t *testing.T, continuations map[string]continuation, guests *broker.Guests) {
	apply(t, "testdata/owner-crds.yaml", "../../../tasks/publish-kubeconfig.yaml",
		"../../../examples/custom-topology/boot-kubernetes.yaml", "../../../examples/custom-topology/single-pod-kubernetes.yaml",
		"../../rig/standins/crds/datavolumes.yaml", "../../rig/standins/crds/virtualmachines.yaml", "../../rig/standins/crds/virtualmachineinstances.yaml")
	tests := map[string]func(*testing.T){}
	for name, use := range continuations {
		namespaces := restore(t, filepath.Join("testdata", name+".jsonl"), guests)
		endCompletedPods(namespaces[0])
		before := Snapshots(namespaces)
		if ci := namespaces[1]; before[ci.Name]["ClusterLease/heartbeat"] != "" {
			renew(ci, "heartbeat")
		}
		tests[name] = func(t *testing.T) {
			t.Parallel()
			for i, n := range namespaces {
				namespaces[i].T = t
				namespaces[i].RequireKept(before[n.Name])
			}
			use(namespaces[0], namespaces[1], guests)
		}
	}
	broker.StartSet(t, shared.Config, broker.SetOptions{Guests: guests})
	for name, test := range tests {
		t.Run(name, test)
	}
}

// apply turns ko references into image names, without which a pool would refuse to replace a spare.
func apply(t *testing.T, files ...string) {
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for document := range strings.SplitSeq(strings.ReplaceAll(string(text), "ko://", ""), "\n---\n") {
			object, err := server.Parse(document)
			if err == nil {
				err = shared.Apply(t.Context(), object)
			}
			if err != nil {
				t.Fatal(err)
			}
		}
	}
}

// endCompletedPods acts as the kubelet, which sets a pod's phase some seconds after its last container has exited.
func endCompletedPods(n Namespace) {
	for _, pod := range n.list(findKind("Pod")) {
		if n.field(&pod, readyReason) == "PodCompleted" {
			n.Patch("Pod/"+pod.GetName(), "status: {phase: Succeeded}", "status")
		}
	}
}

func useLeasesAndSpare(pools, ci Namespace, _ *broker.Guests) {
	for lease, field := range map[string][2]string{"held": {"holdOnFailure", "heldUntil"}, "heartbeat": {"ttl", "expiresAt"}} {
		end := "{.status." + field[1] + "}"
		before := ci.Get("ClusterLease/"+lease, end)
		ci.Patch("ClusterLease/"+lease, "spec: {"+field[0]+": 2h}")
		ci.AwaitChange("ClusterLease/"+lease, end, before)
		ci.Await("ClusterLease/"+lease, phase, string(v1alpha1.LeaseBound))
	}

	pools.Await("ClusterPool/demo-pool", `{.status.conditions[?(@.type=="ProvisioningAllowed")].status}`, "True")
	pools.Patch("ClusterPool/demo-pool", "spec: {paused: true}")
	leaseSpare(pools, ci, "demo-pool")

	for _, name := range []string{"held", "heartbeat", "after"} {
		release(ci, name)
	}
	pools.Await("ClusterInstance", names, "")
}

func releaseHostCluster(pools, ci Namespace, _ *broker.Guests) {
	release(ci, "job")
	finishReset(pools, "Host/"+pools.Get("Host", names))
	pools.Await("ClusterInstance", names, "")
}

func finishResetAndRetry(pools, _ Namespace, _ *broker.Guests) {
	hostIn := func(phase v1alpha1.HostPhase) string {
		return "Host/" + pools.AwaitChange("Host", `{.items[?(@.status.phase=="`+string(phase)+`")].metadata.name}`, "")
	}
	finishReset(pools, hostIn(v1alpha1.HostResetting))

	host := hostIn(v1alpha1.HostQuarantined)
	failed := pools.RunOf(host)
	pools.Patch(host, "metadata: {annotations: {"+guestcluster.RetryResetAnnotation+": '"+pools.Get(host, "{.spec.machineID}")+"'}}")
	pools.Await("PipelineRun", `{.items[?(@.metadata.name=="`+failed+`")].kind}`, "")
	finishReset(pools, host)
}

func keepResetRequestTimes(pools, ci Namespace, guests *broker.Guests) {
	times := pools.Get("Host", "{.items[*].status.resetRequestTime}")
	if len(strings.Fields(times)) != 2 {
		pools.T.Errorf("the times of the resets' requests are %q, want one for each Host", times)
	}
	finishResetAndRetry(pools, ci, guests)
}

func deleteMachine(pools, _ Namespace, _ *broker.Guests) {
	pools.RollOut(func() { finishReset(pools, "Host/"+pools.Get("Host", names)) })
}

func avoidFailedHost(pools, _ Namespace, _ *broker.Guests) {
	used := "Host/" + pools.Get("SSHMachine/workload", "{.status.hostRef.name}")
	failed := "Host/" + pools.Get("Host", `{.items[?(@.status.phase=="Available")].metadata.name}`)
	version := pools.Get("Machine/workload", "{.spec.version}")
	pools.RollOut(func() { finishReset(pools, used) })
	pools.RequireFailedHostAvoided(failed, version)
}

func serveAdmittedGroup(pools, ci Namespace, guests *broker.Guests) {
	broker.StartProvisioner(pools.T, shared, guests, pools.Name, nil)
	ci.ServeAdmittedGroup()
}

func endKeeping(pools, _ Namespace, _ *broker.Guests) {
	const deletion = "{.items[*].metadata.deletionTimestamp}"
	if pools.Get("Pod", deletion) != "" {
		pools.T.Fatal("the node pod of the kept guest is terminating")
	}
	pools.EndKeeping("pod-pool")
	pools.AwaitChange("Pod", deletion, "") // No kubelet confirms the deletion here.
}

// releasePodCluster frees the budget, for which the lease with a selector and its instance wait.
func releasePodCluster(pools, ci Namespace, _ *broker.Guests) {
	const waiting = "ClusterInstance/pod-pool-1"
	pools.Await(waiting, readyReason, string(v1alpha1.ReasonWaitingForBudget))
	release(ci, "job")
	for pod := range strings.FieldsSeq(pools.Get("Pod", names)) { // No kubelet confirms their deletion here.
		err := shared.Kube.CoreV1().Pods(pools.Name).Delete(pools.T.Context(), pod, *metav1.NewDeleteOptions(0))
		if !apierrors.IsNotFound(err) {
			pools.must(err)
		}
	}
	pools.AwaitChange(waiting, readyReason, string(v1alpha1.ReasonWaitingForBudget))
}

func selectOutdatedSpare(pools, ci Namespace, _ *broker.Guests) { ci.SelectOutdatedSpare(pools) }

// withholdPassword makes the next check of a Host due. The password log must keep that run from
// starting, because the host has rejected the password, until an administrator asks for a recheck.
func withholdPassword(pools, _ Namespace, _ *broker.Guests) {
	host, inventory := "Host/"+pools.Get("Host", names), "HostInventory/"+pools.Get("HostInventory", names)
	pools.Patch(host, "status: {lastCheck: {time: '2020-01-01T00:00:00Z'}}", "status")
	pools.reconcile(host)
	pools.Patch(inventory, "spec: {kubernetesVersion: v1.35.0}")
	pools.Await(inventory, "{.status.conditions[0].observedGeneration}", pools.Get(inventory, "{.metadata.generation}"))
	started := pools.Get("PipelineRun", names)
	if started != "" {
		pools.T.Fatalf("the controller has started %s for a host that rejected the password", started)
	}
	pools.Patch(host, "metadata: {annotations: {"+guestcluster.RecheckAnnotation+": now}}")
	pools.RunOf(inventory)
}

// leaseSpare creates the lease after. Nothing provisions here, so only an old spare can serve it.
func leaseSpare(pools, ci Namespace, pool string) {
	lease := &v1alpha1.ClusterLease{ObjectMeta: metav1.ObjectMeta{Name: "after"}}
	lease.Spec.PoolRef.Namespace, lease.Spec.PoolRef.Name = pools.Name, pool
	_, err := shared.Guest.GuestclusterV1alpha1().ClusterLeases(ci.Name).Create(ci.T.Context(), lease, metav1.CreateOptions{})
	ci.must(err)
	ci.Await("ClusterLease/after", phase, string(v1alpha1.LeaseBound))
}

func release(ci Namespace, lease string) {
	ci.Patch("ClusterLease/"+lease, "spec: {release: true}")
	ci.Await("ClusterLease/"+lease, phase, string(v1alpha1.LeaseReleased))
}

// finishReset acts as Tekton and the step for a Host's reset run. It requires that the run
// has the claim of the stored baseline, and that its report frees the Host.
func finishReset(pools Namespace, host string) {
	ctx, client := pools.T.Context(), shared.Tekton.TektonV1().PipelineRuns(pools.Name)
	run, err := client.Get(ctx, pools.RunOf(host), metav1.GetOptions{})
	pools.must(err)
	var job hostjob.Reset
	pools.must(json.Unmarshal(runs.HostJob(run), &job))
	state := "ConfigMap/" + job.Host.State
	if claim := job.Host.Claim; claim == nil || !strings.Contains(pools.Get(state, "{.data.baseline}"), string(claim.ConsumerUID)) {
		pools.T.Fatalf("%s has no baseline for the claim %+v of run %s", state, claim, run.Name)
	}

	var report hostjob.Report
	pools.must(json.Unmarshal([]byte(pools.Get(state, "{.data.report}")), &report))
	report.ID, report.Problem = job.ID, nil
	text, err := json.Marshal(report)
	pools.must(err)
	pools.Patch(state, fmt.Sprintf("data: {report: %q}", text))
	broker.SetRun(run, corev1.ConditionTrue, pipelinev1.PipelineRunReasonSuccessful.String(), "done")
	_, err = client.UpdateStatus(ctx, run, metav1.UpdateOptions{})
	pools.must(err)
	pools.Await(host, phase+" {.status.lastCheck.id} {.spec.claim}", string(v1alpha1.HostAvailable)+" "+run.Name+" ")
}

// renew sends the heartbeats of a lease until the test ends, as its plugin would.
func renew(ci Namespace, lease string) {
	var done sync.WaitGroup
	ci.T.Cleanup(done.Wait)
	done.Go(func() {
		wait.UntilWithContext(ci.T.Context(), func(ctx context.Context) {
			patch := fmt.Appendf(nil, `{"spec":{"renewTime":%q}}`, time.Now().Format(time.RFC3339))
			// A lost heartbeat ends the lease, which the test reports.
			_, _ = shared.Guest.GuestclusterV1alpha1().ClusterLeases(ci.Name).Patch(ctx, lease, types.MergePatchType, patch, metav1.PatchOptions{})
		}, time.Second)
	})
}
