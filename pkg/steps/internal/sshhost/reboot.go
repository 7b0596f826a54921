package sshhost

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"opdev.io/guestcluster/internal/base/sleep"
	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/steps/internal/sshconn"
	"opdev.io/guestcluster/pkg/steps/step"
)

const (
	// RebootTimeout allows for a server's shutdown, memory test and boot.
	RebootTimeout = 20 * time.Minute
	rebootPause   = 2 * time.Second
	// sudoPause lets a shutdown that has broken sudo end. sudo gets one more try, because each may count against the account.
	sudoPause = 15 * time.Second
	// shutdownPatience is how long the host has to end the connection before it is asked again.
	shutdownPatience = time.Minute
)

// wantsReboot decides by the outcome of cleaning and verifying. OnDifference does
// not reboot a host that has a difference that would stay, and quarantine it anyway.
func wantsReboot(policy v1alpha1.HostRebootPolicy, outcome error) bool {
	always := policy == v1alpha1.HostRebootAlways
	if !always && policy != v1alpha1.HostRebootOnDifference {
		return false
	}
	if differs, ok := errors.AsType[*differsError](outcome); ok {
		return always || !slices.ContainsFunc(differs.differences, func(d difference) bool { return d.survivesReboot(differs.differences) })
	}
	// A process that cannot be killed, or a mount that cannot be unmounted, fails or blocks a script.
	_, failed := errors.AsType[*sshconn.ExitError](outcome)
	return failed || errors.Is(outcome, context.DeadlineExceeded) || always && outcome == nil
}

// request identifies the reset in the record of its reboot, across steps and runs.
func (r *reset) request() string {
	return fmt.Sprintf("%s/%d ", r.target.Claim.ConsumerUID, r.job.Generation)
}

// reboot records the boot that it ends before it does so. A later step thus never reboots again.
func (r *reset) reboot(ctx context.Context) error {
	if err := r.store.put(ctx, r.target, hostjob.RebootKey, []byte(r.request()+r.facts.BootID)); err != nil {
		return err
	}
	return r.leaveBoot(ctx, r.facts.BootID)
}

// resumeReboot finishes the reboot that an earlier step of this reset has recorded.
func (r *reset) resumeReboot(ctx context.Context) error {
	record, err := r.store.get(ctx, r.target, hostjob.RebootKey)
	if bootID, ok := strings.CutPrefix(record, r.request()); ok {
		return r.leaveBoot(ctx, bootID)
	}
	return err
}

// leaveBoot returns once the host has finished another boot. Until then, commands fail in many ways.
func (r *reset) leaveBoot(ctx context.Context, bootID string) error {
	fmt.Fprintf(r.log, "%s: rebooting\n", r.target.Name)
	r.rebooted = true
	r.client.ExpectBoot()
	wait, cancel := context.WithTimeout(ctx, RebootTimeout)
	defer cancel()
	last, sudoFailed := errors.New("it has not shut down"), false
	for {
		out, err := r.Run(wait, sshconn.Command{Name: "reboot", Script: rebootScript, Vars: map[string]string{"boot_id": bootID}, Timeout: cleanTimeout})
		out, _ = sshconn.CutMerged(out)
		problem, _ := errors.AsType[*v1alpha1.HostProblem](err)
		pause := rebootPause
		switch {
		case err == nil && out == "":
			return nil
		case err == nil:
			// A host that is shutting down may reject a correct password, which is then not sent again.
			r.client.AwaitDisconnect(wait, shutdownPatience)
		case errors.Is(err, ErrFenced), problem != nil && (problem.Reason == v1alpha1.ReasonAuthenticationFailed || problem.Reason == v1alpha1.ReasonHostKeyChanged):
			return err
		case problem != nil && problem.Reason == v1alpha1.ReasonSudoFailed:
			if sudoFailed {
				return err
			}
			last, sudoFailed, pause = err, true, sudoPause
		case err != nil && !sleep.Ended(wait):
			last = err
		}
		if !step.Pause(wait, pause) {
			return cmp.Or(context.Cause(ctx), error(sshconn.Problem(v1alpha1.ReasonResetFailed, fmt.Sprintf(
				"the host did not finish its reboot within %s (%s); check its console, and retry", RebootTimeout, bounded(last.Error(), maxListLength)))))
		}
	}
}
