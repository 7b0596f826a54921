package sshhost

import (
	"encoding/json"
	"maps"
	"regexp"
	"slices"
	"strings"

	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/steps/internal/sshconn"
)

// The baseline and the report share a ConfigMap.
const (
	maxListed      = 128 << 10
	roomForListing = 1012 << 10
	maxDifference  = 512
)

// netplanDropIn lists the network cards that exist when netplan writes it, which it does at each reload of systemd.
const netplanDropIn = "/run/systemd/system/systemd-networkd-wait-online.service.d/10-netplan.conf"

type change string

const (
	added   change = "new"
	changed change = "changed"
	missing change = "missing"
)

var (
	// Each update of Debian's or Ubuntu's kernel is a package with a new name.
	kernelPackage = regexp.MustCompile(`^linux-.*\d+\.\d+\.\d+`)
	// firewalld 2.5 keeps the chains that lead to a zone that lost its last source.
	toTrustedZone = regexp.MustCompile(`^(nft inet firewalld|ip6?tables\S* \w+) \w+_to_trusted( |$)`)
)

// difference is one thing in which a host differs from its baseline. Its name is escaped.
type difference struct {
	change change
	kind   kind
	name   string
}

func (d difference) String() string { return string(d.change) + " " + string(d.kind) + " " + d.name }

// differences returns what is new, changed or missing in a later snapshot, of the kinds that both record.
func (s snapshot) differences(later snapshot) []difference {
	var found []difference
	for _, k := range kinds {
		if !s.records(k) || !later.records(k) {
			continue
		}
		for _, name := range slices.Sorted(maps.Keys(later[k])) {
			if detail, ok := s[k][name]; !ok {
				found = append(found, difference{added, k, name})
			} else if detail != later[k][name] {
				found = append(found, difference{changed, k, name})
			}
		}
		for _, name := range slices.Sorted(maps.Keys(s[k])) {
			if _, ok := later[k][name]; !ok {
				found = append(found, difference{missing, k, name})
			}
		}
	}
	return slices.DeleteFunc(found, func(d difference) bool { return d.harmless(s[d.kind][d.name], later[d.kind][d.name]) })
}

// harmless judges a difference by its details before and now. The snapshots
// cannot leave these things out, because the baselines of earlier releases have them.
func (d difference) harmless(before, now string) bool {
	switch d.kind {
	case kindPath: // a reboot empties /run, the kubelet deletes old pod logs, and kubeadm reset deletes lost+found
		return d.change == missing && (strings.HasPrefix(d.name, "/run/") || strings.HasPrefix(d.name, "/var/log/") || strings.HasSuffix(d.name, "/lost+found"))
	case kindFile:
		return d.change == changed && d.name == netplanDropIn
	case kindPackage:
		return d.change != added || kernelPackage.MatchString(d.name)
	case kindListener:
		return before == onDemand || now == onDemand
	case kindMount:
		return before == "rpc_pipefs" || now == "rpc_pipefs"
	case kindFirewall:
		return toTrustedZone.MatchString(d.name)
	case kindAddress: // an earlier cluster left it
		return d.change == missing && strings.HasSuffix(d.name, " dev tunl0")
	case kindPin: // other programs share these directories
		return d.change != added || d.name == "/sys/fs/bpf/tc" || d.name == "/sys/fs/bpf/tc/globals"
	case kindIPSet, kindTCFilter, kindISCSI:
		return d.change != added
	}
	return false
}

// survivesReboot is true for what is stored on the host's disk, and for a route
// that scripts/reboot.sh adds again. all are the host's differences.
func (d difference) survivesReboot(all []difference) bool {
	switch d.kind {
	case kindRoute:
		protocol, link := wordAfter(d.name, "proto"), wordAfter(d.name, "dev")
		newLink := slices.Contains(all, difference{added, kindLink, link}) || fallbackLink.MatchString(link)
		return d.change == added && (protocol == "" || protocol == "static") && !newLink
	case kindUser, kindGroup, kindPackage:
		return true
	case kindFile, kindPath:
		return !strings.HasPrefix(d.name, "/run/")
	}
	return false
}

// withoutIgnored drops the differences that match a pattern, in which * matches any text.
func withoutIgnored(differences []difference, patterns []v1alpha1.HostDifferencePattern) []difference {
	var expressions []string
	for _, pattern := range patterns {
		expressions = append(expressions, strings.ReplaceAll(regexp.QuoteMeta(strings.ToValidUTF8(strings.TrimSpace(string(pattern)), "")), `\*`, `.*`))
	}
	ignored := anyOf(expressions...)
	return slices.DeleteFunc(slices.Clone(differences), func(d difference) bool { return ignored.MatchString(d.String()) })
}

func texts(differences []difference) []string {
	var all []string
	for _, d := range differences {
		all = append(all, d.String())
	}
	return all
}

// differsError is a failed verification.
type differsError struct {
	*v1alpha1.HostProblem
	differences []difference
	// listed are the first differences, as far as they fit into the report.
	listed []string
}

func (e *differsError) Unwrap() error { return e.HostProblem }

func newDiffersError(differences []difference, baselineSize int) *differsError {
	all := texts(differences)
	e := &differsError{HostProblem: sshconn.Problem(v1alpha1.ReasonVerificationFailed, "the host differs from its baseline: "+summary(all)), differences: differences}
	e.DifferencesID = hostjob.DifferencesID(all)
	room := min(maxListed, roomForListing-baselineSize)
	for _, text := range all {
		text = bounded(text, maxDifference)
		encoded, _ := json.Marshal(text) // a string cannot fail
		if room -= len(encoded) + len(","); room < 0 {
			break
		}
		e.listed = append(e.listed, text)
	}
	return e
}
