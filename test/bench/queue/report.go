package queue

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"
	"time"
)

// percentile returns the wait, in seconds, that p percent of the waits do not exceed. It is 0 if there are none.
func percentile(waits []wait, p int) int {
	if len(waits) == 0 {
		return 0
	}
	var took []time.Duration
	for _, w := range waits {
		took = append(took, w.took)
	}
	slices.Sort(took)
	rank := (len(took)*p + 99) / 100
	return int(took[rank-1] / time.Second)
}

func (f figures) share(cores int) float64 { return 100 * float64(cores) / float64(f.budget) }

const waitColumns = "leases\tfailed\tTTL cut\tmedian wait\tp95 wait\t"

func waitCells(waits []wait) string {
	failed, cutShort := 0, 0
	for _, w := range waits {
		if w.failed {
			failed++
		}
		if w.cutShort {
			cutShort++
		}
	}
	return fmt.Sprintf("%d\t%d\t%d\t%d s\t%d s\t", len(waits), failed, cutShort, percentile(waits, 50), percentile(waits, 95))
}

func (f figures) cells() string {
	return waitCells(f.waits) + fmt.Sprintf("%.0f%%\t%.1f%%\t%.2f%%\t%d\t%d\t%d\t",
		f.share(f.used), f.share(f.idle), f.share(f.excess), f.sparesDestroyed, f.deadlocks, f.starved)
}

func (f figures) summary() string {
	return fmt.Sprintf("%d deadlocks, %d starved, p95 wait %d s, idle %.0f%%", f.deadlocks, f.starved, percentile(f.waits, 95), f.share(f.idle))
}

// played is a day's result.
type played struct {
	class class
	figures
}

func total(days []played, of ...class) (sum figures) {
	for _, d := range days {
		if slices.Contains(of, d.class) {
			sum.add(d.figures)
		}
	}
	return sum
}

// report has a table by class, one by job, one of the trials, and the summary.
func report(days []played) string {
	var text strings.Builder
	table := tabwriter.NewWriter(&text, 0, 0, 2, ' ', tabwriter.AlignRight)
	fmt.Fprintln(table, "\ndays\t"+waitColumns+"used\tidle\tover budget\tspares destroyed\tdeadlocks\tstarved\t")
	for _, c := range []class{quiet, busy, tight} {
		if sum := total(days, c); sum.days > 0 {
			fmt.Fprintf(table, "%s\t%s\n", c.Name, sum.cells())
		}
	}
	all := total(days, classes...)
	fmt.Fprintf(table, "all\t%s\n\njob\t%s\n", all.cells(), waitColumns)
	for _, j := range jobs {
		waits := slices.DeleteFunc(slices.Clone(all.waits), func(w wait) bool { return w.job != j.Name })
		fmt.Fprintf(table, "%s\t%s\n", j.Name, waitCells(waits))
	}
	fmt.Fprintf(table, "\nfailed runs for each circle: %v\n", all.circles)
	reportTrials(table, days)
	fmt.Fprintln(table)
	_ = table.Flush() // a Builder returns no error

	if sum := total(days, busy); sum.days > 0 {
		fmt.Fprintf(&text, "at %d%% load: %d days, p95 wait %d s\n", busy.Load, sum.days, percentile(sum.waits, 95))
	}
	// The waits and the idle room stay those of the drawn days, which can be compared over releases.
	for _, d := range days {
		if !slices.Contains(classes, d.class) {
			all.add(figures{days: 1, deadlocks: d.deadlocks, starved: d.starved})
		}
	}
	fmt.Fprintf(&text, "queue: %d days, %s\n", all.days, all.summary())
	return text.String()
}

func reportTrials(table io.Writer, days []played) {
	trials := slices.DeleteFunc(slices.Clone(days), func(d played) bool { return slices.Contains(classes, d.class) })
	if len(trials) == 0 {
		return
	}
	fmt.Fprintln(table, "\ntrial\truns\tfinished\tfailed runs for each circle\tdeadlocks\tstarved\t")
	for _, d := range trials {
		fmt.Fprintf(table, "%s\t%d\t%d\t%v\t%d\t%d\t\n", d.class.Name, d.runs, d.finished, d.circles, d.deadlocks, d.starved)
	}
}
