//go:build e2e

package hosttests_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/steps/internal/sshconn"
	"opdev.io/guestcluster/pkg/steps/internal/sshhost"
)

func inBackground(run func() (string, error)) <-chan error {
	done := make(chan error, 1)
	go func() {
		_, err := run()
		done <- err
	}()
	return done
}

func TestClaimIsExclusiveAndFollowsTheBaseline(t *testing.T) {
	w := newWorld(t, 31)
	w.api.Fault(func(*http.Request) int { return http.StatusForbidden })
	if _, err := w.tryClaim(w.target(0)); err == nil {
		t.Fatal("claimed without a stored baseline")
	}
	w.sh(0, "test ! -e /var/lib/guestcluster")
	w.api.Fault(nil)

	// The winner claims the host after the loser has found it vacant.
	winner, loser := w.target(0), w.target(0)
	w.api.Before(func(_ http.ResponseWriter, r *http.Request) bool {
		if r.URL.Path == statePath(loser) {
			if _, err := w.tryClaim(winner); err != nil {
				t.Error(err)
			}
		}
		return false
	})
	if _, err := w.tryClaim(loser); !strings.Contains(fmt.Sprint(err), string(winner.Claim.ConsumerUID)) {
		t.Errorf("the second claim: %v", err)
	}

	w.sh(0, "touch /etc/cron.d/since-the-baseline")
	_, err := w.tryClaim(winner)
	w.must(err)
	w.wantReport(w.reset(winner, v1alpha1.HostResetNormal), v1alpha1.ReasonVerificationFailed, "since-the-baseline")
}

func TestResetFencesEarlierCommands(t *testing.T) {
	w := newWorld(t, 31)
	target, host := w.claim(0, "")
	writer := func(name string) sshconn.Command {
		return sshconn.Command{Name: name, Args: []string{name}, Script: `trap '' TERM HUP; while :; do mkdir -p "/etc/kubernetes/$1"; sleep 0.2; done`}
	}
	change := inBackground(func() (string, error) { return host.Change(w.ctx, writer("change")) })
	unit := inBackground(func() (string, error) { return host.Unit(w.ctx, "unit", writer("unit")) })
	w.await(0, "[[ -e /etc/kubernetes/change && -e /etc/kubernetes/unit ]]")
	wantFenced := func(when string, errs ...error) {
		_, changeErr := host.Change(w.ctx, sshconn.Command{Script: "mkdir /etc/kubernetes"})
		_, claimErr := w.tryClaim(target)
		for i, err := range append(errs, changeErr, claimErr) {
			if !errors.Is(err, sshhost.ErrFenced) {
				t.Errorf("%s: command %d: %v", when, i, err)
			}
		}
		w.sh(0, "test ! -e /etc/kubernetes")
	}
	w.sh(0, "touch /etc/cron.d/keeps-the-claim")
	w.wantReport(w.reset(target, v1alpha1.HostResetNormal), v1alpha1.ReasonVerificationFailed)
	wantFenced("while resetting", <-change, <-unit)
	w.wantReport(w.reset(target, v1alpha1.HostResetAcceptState), "")
	wantFenced("after the reset")
	w.claim(0, "")
	wantFenced("under the next claim")
}

// A reset kills whatever waits for its lock. It may kill a child first, so a script can end with any code.
func TestCommandThatAResetEndsIsFenced(t *testing.T) {
	w := newWorld(t, 31)
	_, host := w.claim(0, "")
	for name, end := range map[string]string{"killed": "kill -KILL $BASHPID", "child killed": "exit 1"} {
		w.run(name, func(t *testing.T) {
			w.sh(0, "rm -f /root/running /root/locked; printf '%-9s' active 1<>"+sshhost.ClaimFile)
			ctx, cancel := context.WithTimeout(w.ctx, 20*time.Second)
			defer cancel()
			ended := inBackground(func() (string, error) {
				return host.Change(ctx, sshconn.Command{Script: "exec 9<&-; touch /root/running; until [[ -e /root/locked ]]; do sleep 0.1; done; " + end})
			})
			w.await(0, "test -e /root/running")
			w.sh(0, "printf resetting 1<>"+sshhost.ClaimFile+"; systemd-run --collect --unit=reset flock /var/lib/guestcluster sh -c 'touch /root/locked; sleep 100'")
			if err := <-ended; !errors.Is(err, sshhost.ErrFenced) {
				t.Errorf("got %v, want %v", err, sshhost.ErrFenced)
			}
			w.sh(0, "systemctl stop reset")
		})
	}
}

