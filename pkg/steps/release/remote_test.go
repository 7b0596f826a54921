package release

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/util/wait"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/lessee"
	"opdev.io/guestcluster/pkg/steps/fakeapi"
	"opdev.io/guestcluster/pkg/steps/internal/management/managementtest"
)

const (
	remoteLeasePath = "/apis/guestcluster.opdev.io/v1alpha1/namespaces/tenant/clusterleases/run-uid"
	runsPath        = "/apis/tekton.dev/v1/namespaces/ci/"
)

// finallyTasks are this release, another one, a skipped task, a matrix that collects logs, and one that starts late.
const finallyTasks = `{"spec": {"status": %q}, "status": {
  "pipelineSpec": {"finally": [{"name": "release"}, {"name": "other"}, {"name": "skipped"}, {"name": "logs"}, {"name": "late"}]},
  "skippedTasks": [{"name": "skipped", "reason": "When Expressions evaluated to false"}],
  "childReferences": [
    {"apiVersion": "tekton.dev/v1", "kind": "TaskRun", "name": "other", "pipelineTaskName": "other"},
    {"apiVersion": "tekton.dev/v1", "kind": "TaskRun", "name": "logs-0", "pipelineTaskName": "logs"},
    {"apiVersion": "tekton.dev/v1", "kind": "TaskRun", "name": "logs-1", "pipelineTaskName": "logs"}%s]}}`

const lateChild = `, {"apiVersion": "tekton.dev/v1beta1", "kind": "CustomRun", "name": "late", "pipelineTaskName": "late"}`

func withStatus(status string) json.RawMessage {
	return fmt.Appendf(nil, `{"status": {"conditions": [{"type": "Succeeded", "status": %q}]}}`, status)
}

func TestARemoteReleaseFollowsTheOtherFinallyTasks(t *testing.T) {
	for name, tt := range map[string]struct {
		testResult, runStatus string
		held                  bool
	}{
		"a test that passed": {testResult: "Succeeded"},
		"a test that failed": {testResult: `{"result": "FAILURE", "failures": 1}`, held: true},
		"a cancelled run":    {testResult: "Failed", runStatus: "CancelledRunFinally"},
		"an invalid result":  {testResult: "$(tasks.typo.status)"},
	} {
		t.Run(name, func(t *testing.T) {
			local, management := fakeapi.Start(t), fakeapi.Start(t)
			local.Put(managementtest.SecretPath, managementtest.SecretFor(t, management))
			holder := lessee.Holder{Namespace: "tenant", PipelineRun: "build", PipelineRunUID: "uid", Remote: true}
			lease := (&lessee.Order{Holder: holder, Pool: "pool", HoldOnFailure: "1h"}).Lease()
			lease.Status.Phase = v1alpha1.LeaseBound
			management.Put(remoteLeasePath, lease)

			setRun := func(more string) {
				local.Put(runsPath+"pipelineruns/build", json.RawMessage(fmt.Sprintf(finallyTasks, tt.runStatus, more)))
			}
			setRun("")
			local.Put(runsPath+"taskruns/other",
				json.RawMessage(`{"status": {"taskSpec": {"steps": [{"command": ["/ko-app/steps"], "args": ["release"]}]}}}`))
			local.Put(runsPath+"taskruns/logs-0", withStatus("True"))
			local.Put(runsPath+"taskruns/logs-1", withStatus("Unknown"))
			// Before each read of the PipelineRun but the first, one more thing happens.
			const customRun = "/apis/tekton.dev/v1beta1/namespaces/ci/customruns/late"
			events := []func(){
				func() {},
				func() { local.Put(runsPath+"taskruns/logs-1", withStatus("False")) },
				func() { local.Put(customRun, withStatus("Unknown")); setRun(lateChild) },
				func() { local.Put(customRun, withStatus("True")) },
			}
			var reads atomic.Int32
			local.Before(func(_ http.ResponseWriter, r *http.Request) bool {
				if strings.HasSuffix(r.URL.Path, "/pipelineruns/build") {
					events[min(int(reads.Add(1)), len(events))-1]()
				}
				return false
			})

			holder.Namespace, holder.Remote, holder.Finally, holder.PipelineTask = "ci", false, true, "release"
			r := &Releaser{Holder: holder, Progress: io.Discard, Pause: wait.Backoff{Duration: time.Millisecond},
				managementSecret: managementtest.Secret, testResult: tt.testResult}
			if err := r.connect(local.Config()); err != nil {
				t.Fatal(err)
			}
			if err := r.Run(t.Context()); err != nil {
				t.Fatal(err)
			}
			if got := int(reads.Load()); got != len(events) {
				t.Errorf("the release followed %d of %d events", got, len(events))
			}
			management.Get(remoteLeasePath, lease)
			if lease.Spec.Release == tt.held || lease.Spec.HolderFailed != tt.held {
				t.Errorf("the lease has release: %t and holderFailed: %t", lease.Spec.Release, lease.Spec.HolderFailed)
			}
		})
	}
}

// remoteRelease is a release in finally whose run has a bound lease that asks for a hold.
type remoteRelease struct {
	*Releaser
	local, management *fakeapi.Server
	log               bytes.Buffer
}

// runWithCollector has the ordinary task test, and the custom task collect in finally.
const runWithCollector = `{"spec": {"status": %q}, "status": {
  "pipelineSpec": {"finally": [{"name": "release"}, {"name": "collect"}]},
  "childReferences": [
    {"apiVersion": "tekton.dev/v1", "kind": "TaskRun", "name": "test", "pipelineTaskName": "test"},
    {"apiVersion": "tekton.dev/v1beta1", "kind": "CustomRun", "name": "collect", "pipelineTaskName": "collect"}]}}`

