package sshhost

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strconv"
	"time"

	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/internal/remote/sshconn"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/steps/step"
)

const (
	cleanTimeout = 10 * time.Minute
	// The kernel removes the links and sockets of a killed pod with a delay.
	verifyAttempts = 3
	verifyPause    = time.Second

	// baselineCopyScript prints the host's copy of the baseline. A tenant can edit
	// it, so only a forced reset verifies against it, when the stored one is lost.
	baselineCopyScript = `section baseline; print_file "$state_dir/baseline"` + "\n"
)

// Reset cleans the host as far as the claim file and the mode allow, verifies
// it and removes the claim. It resumes after an interruption at any point. It
// returns the facts whenever it could read them, and logs each difference.
func (h *Host) Reset(ctx context.Context, store *Store, mode v1alpha1.HostResetMode, log io.Writer) (*Facts, error) {
	if h.target.Claim == nil {
		return nil, errNoClaim
	}
	text, err := store.get(ctx, h.target, hostjob.BaselineKey)
	if err != nil {
		return nil, err
	}
	r := &reset{Host: h, mode: mode, log: log, stored: parseBaseline(text, *h.target.Claim)}
	if err = r.run(ctx); errors.Is(err, ErrFenced) {
		err = h.lostRace(ctx)
	}
	return r.facts, err
}

type reset struct {
	*Host
	mode v1alpha1.HostResetMode
	log  io.Writer
	// stored is the baseline that verification uses, or nil.
	stored *baseline
	// facts are the latest that were read.
	facts *Facts
}

func (r *reset) run(ctx context.Context) error {
	s, err := r.observe(ctx, sshconn.Command{Name: "inspect the host", Script: factsScript + baselineCopyScript})
	if err != nil {
		return err
	}
	force := r.mode == v1alpha1.HostResetForce
	// After its release, whatever is on the host is someone else's.
	released := sameClaim(r.facts.released, r.target.Claim)
	switch {
	case r.mode == v1alpha1.HostResetAcceptState:
		err = r.facts.occupied()
	case r.facts.hasClaimFile || force && r.stored != nil && !released:
		before := cmp.Or(r.stored, parseBaseline(s.text("baseline"), *r.target.Claim))
		if force {
			r.stored = before
		}
		err = r.clean(ctx, before)
	default:
		if err = r.facts.occupied(); err == nil {
			err = r.verify(ctx, sshconn.Command{})
		}
	}
	if err != nil || !r.facts.hasClaimFile {
		return err
	}
	_, err = r.Run(ctx, sshconn.Command{Name: "remove the claim", Script: releaseScript})
	return err
}

// observe updates the facts, and refuses a host that is not this reset's.
func (r *reset) observe(ctx context.Context, command sshconn.Command) (sections, error) {
	facts, s, err := r.inspect(ctx, command)
	if err != nil {
		return nil, err
	}
	r.facts = facts
	machineID := r.target.MachineID
	if r.mode == v1alpha1.HostResetAcceptState {
		machineID = ""
	}
	return s, cmp.Or(facts.claimedByOther(r.target.Claim), facts.otherMachine(machineID), facts.unsupported())
}

// clean removes Kubernetes and verifies the result. Without any baseline it
// cannot tell what is the owner's, so it only stops Kubernetes and undoes the journal.
func (r *reset) clean(ctx context.Context, before *baseline) error {
	fmt.Fprintf(r.log, "%s: removing Kubernetes\n", r.target.Name)
	command := sshconn.Command{
		Name: "clean the host", Script: stopScript + bootedScript + purgeScript + undoScript + networkScript, Timeout: cleanTimeout,
		Vars: map[string]string{"force": strconv.FormatBool(r.mode == v1alpha1.HostResetForce)},
	}
	if before != nil {
		command.Args = before.purgeArgs()
	}
	out, err := r.Run(ctx, command)
	if err != nil {
		return err
	}
	if before == nil {
		return r.verify(ctx, sshconn.Command{})
	}
	network := parseSections(out)
	return r.verify(ctx, sshconn.Command{
		Script: unplugScript, Args: unplugArgs(before.State, network), Vars: map[string]string{"boot_id": network.text("network-boot-id")},
	})
}

// verify compares the host with the stored baseline. To save a round trip, it
// runs first in the same command.
func (r *reset) verify(ctx context.Context, first sshconn.Command) error {
	fmt.Fprintf(r.log, "%s: verifying\n", r.target.Name)
	for attempt := 1; ; attempt++ {
		command := sshconn.Command{Name: "verify the host", Script: bootedScript + factsScript + networkScript + snapshotScript}
		if attempt == 1 {
			command.Script, command.Args, command.Vars = first.Script+command.Script, first.Args, first.Vars
		}
		s, err := r.observe(ctx, command)
		if err != nil {
			return err
		}
		var differences []string
		if r.stored != nil {
			differences = r.stored.State.differences(parseSnapshot(s))
		}
		if len(differences)+len(r.facts.occupants) == 0 || attempt == verifyAttempts {
			return r.verdict(differences)
		}
		if !step.Pause(ctx, verifyPause) {
			return ctx.Err()
		}
	}
}

func (r *reset) verdict(differences []string) error {
	for _, difference := range differences {
		fmt.Fprintf(r.log, "%s: %s\n", r.target.Name, difference)
	}
	switch {
	case len(differences) > 0:
		return sshconn.Problem(v1alpha1.ReasonVerificationFailed,
			"the host differs from its baseline: "+summary(differences))
	case r.stored == nil && r.facts.hasClaimFile && r.mode != v1alpha1.HostResetForce:
		return sshconn.Problem(v1alpha1.ReasonVerificationFailed,
			"ConfigMap "+r.target.State+" has no baseline of this claim; inspect the host, then accept its state")
	}
	return cmp.Or(r.facts.occupied(), r.facts.diskFull())
}
