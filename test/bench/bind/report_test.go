//go:build integration && linux

package bind

import (
	"fmt"
	"time"

	"opdev.io/guestcluster/test/internal/process"
	"opdev.io/guestcluster/test/internal/rounds"
)

// trials has one trial of a side for each round.
type trials []trial

func milliseconds(d time.Duration) float64 { return d.Seconds() * 1000 }

func (ts trials) perLease(figure func(trial) float64) rounds.Sample {
	return rounds.Of(ts, func(t trial) float64 { return figure(t) / float64(len(t.each)) })
}

func (ts trials) rate() rounds.Sample { return rounds.Of(ts, trial.rate) }

func (ts trials) reconciles() rounds.Sample {
	return ts.perLease(func(t trial) float64 { return t.reconciles.Total() })
}

func (ts trials) cpu() rounds.Sample {
	return ts.perLease(func(t trial) float64 { return milliseconds(t.controller) })
}

// protocol counts the writes that bind: instanceRef, claimRef, Secret, Bound.
func (ts trials) protocol() rounds.Sample {
	return ts.perLease(func(t trial) float64 {
		return sum(t.writes, "PUT clusterleases/status 200") + sum(t.writes, "PATCH clusterinstances 200") + sum(t.writes, "POST secrets 201")
	})
}

// mean lists counts per lease, over all rounds.
func (ts trials) mean(counts func(trial) process.Counts) string {
	all, leases := process.Counts{}, 0
	for _, t := range ts {
		leases += len(t.each)
		for name, n := range counts(t) {
			all[name] += n
		}
	}
	return all.Per(leases)
}

func (ts trials) print(side string) {
	latency := func(p float64) string {
		return rounds.Of(ts, func(t trial) float64 { return t.percentile(p).Seconds() }).Summary(2, "s")
	}
	fmt.Printf("  %-14s %s, p50 %s, p99 %s\n", side, ts.rate().Summary(1, "per second"), latency(0.5), latency(0.99))
	if ts[0].reconciles == nil {
		return
	}
	fmt.Printf("    per lease:   %s, CPU %s of the controller and %s of API server and etcd\n", ts.reconciles().Summary(1, "reconciles"),
		ts.cpu().Summary(1, "ms"), ts.perLease(func(t trial) float64 { return milliseconds(t.servers) }).Summary(1, "ms"))
	fmt.Printf("    reconciles:  %s\n", ts.mean(func(t trial) process.Counts { return t.reconciles }))
	fmt.Printf("    writes:      %s\n", ts.mean(func(t trial) process.Counts { return t.writes }))
}

// ratio compares two sides round by round, so that a slow minute of the machine affects both.
func ratio(ours, theirs rounds.Sample) string {
	var ratios rounds.Sample
	for i := range ours {
		ratios = append(ratios, ours[i]/theirs[i])
	}
	return ratios.Summary(2, "")
}