func TestUnitResumes(t *testing.T) {
	w := newWorld(t, 31)
	_, host := w.claim(0, "")
	command := sshconn.Command{Name: "long", Vars: map[string]string{"token": "the-join-token"},
		Script: `echo run >>/root/runs; until [[ -e /root/finish ]]; do sleep 0.2; done; printf %s "$token"`}
	wantRuns := func(runs string) {
		t.Helper()
		out, err := host.Unit(w.ctx, "long", command)
		if got := w.sh(0, "wc -l </root/runs"); err != nil || out != "the-join-token" || got != runs {
			t.Errorf("%q, %v after %s runs, want %s", out, err, got, runs)
		}
	}
	ctx, kill := context.WithCancel(w.ctx)
	killed := inBackground(func() (string, error) { return host.Unit(ctx, "long", command) })
	w.await(0, "test -e /root/runs")
	if leaks := w.sh(0, `journalctl -a | grep -rsl 'the-join-toke[n]' - /proc/[0-9]*/{cmdline,environ} /run/guestcluster /run/systemd/transient || true`); leaks != "" {
		t.Errorf("the value is in %s", leaks)
	}
	kill()
	if err := <-killed; !errors.Is(err, context.Canceled) {
		t.Errorf("cancelled: %v", err)
	}
	w.sh(0, "touch /root/finish")
	wantRuns("1")
	w.cutSSH()
	wantRuns("1")
	w.reboot(0)
	wantRuns("2")

	for want, failing := range map[string]sshconn.Command{
		"exit code 7: broken": {Script: "echo broken >&2; (exit 7); true"},
		"within 1 s":          {Script: "sleep 100", Timeout: time.Second},
	} {
		if _, err := host.Unit(w.ctx, "failing", failing); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%v, want %s", err, want)
		}
	}
}

// The packages of systemd and libc run daemon-reexec, which closes the connection of systemd-run.
func TestUnitSurvivesAnUpgradeOfSystemd(t *testing.T) {
	w := newWorld(t, 31)
	_, host := w.claim(0, "")
	out, err := host.Unit(w.ctx, "upgrade", sshconn.Command{Script: "systemctl daemon-reexec; sleep 3; printf upgraded"})
	if err != nil || out != "upgraded" {
		t.Errorf("got %q and %v, want the unit's output", out, err)
	}
}

// systemd's default would wait for 90 s, by when a step has no time left to report the output.
func TestUnitThatIgnoresSIGTERMEndsSoonAfterItsLimit(t *testing.T) {
	w := newWorld(t, 31)
	_, host := w.claim(0, "")
	_, err := host.Unit(w.ctx, "stubborn", sshconn.Command{Script: "trap '' TERM; echo still waiting >&2; sleep 80", Timeout: 2 * time.Second})
	if exit, ok := errors.AsType[*sshconn.ExitError](err); !ok || !strings.Contains(exit.Stderr, "still waiting") {
		t.Errorf("got %v, want the unit's output", err)
	}
}

func TestHostileTextStaysData(t *testing.T) {
	w := newWorld(t, 31)
	const text = "-x $(touch executed) `touch executed` ]'\"; touch executed #\n* \\040 %s \xff"
	onHost := func(script string) {
		t.Helper()
		if out, err := w.hosts[0].Command(w.ctx, "bash", "-ec", script, "bash", text).CombinedOutput(); err != nil {
			t.Fatalf("%s: %v: %s", script, err, out)
		}
	}
	onHost(`mkdir -p "/opt/cni/owner $1"; mount -t tmpfs x "/opt/cni/owner $1"; echo owner | tee "/opt/cni/$1" "/opt/cni/owner $1/file"
echo 'VERSION_ID=$(touch executed)' >>/etc/os-release`)
	target, host := w.claim(0, "")
	out, err := host.Unit(w.ctx, "hostile", sshconn.Command{Vars: map[string]string{"text": text}, Args: []string{text}, Script: `
printf %s "$1" | put_file "/opt/cni/$text" 600
own_dir "/srv/$text"; mount -t tmpfs x "/srv/$text"
on_reset touch "/root/$text"
cat "/opt/cni/$text"`})
	if err != nil || out != text {
		t.Fatalf("%q, %v", out, err)
	}
	onHost(`touch "/etc/cron.d/$1"`)
	w.wantReport(w.reset(target, v1alpha1.HostResetNormal), v1alpha1.ReasonVerificationFailed, "new file /etc/cron.d/-x $(touch executed)")
	onHost(`rm "/etc/cron.d/$1"`)
	w.wantReport(w.reset(target, v1alpha1.HostResetNormal), "")
	onHost(`[[ $(<"/opt/cni/$1") == owner && -e "/opt/cni/owner $1/file" && -e /root/$1 && ! -e /srv/$1 && ! -e /executed && ! -e ~ops/executed ]]`)
}

