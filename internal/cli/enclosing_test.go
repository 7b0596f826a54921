package cli

import "testing"

func TestLeasesOfAnEnclosingRun(t *testing.T) {
	run := enclosingRun{server: "https://c", runFile: runFile{Guests: []guestEntry{
		{Lease: "ci/job", Released: true},
		{Lease: "ci/job-2", KindName: "a", Servers: []string{"https://b"}},
		{Lease: "ci/job-3", KindName: "a-worker", Servers: []string{"https://c"}},
	}}}
	for arg, want := range map[string]string{"job": "ci/job-3", "ci/job": "ci/job-3", "other/job": "other/job", "job-2": "job-2", "kind-a": "ci/job-2", "kind-b": "kind-b", "kind-": "kind-"} {
		if got := run.lease(arg); got != want {
			t.Errorf("lease %s: got %s, want %s", arg, got, want)
		}
	}
	for node, want := range map[string]string{"a-worker2": "ci/job-2", "a-control-plane": "ci/job-2", "a-worker-worker": "ci/job-3", "worker-1": "ci/job-3"} {
		if got := run.leaseOfNode(node); got != want {
			t.Errorf("node %s: got %s, want %s", node, got, want)
		}
	}
}
