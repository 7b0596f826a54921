package sshhost

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"time"

	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/internal/host/hostreset"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/steps/internal/sshconn"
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
// it, reboots it if the policy says so, and removes the claim. It resumes after an interruption
// at any point. It returns the facts whenever it could read them, and logs each difference.
func (h *Host) Reset(ctx context.Context, store *Store, job hostjob.Reset, now func() time.Time, log io.Writer) (*Facts, error) {
	if h.target.Claim == nil {
		return nil, errNoClaim
	}
	text, err := store.get(ctx, h.target, hostjob.BaselineKey)
	if err != nil {
		return nil, err
	}
	h.client.AnswerRecordedSudo() // Otherwise the cluster would keep running on such a host.
	r := &reset{Host: h, job: job, now: now, store: store, log: log, storedSize: len(text), stored: parseBaseline(text, *h.target.Claim)}
	if err = r.run(ctx); errors.Is(err, ErrFenced) {
		err = h.lostRace(ctx)
	}
	return r.facts, err
}

type reset struct {
	*Host
	job   hostjob.Reset
	store *Store
	log   io.Writer
	now   func() time.Time
	// stored is the baseline that verification uses, or nil.
	stored     *baseline
	storedSize int
	// facts are the latest that were read.
	facts *Facts
	// cleaned is the outcome of the last cleaning.
	cleaned cleaned
	// accepted is true once verification has found the differences that the job accepts.
	accepted bool
	rebooted bool
}

func (r *reset) run(ctx context.Context) error {
	fmt.Fprintf(r.log, "%s: inspecting\n", r.target.Name)
	if err := r.resumeReboot(ctx); err != nil {
		return err
	}
	s, err := r.observe(ctx, sshconn.Command{Name: "inspect the host", Script: factsScript + baselineCopyScript})
	if err != nil {
		return err
	}
	force := r.job.Mode == v1alpha1.HostResetForce
	onHost := parseBaseline(s.text("baseline"), *r.target.Claim)
	before := cmp.Or(r.stored, onHost)
	lostClaimFile := r.stored != nil && !r.facts.showsRelease(r.target.Claim, onHost)
	switch {
	case r.job.Mode == v1alpha1.HostResetAcceptState:
		err = r.refusalToAccept(ctx, before)
	case r.facts.hasClaimFile || force && lostClaimFile:
		if !r.job.MayClean(r.now()) {
			return sshconn.Problem(v1alpha1.ReasonResetFailed,
				"the reset changed nothing, because it may no longer clean the host unattended. "+hostreset.Warning)
		}
		if force {
			r.stored = before
		}
		err = r.restore(ctx, before)
	default:
		if err = r.facts.occupied(); err == nil {
			err = r.verify(ctx, nil)
		}
	}
	if err != nil || !r.facts.hasClaimFile {
		return err
	}
	_, err = r.Run(ctx, sshconn.Command{Name: "remove the claim", Script: releaseScript})
	return err
}

// refusalToAccept returns an error if accept-state must not release the host, such as when the cluster's data remains.
func (r *reset) refusalToAccept(ctx context.Context, before *baseline) error {
	occupied := r.facts.occupied()
	if !r.facts.hasClaimFile {
		return occupied
	}
	// Moved data comes first, because removing Kubernetes by hand can delete the only files that say where it is.
	c := r.cleaner(before)
	_, moved, err := c.findData(ctx)
	found := slices.Concat(moved.deletable, moved.remaining)
	switch {
	case moved.hidden != "":
		return moved.problem()
	case len(found) > 0:
		for _, name := range found { // the message has room for only a few
			c.log("remains: " + escape(name))
		}
		// accept-state does not unmount the pods' volumes, so a user's rm would delete their content. Advise a reset if possible.
		advice := "retry the reset, which deletes them or says what you must do"
		if r.facts.otherMachine(r.target.MachineID) != nil {
			advice = "no reset accepts the new machine-id, so unmount what findmnt shows in these paths, and then delete them"
		}
		return sshconn.Problem(v1alpha1.ReasonResetFailed, "the cluster's data or keys remain; "+advice+": "+pathList(found))
	case err != nil || occupied != nil:
		return cmp.Or(err, occupied)
	}
	return c.lapsingRefusal(ctx)
}

// showsRelease reports whether a claim has ended on a host that has no claim file, so that whatever is on the host
// is someone else's. The host remembers only its last release, but it keeps its copy of a claim's baseline
// until that claim is released or another one begins.
func (f *Facts) showsRelease(claim *v1alpha1.HostClaim, baselineCopy *baseline) bool {
	return sameClaim(f.released, claim) || f.hasReleasedFile && baselineCopy == nil
}