func TestResetModes(t *testing.T) {
	w := newWorld(t, 31)
	const normal, force, accept = v1alpha1.HostResetNormal, v1alpha1.HostResetForce, v1alpha1.HostResetAcceptState
	const install = "put_file /usr/local/bin/kubelet 755 </bin/true; install -D /dev/null /etc/kubernetes/admin.conf"
	w.run("never claimed", func(*testing.T) {
		w.wantReport(w.reset(w.target(0), normal), "")
		w.sh(0, "test ! -e /var/lib/guestcluster")
	})
	w.run("claim file deleted", func(*testing.T) {
		target, _ := w.claim(0, install+`; rm "$claim_file"`)
		w.wantReport(w.reset(target, normal), v1alpha1.ReasonHostOccupied, "kubelet")
		w.wantReport(w.reset(target, accept), v1alpha1.ReasonHostOccupied, "kubelet")
		w.wantReport(w.reset(target, force), "")
	})
	w.run("baseline lost", func(*testing.T) {
		target, _ := w.claim(0, install)
		w.api.Merge(statePath(target), "data: {"+hostjob.BaselineKey+": ''}")
		w.wantReport(w.reset(target, normal), v1alpha1.ReasonVerificationFailed, "no baseline")
		w.sh(0, "touch /etc/cron.d/tenant")
		w.wantReport(w.reset(target, force), v1alpha1.ReasonVerificationFailed, "/etc/cron.d/tenant")
		w.sh(0, "rm /etc/cron.d/tenant")
		w.wantReport(w.reset(target, force), "")
	})
	w.run("other machine-id", func(*testing.T) {
		target, _ := w.claim(0, "put_file /etc/ours 644")
		target.MachineID = strings.Repeat("a", 32)
		w.wantReport(w.reset(target, force), v1alpha1.ReasonMachineIDChanged, target.MachineID)
		w.wantReport(w.reset(target, accept), "")
		w.sh(0, "test -e /etc/ours; test ! -e "+sshhost.ClaimFile)
	})
}

// A restored backup has the claim and the baseline of a lease that ended long ago.
func TestForcedResetOfAnOldClaimDeletesNothing(t *testing.T) {
	w := newWorld(t, 31)
	const owners = "/var/lib/containerd/owners"
	old, _ := w.claim(0, "")
	w.wantReport(w.reset(old, v1alpha1.HostResetNormal), "")
	laterLease := func() {
		later, _ := w.claim(0, "")
		w.wantReport(w.reset(later, v1alpha1.HostResetNormal), "")
	}
	for _, c := range []struct {
		name  string
		event func()
	}{
		{"the last release was of this claim", func() {}},
		{"another lease has come and gone", laterLease},
		{"the record of the last release is empty", func() { w.sh(0, ": >/var/lib/guestcluster/released") }},
	} {
		w.run(c.name, func(*testing.T) {
			c.event()
			w.sh(0, "install -D /dev/null "+owners)
			defer w.sh(0, "rm -rf /var/lib/containerd")
			w.wantReport(w.reset(old, v1alpha1.HostResetForce), v1alpha1.ReasonHostOccupied, owners)
			w.sh(0, "test -e "+owners+"; test ! -e "+sshhost.ClaimFile)
		})
	}
	w.run("a deleted claim file is still recovered on a host that was used before", func(*testing.T) {
		laterLease()
		target, _ := w.claim(0, `install -D /dev/null /etc/kubernetes/admin.conf; rm "$claim_file"`)
		w.wantReport(w.reset(target, v1alpha1.HostResetForce), "")
		w.sh(0, "test ! -e /etc/kubernetes")
	})
}
