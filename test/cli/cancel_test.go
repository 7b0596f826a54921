//go:build integration && linux

package cli

import (
	"strings"
	"syscall"
	"testing"
	"time"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/internal/broker"
)

const waitsBeforeTheHold = "Waiting 10s before the hold"

// GitLab's Docker executor signals the newest process first, and make reports its death as an ordinary failure.
func TestAJobThatIsCancelledFromItsCommandUpwardsIsReleased(t *testing.T) {
	w := working(t)
	w.write("Makefile", "e2e:\n\t@echo $$$$ > pid; echo started; exec cat\n", 0o644)
	p := w.plugin("run --pool p --name job --hold-on-failure 1h -- make e2e").start().prints("started")
	w.shell("kill $(cat pid)").start().exits(0)
	time.Sleep(3 * time.Second)
	p.signal(syscall.SIGTERM).exits(2, waitsBeforeTheHold, "Released lease")
	spec := w.lease("job").Spec
	if !spec.Release || spec.HolderFailed {
		t.Errorf("want a release and no request for a hold:\n%s", p.output())
	}
}

func TestOnlyAFailureWithoutATerminalWaitsForASignal(t *testing.T) {
	w := working(t)
	const run = "run --pool p --hold-on-failure 1h"
	const failsOnSignal = ` -- sh -c 'trap "exit 2" TERM; echo started; while sleep 0.1; do :; done'`
	for name, p := range map[string]*process{
		"a success":        w.run(run+" -- true", 0),
		"no hold":          w.run("run --pool p -- false", 1),
		"a usual cancel":   w.plugin(run + failsOnSignal).start().prints("started").signal(syscall.SIGTERM).exits(2),
		"a user's failure": w.plugin(run + " -- false").onTerminal().start().prints("is held until").exits(1),
	} {
		if strings.Contains(p.output(), waitsBeforeTheHold) {
			t.Errorf("%s waits:\n%s", name, p.output())
		}
	}
}

func TestALeaseThatExpiresBeforeTheDelayedHoldIsHeld(t *testing.T) {
	t.Parallel()
	w := newWorld(t).withPool(broker.Act{}, &v1alpha1.LeasePolicy{MaxHeld: new(int32(2))})
	w.withNodes()
	p := w.kind("--pool p --name job --ttl 24s --hold-on-failure 1h", `
		kubectl guestcluster extend job --by 1h
		kind create cluster --name a; kind create cluster --name b; kind delete clusters --all
		echo all gone; read go; exit 3`).prints("all gone")
	time.Sleep(time.Until(w.lease("job-2").Status.ExpiresAt.Add(-8 * time.Second)))
	output := p.send("\n").exits(3).output()
	if !w.lease("job").Held() || !w.lease("job-2").Held() {
		t.Errorf("want both leases held:\n%s", output)
	}
	if strings.Count(output, waitsBeforeTheHold) != 1 {
		t.Errorf("want one wait:\n%s", output)
	}
}
