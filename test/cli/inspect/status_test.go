//go:build integration

package inspect

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/cli/status"
)

const bound = `phase: Bound, instanceRef: {namespace: $NS, name: p-0, uid: u}, boundTime: "2026-01-01T00:00:00Z", kubeconfigSecretRef: {name: s}, `

func counts(total, leased, ready, provisioning int) string {
	return fmt.Sprintf("totalInstances: %d, leasedInstances: %d, availableInstances: %d, provisioningInstances: %d, ", total, leased, ready, provisioning)
}

func TestStatus(t *testing.T) {
	f, pool := initialized(t)
	in := func(d time.Duration) string { return time.Now().Add(d).UTC().Format(`"` + time.RFC3339 + `"`) }
	f.pool("p", custom, counts(6, 2, 1, 2)+"pendingLeases: 2, "+condition("ProvisioningHealthy", "False", "InstanceBlocked", "quota"))
	f.pool("unused", custom, "")
	f.instance(pool, custom, "")
	f.instance(pool, custom+", claimRef: {leaseNamespace: $CI, leaseName: bound, leaseUID: u}", "")
	f.lease("bound", `requestedBy: "al\e[2Jice\a"`, bound+"expiresAt: "+in(59*time.Minute))
	f.lease("held", "holderRef: {apiVersion: tekton.dev/v1, kind: PipelineRun, name: e2e, uid: u}", bound+"heldUntil: "+in(2*time.Hour))
	f.lease("a", "", "phase: Pending, queuePosition: 2")
	f.lease("b", "", "phase: Pending, queuePosition: 1, effectivePriority: 1, "+condition("Bound", "Unknown", "AtCapacity", "full"))
	f.lease("over", "", "phase: Released")
	f.quarantinedHost()

	t.Log("\n" + f.run(0, "status -n $CI", `$NS/p +custom +\[##=\+\+x\.\.\] +2 +1 +2 +1 +2 +2\n`, "InstanceBlocked: quota",
		`held .* Held +in 11\dm +PipelineRun/e2e\nbound .* p-0 +Bound +in 5\dm +alice\n`, `\nb .* 1 .*AtCapacity.*\na .* 2 `,
		"2 active, 2 queued, 1 released", "not unused|over|Not read", `not [^\n -~]`))
	f.run(0, "status -n $NS", "unused", "$CI/held", "h +192.0.2.1 +Quarantined .*a file is left", "2 active, 2 queued")
	f.run(0, "status -A --limit=0", "$NS/unused", "$CI/held", "$NS/h ")
	f.run(0, "status -n $CI -o yaml", "heldUntil: ", "holder: alice\n", `hosts: \[\]`)
	f.run(0, "status -n default", "No pools, leases or hosts in namespace default")

	lessee := f.user("guestcluster-lessee", "$CI")
	f.run(0, "status -n $CI"+lessee, "alice", "Not read: get clusterpools $NS/p: forbidden")
	f.run(1, "status -A"+lessee, "list clusterleases in the cluster: forbidden")
	f.run(0, "status -n $NS"+f.user("view", "$NS"), "$CI/bound +p +p-0 +Unknown", "Not read: list clusterleases in the cluster")
}

func TestStatusWatch(t *testing.T) {
	f, _ := initialized(t)
	var out buffer
	exited := make(chan int)
	go func() { exited <- f.main(t.Context(), "status -n $CI --watch", &out, &out) }()
	t.Cleanup(func() {
		if code := <-exited; code != 0 {
			t.Errorf("exit status %d: %s", code, out.take())
		}
	})
	await := func(pattern string) {
		t.Helper()
		f.eventually(pattern, func() bool { return regexp.MustCompile(pattern).MatchString(out.take()) })
	}
	await("No pools")
	f.lease("l", "", "")
	await(`(?s)\[\.{8}\].*1 queued`)
	f.requests.take()
	f.pool("p", custom, counts(1, 1, 0, 0))
	await(`\[#\.`)
	f.lease("l", "", bound)
	await("1 active")
	f.must(shared.Guest.GuestclusterV1alpha1().ClusterLeases(f.ci).Delete(t.Context(), "l", metav1.DeleteOptions{}))
	await("No pools")
	for line := range strings.Lines(f.requests.take()) {
		f.match(line, "watch=true")
	}

	f.down.Store(true)
	f.proxy.CloseClientConnections()
	await("Not read: .* clusterleases")
	f.lease("missed", "", "")
	f.down.Store(false)
	await("1 queued, 0 released, 0 failed\n$")
}

func TestStatusWith5000Leases(t *testing.T) {
	f, _ := initialized(t)
	f.lease("first", "", "")
	requests := func(patterns ...string) string {
		f.requests.take()
		for _, scope := range []string{"-n $CI", "-n $NS", "-A"} {
			if n := strings.Count(f.run(0, "status "+scope, patterns...), "\n"); n > 20 && scope != "-A" {
				t.Errorf("status %s prints %d lines", scope, n)
			}
		}
		return f.requests.take()
	}
	few := requests()
	leases := shared.Guest.GuestclusterV1alpha1().ClusterLeases(f.ci)
	first, err := leases.Get(t.Context(), "first", metav1.GetOptions{})
	f.must(err)
	var group errgroup.Group
	group.SetLimit(32)
	for n := range 4999 {
		group.Go(func() error {
			lease := first.DeepCopy()
			lease.ObjectMeta = metav1.ObjectMeta{Name: fmt.Sprint("lease-", n)}
			_, err := leases.Create(t.Context(), lease, metav1.CreateOptions{})
			return err
		})
	}
	f.must(group.Wait())
	if many := requests(`and \d{4} more`); many != few {
		t.Errorf("requests for one lease:\n%s\nfor 5,000:\n%s", few, many)
	}
	t.Log("\n" + few)
	if n := len(decode[status.Report](f, "status -n $CI").Queue); n != 5000 {
		t.Errorf("the JSON has %d leases", n)
	}
}
