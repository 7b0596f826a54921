package status

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"k8s.io/apimachinery/pkg/util/duration"

	"opdev.io/guestcluster/internal/base/printable"
	"opdev.io/guestcluster/internal/cli/poolstate"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
)

const (
	barWidth  = 20
	cellWidth = 60
)

// Style controls the text of a report.
type Style struct {
	// Namespace is omitted from names.
	Namespace string
	// Limit is the number of rows of leases, queue and hosts; zero is all.
	Limit int
	// Blocks draws bars with block characters instead of ASCII.
	Blocks bool
	Now    time.Time
}

// Text renders the report as tables.
func (r *Report) Text(s Style) string {
	sections := []string{
		s.pools(r.Pools),
		table("BUDGET\tRESOURCE\tUSED\tHARD", r.Budgets, 0, s.budget),
		s.leases(r.Leases),
		table("QUEUED LEASE\tPOOL\tPOSITION\tWAITING\tREASON\tHOLDER", r.Queue, s.Limit, s.queued),
		table("HOST\tADDRESS\tPHASE\tCONSUMER\tPROBLEM", r.Hosts, s.Limit, s.host),
		s.bundles(r.Bundles),
		r.footer(s.Namespace),
	}
	return cmp.Or(strings.Join(slices.DeleteFunc(sections, func(text string) bool { return text == "" }), "\n"), s.empty())
}

func (s Style) empty() string {
	if s.Namespace == "" {
		return "No pools, leases or hosts found.\n"
	}
	return "No pools, leases or hosts in namespace " + s.Namespace + ". Try --all-namespaces.\n"
}

func table[T Pool | Lease | Host | Bundle | plan.BudgetUse](header string, rows []T, limit int, cells func(T) []string) string {
	if len(rows) == 0 {
		return ""
	}
	var text strings.Builder
	w := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	fmt.Fprintln(w, header)
	for n, row := range rows {
		if limit > 0 && n == limit {
			fmt.Fprintf(w, "... and %d more (--limit=0 shows all)\n", len(rows)-n)
			break
		}
		line := cells(row)
		for i := range line {
			line[i] = cmp.Or(line[i], "-")
		}
		fmt.Fprintln(w, strings.Join(line, "\t"))
	}
	w.Flush()
	return text.String()
}

func (s Style) name(name string) string { return strings.TrimPrefix(name, s.Namespace+"/") }

func (s Style) pools(pools []Pool) string {
	marks := []rune("#=+x.")
	if s.Blocks {
		marks = []rune("█▓░x·")
	}
	header := "POOL\tTYPE\tSLOTS\t"
	for i, column := range []string{"LEASED", "READY", "PROVISIONING", "UNAVAILABLE", "FREE"} {
		header += string(marks[i]) + column + "\t"
	}
	text := table(header+"QUEUED", pools, 0, func(p Pool) []string {
		counts := []int32{p.Leased, p.Ready, p.Provisioning, p.Unavailable, p.Free}
		cells := []string{s.name(p.Name), string(p.Type), "[" + bar(counts, marks) + "]"}
		for _, count := range append(counts, p.Queued) {
			cells = append(cells, fmt.Sprint(count))
		}
		return cells
	})
	for _, p := range pools {
		if p.Schedule != nil {
			text += s.name(p.Name) + ": " + printable.Line(plan.ScheduleText(p.Schedule)) + "\n"
		}
		if p.Paused {
			text += "! " + s.name(p.Name) + ": Paused: it creates no instances until spec.paused is false\n"
		}
		if p.Problem != "" {
			text += "! " + s.name(p.Name) + ": " + p.Problem + "\n"
		}
	}
	return text
}

// bar draws one mark for each slot. A large pool is scaled, and keeps a mark for each state that occurs.
func bar(counts []int32, marks []rune) string {
	var total, used int
	for _, count := range counts {
		total += max(int(count), 0)
	}
	width, widths := min(total, barWidth), make([]int, len(counts))
	for i, count := range counts {
		if count > 0 {
			widths[i] = max(int(count)*width/total, 1)
			used += widths[i]
		}
	}
	widths[slices.Index(counts, slices.Max(counts))] += width - used
	var text strings.Builder
	for i, n := range widths {
		text.WriteString(strings.Repeat(string(marks[i]), n))
	}
	return text.String()
}

func (s Style) leases(leases []Lease) string {
	text := table("LEASE\tPOOL\tINSTANCE\tSTATE\tEXPIRES\tHOLDER", leases, s.Limit, s.lease)
	fixed := slices.DeleteFunc(slices.Clone(leases), func(l Lease) bool { return l.NotExtendable == "" })
	for n, l := range fixed {
		if s.Limit > 0 && n == s.Limit {
			return text + fmt.Sprintf("! %d more cannot be extended\n", len(fixed)-n)
		}
		text += "! " + s.name(l.Name) + " cannot be extended: " + l.NotExtendable + "\n"
	}
	return text
}

func (s Style) lease(l Lease) []string {
	state, end, expires := string(l.Phase), l.ExpiresAt, ""
	if l.HeldUntil != nil && l.Phase == v1alpha1.LeaseBound {
		state, end = "Held", l.HeldUntil
	}
	if end != nil {
		expires = "now"
		if end.After(s.Now) {
			expires = "in " + duration.HumanDuration(end.Sub(s.Now))
		}
	}
	return []string{s.name(l.Name), s.pool(l), l.Instance, state, expires, printable.Shorten(l.Holder, cellWidth)}
}

func (s Style) pool(l Lease) string {
	if l.Selector == "" {
		return s.name(l.Pool)
	}
	return cmp.Or(s.name(l.Pool), "-") + " (" + printable.Shorten(l.Selector, cellWidth) + ")"
}

func (s Style) queued(l Lease) []string {
	position := ""
	if l.Position > 0 {
		position = fmt.Sprint(l.Position)
	}
	age := poolstate.PositionAge(l.PositionTime, s.Now)
	if age != "" {
		position += " (" + age + ")"
	}
	waiting := duration.HumanDuration(max(s.Now.Sub(l.Created.Time), 0))
	return []string{s.name(l.Name), s.pool(l), position, waiting, l.Reason, printable.Shorten(l.Holder, cellWidth)}
}

func (s Style) host(h Host) []string {
	phase := string(h.Phase)
	if h.Draining {
		phase += ",Draining"
	}
	return []string{s.name(h.Name), h.Address, phase, h.Consumer, printable.Shorten(h.Problem, cellWidth)}
}

func (r *Report) footer(namespace string) (text string) {
	if len(r.Leases)+len(r.Queue)+r.Released+r.Failed > 0 {
		text = fmt.Sprintf("Leases: %d active, %d queued, %d released, %d failed\n", len(r.Leases), len(r.Queue), r.Released, r.Failed)
	}
	counts := map[v1alpha1.HostPhase]int{}
	for _, h := range r.Hosts {
		counts[h.Phase]++
	}
	var hosts []string
	for _, phase := range hostPhases {
		if counts[phase] > 0 {
			hosts = append(hosts, fmt.Sprintf("%d %s", counts[phase], phase))
		}
	}
	if len(hosts) > 0 {
		text += "Hosts: " + strings.Join(hosts, ", ") + "\n"
	}
	if counts[v1alpha1.HostQuarantined] > 0 {
		scope := "-n " + namespace
		if namespace == "" {
			scope = "-A"
		}
		text += "To see the causes: kubectl guestcluster recover --all " + scope + " --dry-run\n"
	}
	for _, unread := range r.Unread {
		text += "Not read: " + unread + "\n"
	}
	return text
}