// observe updates the facts, and refuses a host that is not this reset's.
func (r *reset) observe(ctx context.Context, command sshconn.Command) (sections, error) {
	facts, s, err := r.inspect(ctx, command)
	if err != nil {
		return nil, err
	}
	r.facts = facts
	machineID := r.target.MachineID
	if r.job.Mode == v1alpha1.HostResetAcceptState {
		machineID = ""
	}
	return s, cmp.Or(facts.claimedByOther(r.target.Claim), facts.otherMachine(machineID), facts.unsupported())
}

// restore cleans the host, and once more after a reboot if that is due.
func (r *reset) restore(ctx context.Context, before *baseline) error {
	// If the claim is no longer active, an earlier attempt has stopped the etcd member, and may have deleted etcd's keys.
	if r.job.LeaveEtcd && r.facts.claimActive {
		err := r.cleaner(before).leaveEtcd(ctx)
		if err != nil {
			return err
		}
	}
	err := r.clean(ctx, before)
	if ctx.Err() != nil || r.rebooted || r.accepted || !wantsReboot(r.job.Policy.Reboot, err) {
		return err
	}
	if err != nil {
		fmt.Fprintf(r.log, "%s: %v\n", r.target.Name, err)
	}
	if err := r.reboot(ctx); err != nil {
		return err
	}
	return r.clean(ctx, before)
}

// clean removes Kubernetes and verifies the result. Without any baseline it
// cannot tell what is the owner's, so it only stops Kubernetes and undoes the journal.
func (r *reset) clean(ctx context.Context, before *baseline) error {
	fmt.Fprintf(r.log, "%s: removing Kubernetes\n", r.target.Name)
	outcome, err := r.cleaner(before).clean(ctx)
	if err != nil {
		return err
	}
	r.cleaned = outcome
	var healer func(sections) removals
	if before != nil {
		healer = func(now sections) removals { return heal(before.State, now, outcome.traces) }
	}
	return cmp.Or(r.verify(ctx, healer), outcome.refusal)
}

func (r *reset) cleaner(before *baseline) cleaner {
	return cleaner{
		run: r.Run, before: before, listed: r.job.Policy.EmptyDirectories, force: r.job.Mode == v1alpha1.HostResetForce,
		originals: path.Join(originalsDir, string(r.target.Claim.ConsumerUID)),
		log:       func(line string) { fmt.Fprintf(r.log, "%s: %s\n", r.target.Name, line) },
	}
}

// verify compares the host with the stored baseline. Between its attempts it applies what healer returns, if there is one.
func (r *reset) verify(ctx context.Context, healer func(sections) removals) error {
	fmt.Fprintf(r.log, "%s: verifying\n", r.target.Name)
	var command sshconn.Command
	for attempt := 1; ; attempt++ {
		command.Name, command.Timeout = "verify the host", cleanTimeout
		command.Script += bootedScript + factsScript + networkScript + snapshotScript
		s, err := r.observe(ctx, command)
		if err != nil {
			return err
		}
		differences, err := r.compare(ctx, s)
		if err != nil {
			return err
		}
		var pending removals
		if healer != nil {
			pending = healer(s)
		}
		if len(differences)+len(r.facts.occupants)+len(pending) == 0 || attempt == verifyAttempts {
			return r.verdict(differences)
		}
		fmt.Fprintf(r.log, "%s: verifying again: %d differences, %d occupants, %d pending removals\n", r.target.Name, len(differences), len(r.facts.occupants), len(pending))
		if command = (sshconn.Command{}); len(pending) > 0 {
			command = pending.command(s)
		}
		if !step.Pause(ctx, verifyPause) {
			return ctx.Err()
		}
	}
}

// compare returns the differences that neither the inventory ignores nor an update explains.
func (r *reset) compare(ctx context.Context, s sections) ([]difference, error) {
	if r.stored == nil {
		return nil, nil
	}
	now := parseSnapshot(s)
	differences, u := r.stored.differences(now, parseBirths(s["births"]), r.cleaned), newUpdates(r.stored.State, now)
	if query, ok := u.query(differences); ok {
		out, err := r.Run(ctx, query)
		if err != nil {
			return nil, err
		}
		differences = u.unexplained(differences, parseSections(out))
	}
	return withoutIgnored(differences, r.job.Policy.IgnoreDifferences), nil
}

func (r *reset) verdict(differences []difference) error {
	for _, difference := range differences {
		fmt.Fprintf(r.log, "%s: %s\n", r.target.Name, difference)
	}
	r.accepted = len(differences) > 0 && hostjob.DifferencesID(texts(differences)) == r.job.AcceptedDifferences
	switch {
	case len(differences) > 0 && !r.accepted:
		return newDiffersError(differences, r.storedSize)
	case r.stored == nil && r.facts.hasClaimFile && r.job.Mode != v1alpha1.HostResetForce:
		return sshconn.Problem(v1alpha1.ReasonVerificationFailed,
			"ConfigMap "+r.target.State+" has no baseline of this claim; inspect the host, then accept its state")
	}
	return cmp.Or(r.facts.occupied(), r.facts.diskFull())
}
