//go:build e2e

package remote

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/internal/manual"
	"opdev.io/guestcluster/test/internal/remote"
	"opdev.io/guestcluster/test/rigtest"
)

// tenant is the site in one test. The pool has one cluster, so the tests run in turn.
type tenant struct {
	*testing.T
	*remote.Site
}

func startSite(t testing.TB) *remote.Site {
	rig, err := rigtest.Connect()
	noError(t, err)
	site := &remote.Site{Rig: rig}
	t.Cleanup(func() { noError(t, site.Stop(context.Background())) })
	noError(t, site.Start(t.Context()))
	noError(t, site.PrepareTenant(t.Context()))
	return site
}

func TestRemote(t *testing.T) {
	site := startSite(t)
	t.Run("the example", func(t *testing.T) {
		logs, err := site.RunExample(t.Context())
		t.Log(logs)
		noError(t, err)
	})
	t.Run("an evicted acquire and a cancelled wait", func(t *testing.T) { tenant{t, site}.evictAndCancel() })
	t.Run("a run that is cancelled with its cluster", func(t *testing.T) { tenant{t, site}.cancelBound() })
	for _, mishap := range manual.Mishaps() {
		if mishap.Status != pipelinev1.PipelineRunSpecStatusCancelled { // cancelBound has that case.
			t.Run("the example after "+mishap.Name, func(t *testing.T) { tenant{t, site}.survives(mishap, nil) })
		}
	}
	t.Run("a collector outlasts the time for finally", func(t *testing.T) { tenant{t, site}.slowCollector() })
	t.Run("a test that fails only in its result", func(t *testing.T) { tenant{t, site}.holdByResult() })

	leases, err := site.Rig.Guest.GuestclusterV1alpha1().ClusterLeases(remote.Leases).List(t.Context(), metav1.ListOptions{})
	noError(t, err)
	for _, lease := range leases.Items {
		if lease.Wanted() {
			t.Errorf("lease %s is %s", lease.Name, lease.Status.Phase)
		}
	}
}