const collectorPath = "/apis/tekton.dev/v1beta1/namespaces/ci/customruns/collect"

func newRemoteRelease(t *testing.T, testResult, runStatus string) *remoteRelease {
	r := &remoteRelease{local: fakeapi.Start(t), management: fakeapi.Start(t)}
	r.local.Put(managementtest.SecretPath, managementtest.SecretFor(t, r.management))
	holder := lessee.Holder{Namespace: "tenant", PipelineRun: "build", PipelineRunUID: "uid", Remote: true}
	lease := (&lessee.Order{Holder: holder, Pool: "pool", HoldOnFailure: "1h"}).Lease()
	lease.Status.Phase = v1alpha1.LeaseBound
	r.management.Put(remoteLeasePath, lease)
	r.local.Put(runsPath+"pipelineruns/build", json.RawMessage(fmt.Sprintf(runWithCollector, runStatus)))
	r.local.Put(collectorPath, withStatus("True"))
	holder.Namespace, holder.Remote, holder.Finally, holder.PipelineTask, holder.RunName = "ci", false, true, "release", "release"
	r.Releaser = &Releaser{Holder: holder, Progress: &r.log, Pause: wait.Backoff{Duration: time.Millisecond},
		managementSecret: managementtest.Secret, testResult: testResult}
	err := r.connect(r.local.Config())
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// outcome is "released", "held" or "bound".
func (r *remoteRelease) outcome() string {
	var lease v1alpha1.ClusterLease
	r.management.Get(remoteLeasePath, &lease)
	switch {
	case lease.Spec.Release:
		return "released"
	case lease.Spec.HolderFailed:
		return "held"
	}
	return "bound"
}

func TestAStoppedRemoteReleaseEndsTheLeaseUnlessARetryWill(t *testing.T) {
	const cancelled, retried = `{"spec": {"retries": 2, "status": "TaskRunCancelled"}}`, `{"spec": {"retries": 2}}`
	for name, tt := range map[string]struct{ testResult, runStatus, taskRun, stoppedAt, want, text string }{
		"finally times out":         {"Succeeded", "", cancelled, collectorPath, "released", ""},
		"after a failed test":       {"Failed", "", cancelled, collectorPath, "held", ""},
		"it times out with finally": {"Succeeded", "", retried, collectorPath, "released", ""},
		"the run is cancelled":      {"Failed", "Cancelled", cancelled, collectorPath, "released", "the run was cancelled"},
		"before it has connected":   {"Succeeded", "", cancelled, managementtest.SecretPath, "released", ""},
		"its last pod is evicted":   {"Succeeded", "", `{"spec": {}}`, collectorPath, "released", ""},
		"an earlier pod is evicted": {"Succeeded", "", retried, collectorPath, "bound", ""},
	} {
		r := newRemoteRelease(t, tt.testResult, tt.runStatus)
		r.local.Put(collectorPath, withStatus("Unknown"))
		r.local.Put(runsPath+"taskruns/release", json.RawMessage(tt.taskRun))
		if name == "it times out with finally" {
			r.local.Merge(runsPath+"pipelineruns/build", fmt.Sprintf(
				`{"spec": {"timeouts": {"finally": "30s"}}, "status": {"finallyStartTime": %q}}`, time.Now().Format(time.RFC3339)))
		}
		ctx, signal := context.WithCancel(t.Context())
		r.local.Before(func(_ http.ResponseWriter, request *http.Request) bool {
			if request.URL.Path == tt.stoppedAt {
				signal()
			}
			return false
		})
		err := r.Run(ctx)
		signal()
		if err == nil || r.outcome() != tt.want || !strings.Contains(r.log.String(), tt.text) {
			t.Errorf("%s: the lease is %s after %v, want %s:\n%s", name, r.outcome(), err, tt.want, &r.log)
		}
	}
}

func TestARemoteReleaseDoesNotWaitForWhatItMayNotRead(t *testing.T) {
	for _, forbidden := range []string{"/customruns/", "/pipelineruns/"} {
		r := newRemoteRelease(t, "", "")
		r.local.Fault(func(request *http.Request) int {
			if strings.Contains(request.URL.Path, forbidden) {
				return http.StatusForbidden
			}
			return 0
		})
		err := r.Run(t.Context())
		if err != nil || r.outcome() != "released" || !strings.Contains(r.log.String(), "warning: not waiting") {
			t.Errorf("%s: the lease is %s after %v:\n%s", forbidden, r.outcome(), err, &r.log)
		}
	}
}

func TestAReleaseReadsTheResultsOfKonflux(t *testing.T) {
	const test = `{"status": {"conditions": [{"type": "Succeeded", "status": %q}], "results": [{"name": %q, "value": %s}]}}`
	for name, tt := range map[string]struct{ status, result, value, want string }{
		"a test that passed":          {"True", "TEST_OUTPUT", `"{\"result\": \"SUCCESS\"}"`, "released"},
		"a failure in the result":     {"True", "TEST_OUTPUT", `"{\"result\": \"FAILURE\"}"`, "held"},
		"a crash without that result": {"False", "other", `["a"]`, "held"},
		"a pass without that result":  {"True", "other", `"FAILURE"`, "released"},
	} {
		r := newRemoteRelease(t, "TEST_OUTPUT", "")
		r.local.Put(collectorPath, withStatus("False"))
		r.local.Put(runsPath+"taskruns/test", json.RawMessage(fmt.Sprintf(test, tt.status, tt.result, tt.value)))
		err := r.Run(t.Context())
		if err != nil || r.outcome() != tt.want {
			t.Errorf("%s: the lease is %s after %v, want %s", name, r.outcome(), err, tt.want)
		}
	}
}
