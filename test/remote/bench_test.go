//go:build e2e

package remote

import (
	"context"
	"fmt"
	"testing"
	"time"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	tekton "github.com/tektoncd/pipeline/pkg/client/clientset/versioned"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	"opdev.io/guestcluster/test/internal/remote"
	"opdev.io/guestcluster/test/internal/rounds"
	"opdev.io/guestcluster/test/rigtest"
)

// acquireRun is a TaskRun that only acquires. Its arguments are the ServiceAccount and the management Secret.
const acquireRun = `
metadata: {generateName: acquire-}
spec:
  serviceAccountName: %s
  taskRef: {name: acquire-cluster}
  params:
    - {name: management-secret, value: %q}
    - {name: pool, value: pod-pool}
    - {name: pool-namespace, value: remote-pool}
    - {name: ttl, value: 1h}
`

// settle is the time for which a new spare is left alone, so that its start does not slow the acquire.
const settle = 5 * time.Second

// acquirer is a place from which a TaskRun leases.
type acquirer struct {
	tekton                     tekton.Interface
	namespace, account, secret string
	seconds                    rounds.Sample
}

// BenchmarkAcquire times a TaskRun on a warm pool, in the management cluster and in another one.
func BenchmarkAcquire(b *testing.B) {
	count, err := rounds.FromEnvironment()
	noError(b, err)
	site := startSite(b)
	_, err = site.Kubectl(b.Context(), site.Tasks, "apply", "-n", remote.Tenant, "-f", "-")
	noError(b, err)
	local := &acquirer{tekton: site.Rig.Tekton, namespace: remote.Leases, account: "pipeline"}
	other := &acquirer{tekton: site.Tekton, namespace: remote.Tenant,
		account: "konflux-integration-runner", secret: "guestcluster-management"}
	other.measure(b, site) // This run pulls the step's image, which the management cluster already has.
	for _, side := range rounds.Alternate(count, local, other) {
		side.seconds = append(side.seconds, side.measure(b, site))
	}
	fmt.Printf("acquire-cluster: from another cluster %s, in the management cluster %s: %.2f of that\n",
		other.seconds.Summary(1, "s"), local.seconds.Summary(1, "s"), other.seconds.Median()/local.seconds.Median())
}

// measure returns the seconds from the creation of a TaskRun to its success, and deletes its lease.
func (a *acquirer) measure(b *testing.B, site *remote.Site) float64 {
	ctx, runs, run := b.Context(), a.tekton.TektonV1().TaskRuns(a.namespace), &pipelinev1.TaskRun{}
	noError(b, yaml.UnmarshalStrict(fmt.Appendf(nil, acquireRun, a.account, a.secret), run))
	noError(b, site.Pool.WaitSpare(ctx))
	time.Sleep(settle)
	start := time.Now()
	run, err := runs.Create(ctx, run, metav1.CreateOptions{})
	noError(b, err)
	noError(b, rigtest.Wait(ctx, "the end of "+run.Name, time.Minute, func(ctx context.Context) (bool, string, error) {
		current, err := runs.Get(ctx, run.Name, metav1.GetOptions{})
		if err != nil {
			return false, "", err
		}
		run = current
		return run.IsDone(), fmt.Sprint(run.Status.Conditions), nil
	}))
	took := time.Since(start)
	if !run.IsSuccessful() {
		b.Fatalf("%s has failed: %v", run.Name, run.Status.Conditions)
	}
	_, err = site.Rig.Exec(ctx, "", "kubectl", "delete", "clusterleases", "--all", "-n", remote.Leases)
	noError(b, err)
	return took.Seconds()
}