func noError(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func (t tenant) eventually(what string, done func(context.Context) (bool, error)) {
	t.Helper()
	noError(t.T, rigtest.Wait(t.Context(), what, 3*time.Minute, func(ctx context.Context) (bool, string, error) {
		ok, err := done(ctx)
		return ok, "not yet", err
	}))
}

func (t tenant) startExample(ttl string) *pipelinev1.PipelineRun {
	run, err := t.Example()
	noError(t.T, err)
	run.Spec.Params = append(run.Spec.Params, pipelinev1.Param{Name: "ttl", Value: *pipelinev1.NewStructuredValues(ttl)})
	run, err = t.Create(t.Context(), run)
	noError(t.T, err)
	return run
}

func (t tenant) cancel(run *pipelinev1.PipelineRun) {
	t.setStatus(run, pipelinev1.PipelineRunSpecStatusCancelled)
}

func (t tenant) setStatus(run *pipelinev1.PipelineRun, status pipelinev1.PipelineRunSpecStatus) {
	_, err := t.Tekton.TektonV1().PipelineRuns(remote.Tenant).Patch(t.Context(), run.Name, types.MergePatchType,
		fmt.Appendf(nil, `{"spec":{"status":%q}}`, status), metav1.PatchOptions{})
	noError(t.T, err)
}

// waitingPod returns the pod of a run's acquire task once it has printed a text.
func (t tenant) waitingPod(run *pipelinev1.PipelineRun, text string) (name string) {
	t.eventually("an acquire that prints "+text, func(ctx context.Context) (bool, error) {
		task, err := t.Tekton.TektonV1().TaskRuns(remote.Tenant).Get(ctx, run.Name+"-acquire", metav1.GetOptions{})
		if err != nil {
			return false, err
		}
		name = task.Status.PodName
		log, err := t.Kubectl(ctx, "", "logs", "-n", remote.Tenant, name)
		return strings.Contains(log, text), err
	})
	return name
}

func (t tenant) evictAndCancel() {
	ctx := t.Context()
	blocker, err := t.Pool.Acquire(ctx, "blocker")
	noError(t.T, err)
	evicted, cancelled := t.startExample("1h"), t.startExample("1h")
	pod := t.waitingPod(evicted, "waiting:")
	before, err := t.Lease(ctx, evicted)
	noError(t.T, err)

	t.waitingPod(cancelled, "waiting:")
	t.cancel(cancelled)
	t.eventually("the deletion of the cancelled run's lease", func(ctx context.Context) (bool, error) {
		_, err := t.Lease(ctx, cancelled)
		return apierrors.IsNotFound(err), nil
	})

	eviction := &policyv1.Eviction{ObjectMeta: metav1.ObjectMeta{Namespace: remote.Tenant, Name: pod}}
	noError(t.T, t.Kube.CoreV1().Pods(remote.Tenant).EvictV1(ctx, eviction))
	t.waitingPod(evicted, "adopting lease")
	noError(t.T, t.Pool.Release(ctx, blocker.Lease))
	t.passes(evicted)
	after, err := t.WaitLease(ctx, evicted, v1alpha1.ReasonReleased)
	noError(t.T, err)
	if after.UID != before.UID {
		t.Error("the retry has lost its place in the queue")
	}
}

func (t tenant) passes(run *pipelinev1.PipelineRun) {
	t.Helper()
	run, err := t.Wait(t.Context(), run.Name)
	noError(t.T, err)
	if !run.IsSuccessful() {
		t.Fatalf("the run has failed: %v\n%s", run.Status.Conditions, t.Logs(t.Context(), run.Name))
	}
}

// A cancelled run skips its finally tasks, so only the TTL ends its lease.
func (t tenant) cancelBound() {
	run := t.startExample("30s")
	t.eventually("the local Secret", func(ctx context.Context) (bool, error) { return t.hasSecret(ctx, run) })
	t.cancel(run)
	_, err := t.WaitLease(t.Context(), run, v1alpha1.ReasonExpired)
	noError(t.T, err)
	noError(t.T, t.Tekton.TektonV1().PipelineRuns(remote.Tenant).Delete(t.Context(), run.Name, metav1.DeleteOptions{}))
	t.eventually("the deletion of the local Secret", func(ctx context.Context) (bool, error) {
		found, err := t.hasSecret(ctx, run)
		return !found, err
	})
}

func (t tenant) hasSecret(ctx context.Context, run *pipelinev1.PipelineRun) (bool, error) {
	names, err := t.Kubectl(ctx, "", "get", "secrets", "-n", remote.Tenant, "-o", "name")
	return strings.Contains(names, string(run.UID)), err
}

// konfluxRun takes a cluster by selector and slot, and its Tasks from the cluster and http resolvers.
// Its two releases must not wait for each other.
const konfluxRun = `
apiVersion: tekton.dev/v1
kind: PipelineRun
metadata: {name: konflux}
spec:
  taskRunTemplate: {serviceAccountName: konflux-integration-runner}
  pipelineSpec:
    tasks:
      - name: acquire
        taskRef:
          resolver: cluster
          params: [{name: kind, value: task}, {name: name, value: acquire-cluster}, {name: namespace, value: tenant}]
        params:
          - {name: management-secret, value: guestcluster-management}
          - {name: selector, value: guestcluster.opdev.io/type=pod}
          - {name: pool-namespace, value: remote-pool}
          - {name: slot, value: hub}
          - {name: ttl, value: 1h}
          - {name: hold-on-failure, value: 5s}
          - {name: priority, value: ""}
          - {name: fips, value: "true"}
      - name: test
        runAfter: [acquire]
        taskSpec:
          results: [{name: TEST_OUTPUT}]
          steps:
            - name: test
              image: ghcr.io/fluxcd/flux-cli:v2.7.2
              command: [sh, -c, 'echo "{\"result\": \"FAILURE\"}" >$(results.TEST_OUTPUT.path)']
    finally:
      - name: release
        taskRef: {resolver: http, params: [{name: url, value: %q}]}
        params:
          - {name: management-secret, value: guestcluster-management}
          - {name: all, value: "true"}
          - {name: test-result, value: TEST_OUTPUT}
      - name: release-spoke
        taskRef: {name: release-cluster}
        params: [{name: management-secret, value: guestcluster-management}, {name: slot, value: spoke}]
`

func (t tenant) holdByResult() {
	ctx := t.Context()
	manifests := t.Tasks + "\n---" + fmt.Sprintf(konfluxRun, t.publish("release-cluster"))
	_, err := t.Kubectl(ctx, manifests, "apply", "-n", remote.Tenant, "-f", "-")
	noError(t.T, err)
	run, err := t.Wait(ctx, "konflux")
	noError(t.T, err)
	t.passes(run)
	if logs := t.Logs(ctx, run.Name); !strings.Contains(logs, "warning: param fips is unknown") {
		t.Errorf("no warning of the unknown param:\n%s", logs)
	}
	_, err = t.WaitLease(ctx, &metav1.ObjectMeta{UID: run.UID + "-hub"}, v1alpha1.ReasonHoldExpired)
	noError(t.T, err)
}

// publish stores the file of a Task as a blob in the rig's registry, which then serves it as any web server would.
func (t tenant) publish(task string) (url string) {
	const script = `set -eu
file=$(ko resolve -f "tasks/lessee/$1.yaml") blobs=http://$2/v2/guestcluster/files/blobs
digest=sha256:$(sha256sum <<<"$file" | cut -d' ' -f1)
curl -fsS --noproxy '*' --data-binary @- -H 'Content-Type: application/octet-stream' "$blobs/uploads/?digest=$digest" <<<"$file"
printf %s "$blobs/$digest"`
	url, err := t.Rig.Exec(t.Context(), "", "bash", "-c", script, "publish", task, remote.Registry)
	noError(t.T, err)
	return url
}
