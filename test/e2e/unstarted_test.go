//go:build e2e

package e2e

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/hostclient"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/rig/hosts"
	"opdev.io/guestcluster/test/rigtest"
)

// Tekton fails a TaskRun that times out while its pod waits. Its releases differ in what they then report about
// the step, so only the real program shows whether the controller knows that the step never started.
func TestUnstartedRunIsReplaced(t *testing.T) {
	ctx := t.Context()
	pool, err := rig.HostPool("unstarted-run", 18)
	noError(t, err)
	t.Cleanup(func() { noError(t, pool.Stop(ctx)) })
	noError(t, pool.Stop(ctx))
	noError(t, hosts.Each(ctx, pool.Machines, hosts.Host.Up))

	repair := breakChecks(t)
	noError(t, pool.CreateInventory(ctx))
	inventories := hostclient.NewAPI(rig.Guest).Inventories(pool.Namespace)
	noError(t, rigtest.Wait(ctx, "the report of a run that started no step", time.Minute,
		func(ctx context.Context) (bool, string, error) {
			inventory, err := inventories.Get(ctx, pool.Inventory.Name, metav1.GetOptions{})
			if err != nil {
				return false, "", err
			}
			reported := slices.ContainsFunc(inventory.Status.Conditions, func(c metav1.Condition) bool {
				return c.Reason == string(v1alpha1.ReasonRunBlocked) && strings.Contains(c.Message, "started no step")
			})
			return reported, fmt.Sprint(inventory.Status.Conditions), nil
		}))
	repair()

	// The failed run has its own copy of the broken Pipeline, so only a new run can check the host.
	mayOverlap(t)
	_, err = pool.WaitHosts(ctx, v1alpha1.HostAvailable)
	noError(t, err)
}

// breakChecks gives the step that checks hosts a volume that cannot be mounted, and a timeout of five seconds,
// until repair is called or the test ends.
func breakChecks(t *testing.T) (repair func()) {
	t.Helper()
	installed, err := rig.Tekton.TektonV1().Pipelines(guestcluster.SystemNamespace).
		Get(t.Context(), "check-hosts", metav1.GetOptions{})
	noError(t, err)
	const setTimeout = `{op: replace, path: /spec/tasks/0/timeout, value: %s}`
	patch := func(kind, operation string) {
		_, err := rig.Exec(context.WithoutCancel(t.Context()), "", "kubectl", "patch", kind, "check-hosts",
			"--namespace="+guestcluster.SystemNamespace, "--type=json", "--patch=["+operation+"]")
		noError(t, err)
	}
	patch("task", `{op: add, path: /spec/volumes, value: [{name: missing, secret: {secretName: missing}}]}, `+
		`{op: add, path: /spec/steps/0/volumeMounts, value: [{name: missing, mountPath: /missing}]}`)
	patch("pipeline", fmt.Sprintf(setTimeout, 5*time.Second))
	repair = sync.OnceFunc(func() {
		patch("task", `{op: remove, path: /spec/volumes}, {op: remove, path: /spec/steps/0/volumeMounts}`)
		patch("pipeline", fmt.Sprintf(setTimeout, installed.Spec.Tasks[0].Timeout.Duration))
	})
	t.Cleanup(repair)
	return repair
}
