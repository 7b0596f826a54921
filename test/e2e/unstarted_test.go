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
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/internal/hostclient"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/rig/hosts"
	"opdev.io/guestcluster/test/rigtest"
)

// Tekton fails a TaskRun whose container the kubelet cannot create. Its releases differ in what they then report
// about the step, so only the real program shows whether the controller knows that the step never started.
func TestUnstartedRunIsReplaced(t *testing.T) {
	ctx := t.Context()
	pool, err := rig.HostPool("unstarted-run", 18)
	noError(t, err)
	t.Cleanup(func() { noError(t, pool.Stop(ctx)) })
	noError(t, pool.Stop(ctx))
	noError(t, hosts.Each(ctx, pool.Machines, hosts.Host.Up))

	repairTask := requireMissingSecret(t, "check-hosts")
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
	repairTask()

	// The failed run has its own copy of the broken Task, so only a new run can check the host.
	mayOverlap(t)
	_, err = pool.WaitHosts(ctx, v1alpha1.HostAvailable)
	noError(t, err)
}

// requireMissingSecret makes the step of an installed Task take its variables from a Secret that does not exist,
// until repair is called or the test ends.
func requireMissingSecret(t *testing.T, task string) (repair func()) {
	t.Helper()
	patch := func(operation string) {
		_, err := rig.Tekton.TektonV1().Tasks("guestcluster-system").Patch(context.WithoutCancel(t.Context()), task,
			types.JSONPatchType, []byte("["+operation+"]"), metav1.PatchOptions{})
		noError(t, err)
	}
	patch(`{"op": "add", "path": "/spec/steps/0/envFrom", "value": [{"secretRef": {"name": "missing"}}]}`)
	repair = sync.OnceFunc(func() { patch(`{"op": "remove", "path": "/spec/steps/0/envFrom"}`) })
	t.Cleanup(repair)
	return repair
}
