package health

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"opdev.io/guestcluster/internal/base/printable"
)

// inspect reads a cluster that serves one kind, with the given items.
func inspect(kind string, items ...string) *Report {
	report, _ := Inspect(context.Background(), func(_ context.Context, path string, into *List) error {
		if !strings.HasSuffix(path, "/"+kind) {
			return ErrUnreadable
		}
		return json.Unmarshal([]byte(`{"items": [`+strings.Join(items, ",")+`]}`), into)
	})
	return report // it is nil for items that are not JSON
}

const (
	ready   = `"status": {"conditions": [{"type": "Ready", "status": "True"}]}`
	unready = `"status": {"conditions": [{"type": "Ready", "status": "False", "message": "down"}]}`
)

func named(name, rest string) string {
	return fmt.Sprintf(`{"metadata": {"name": %q}, %s}`, name, rest)
}

func replica(name, rest string) string {
	return fmt.Sprintf(`{"metadata": {"name": "dns-%s", "generateName": "dns-"}, %s}`, name, rest)
}

func TestShortfall(t *testing.T) {
	type items = []string
	const (
		fullDisk = `"status": {"conditions": [{"type": "DiskPressure", "status": "True"}, {"type": "Ready", "status": "True"}]}`
		jobPod   = `{"metadata": {"name": "job", "ownerReferences": [{"kind": "Job"}]}, %s}`
	)
	a, b := named("a", ready), named("b", ready)
	for name, row := range map[string]struct {
		kind        string
		before, now items
		autoscaled  bool
		want        string
	}{
		"a cluster without nodes":     {kind: "nodes"},
		"nodes without a pod network": {kind: "nodes", before: items{named("a", unready)}, now: items{named("a", unready)}},
		"a node that fails":           {kind: "nodes", before: items{a, b}, now: items{a, named("b", unready)}, want: "Node b is not Ready: down"},
		"a full disk":                 {kind: "nodes", before: items{a}, now: items{named("a", fullDisk)}, want: "Node a has DiskPressure"},
		"a cordoned node": {kind: "nodes", before: items{a}, now: items{named("a", `"spec": {"unschedulable": true}, `+ready)},
			want: "Node a is cordoned"},
		"a node that joins":             {kind: "nodes", before: items{a}, now: items{a, named("b", unready)}},
		"a replaced node":               {kind: "nodes", before: items{a}, now: items{b}},
		"a deleted node":                {kind: "nodes", before: items{a, b}, now: items{a}, want: "1 of its 2 Nodes are left"},
		"a cluster that scales down":    {kind: "nodes", before: items{a, b}, now: items{a}, autoscaled: true},
		"a cluster that scales to zero": {kind: "nodes", before: items{a, b}, autoscaled: true},
		"a replaced pod":                {kind: "pods", before: items{replica("1", ready)}, now: items{replica("2", ready)}},
		"a replacement that fails": {kind: "pods", before: items{replica("1", ready)}, now: items{replica("2", unready)},
			want: "kube-system's pod dns-2 is not Ready: down"},
		"a deleted pod beside one that was never Ready": {kind: "pods", before: items{a, replica("1", unready)}, now: items{replica("1", unready)}},
		"a Job that ends": {kind: "pods", before: items{fmt.Sprintf(jobPod, ready)}, now: items{fmt.Sprintf(jobPod, unready)}},
	} {
		got := inspect(row.kind, row.now...).Shortfall(inspect(row.kind, row.before...).Record(), row.autoscaled)
		if got != row.want {
			t.Errorf("%s: got %q, want %q", name, got, row.want)
		}
	}
}

// Objects that recover or appear never count against a spare, and a Node that fails does.
func TestShortfallOfRandomClusters(t *testing.T) {
	for seed := range uint64(300) {
		random := rand.New(rand.NewPCG(seed, 0))
		kind := []string{"nodes", "pods"}[random.IntN(2)]
		var before, better []string
		for n := range random.IntN(60) {
			name, states := fmt.Sprint("o", n), []string{ready, unready}
			state := random.IntN(2)
			before = append(before, named(name, states[state]))
			better = append(better, named(name, states[random.IntN(state+1)]), named(name+"-new", states[random.IntN(2)]))
		}
		record := inspect(kind, before...).Record()
		cause := inspect(kind, better...).Shortfall(record, false)
		if cause != "" || len(record) > maxRecorded {
			t.Fatalf("seed %d: %q, with a record of %d", seed, cause, len(record))
		}
		all := strings.Join(before, ",")
		worse := inspect(kind, strings.Replace(all, ready, unready, 1))
		if kind == "nodes" && strings.Contains(all, ready) == (worse.Shortfall(record, true) == "") {
			t.Fatalf("seed %d: the failure of a Node gives %q", seed, worse.Shortfall(record, true))
		}
	}
}

// A guest chooses these texts, and they end up in the instance's status.
func FuzzInspect(f *testing.F) {
	f.Add(named("a", ready), named("a\x1b[2J", unready))
	f.Fuzz(func(t *testing.T, before, now string) {
		for _, kind := range []string{"nodes", "pods"} {
			record := inspect(kind, before).Record()
			cause := inspect(kind, now).Shortfall(record, false)
			if len(record) > maxRecorded || strings.ContainsFunc(cause, printable.IsControl) {
				t.Errorf("the record %v gives %q", record, cause)
			}
		}
	})
}
