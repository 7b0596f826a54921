package sshhost

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/steps/internal/sshconn"
)

func TestIgnoredDifferences(t *testing.T) {
	key := []difference{{changed, kindFile, "/home/ann/.ssh/authorized_keys"}}
	for pattern, ignored := range map[v1alpha1.HostDifferencePattern]bool{
		"changed file /home/ann/.ssh/authorized_keys": true, "changed file /home/*/.ssh/authorized_keys ": true, "* file /home/*": true, "*": true,
		"changed file /home/ann": false, "new file *": false, "changed file /home/a.n/*": false, "changed file (/home|[": false, "*\xff": true,
	} {
		if got := len(withoutIgnored(key, []v1alpha1.HostDifferencePattern{"new user a", pattern})) == 0; got != ignored {
			t.Errorf("%q ignores the key: %t", pattern, got)
		}
	}
	if len(withoutIgnored(key, nil)) != 1 {
		t.Error("an empty list ignores the key")
	}
}

func TestTheReportFitsBesideTheBaseline(t *testing.T) {
	var many []difference
	for i := range 5000 {
		many = append(many, difference{added, kindFirewall, fmt.Sprint(i, strings.Repeat(`<"`, 10))})
	}
	for size, least := range map[int]int{50 << 10: 1000, maxBaseline: 50} {
		e := newDiffersError(many, size)
		encoded, err := json.Marshal(hostjob.Report{Problem: e.HostProblem, Differences: e.listed, HostKey: strings.Repeat("k", 4096), BastionHostKey: strings.Repeat("k", 4096)})
		if err != nil || size+len(encoded) > 1<<20-1024 || len(e.listed) < least || e.DifferencesID != hostjob.DifferencesID(texts(many)) {
			t.Errorf("beside %d bytes: %d differences in %d bytes, ID %q, %v", size, len(e.listed), len(encoded), e.DifferencesID, err)
		}
	}
}

func TestWhenAResetReboots(t *testing.T) {
	chain, runtimeUnit, user := difference{added, kindFirewall, "a"}, difference{added, kindFile, "/run/systemd/system/a"}, difference{added, kindUser, "a"}
	route, link := difference{added, kindRoute, "192.0.2.0/24 dev a"}, difference{added, kindLink, "a"}
	learned := difference{added, kindRoute, "192.0.2.0/24 dev a proto bgp"}
	for name, c := range map[string]struct {
		outcome              error
		onDifference, always bool
	}{
		"a clean host":          {nil, false, true},
		"an unknown chain":      {newDiffersError([]difference{chain, runtimeUnit}, 0), true, true},
		"a chain and a user":    {newDiffersError([]difference{chain, user}, 0), false, true},
		"the owner's route":     {newDiffersError([]difference{chain, route}, 0), false, true},
		"a route on a new link": {newDiffersError([]difference{link, route}, 0), true, true},
		"a daemon's route":      {newDiffersError([]difference{learned}, 0), true, true},
		"a stuck process":       {&sshconn.ExitError{Code: 1}, true, true},
		"a script that blocks":  {fmt.Errorf("stop: %w", context.DeadlineExceeded), true, true},
		"another claim":         {ErrFenced, false, false},
		"another machine":       {sshconn.Problem(v1alpha1.ReasonMachineIDChanged, ""), false, false},
		"an unreachable host":   {sshconn.Problem(v1alpha1.ReasonHostUnreachable, ""), false, false},
		"a refused directory":   {sshconn.Problem(v1alpha1.ReasonResetFailed, ""), false, false},
		"an interrupted script": {context.Canceled, false, false},
	} {
		for policy, want := range map[v1alpha1.HostRebootPolicy]bool{
			"": false, v1alpha1.HostRebootNever: false, v1alpha1.HostRebootOnDifference: c.onDifference, v1alpha1.HostRebootAlways: c.always,
		} {
			if wantsReboot(policy, c.outcome) != want {
				t.Errorf("%s with policy %q: want %t", name, policy, want)
			}
		}
	}
}

func TestOnlyTheContentOfNetplansDropInMayChange(t *testing.T) {
	const dir = "/run/systemd/system/systemd-networkd-wait-online.service.d/"
	for name, c := range map[string]struct{ before, now, want string }{
		"a reload rewrites the file":     {"1  " + dir + "10-netplan.conf", "2  " + dir + "10-netplan.conf", ""},
		"the host had no such file":      {"", "2  " + dir + "10-netplan.conf", "new file " + dir + "10-netplan.conf"},
		"another file there has changed": {"1  " + dir + "20.conf", "2  " + dir + "20.conf", "changed file " + dir + "20.conf"},
	} {
		before, now := parseSnapshot(sections{"files": {c.before}}), parseSnapshot(sections{"files": {c.now}})
		got := strings.Join(texts(before.differences(now)), ", ")
		if got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
