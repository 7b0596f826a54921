package sshhost

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/steps/internal/sshconn"
)

const (
	// originalsDir keeps the backup of each file that a reset could not restore, by consumer.
	originalsDir = "/var/lib/guestcluster/originals"
	// A listing is acted on for this many seconds. A reconnection can take longer.
	listingLifetime = 60
	cleanAttempts   = 4
)

// errStale reports that the host has changed since it was listed.
var errStale = errors.New("the host's files or mounts keep changing while the reset lists them")

// cleaner removes a cluster from a host. Its scripts list the host, a survey decides, and a script applies that.
type cleaner struct {
	run func(context.Context, sshconn.Command) (string, error)
	log func(line string)
	// before is nil if the baseline is lost.
	before *baseline
	listed []v1alpha1.HostDirectory
	force  bool
	// originals is this claim's directory in originalsDir.
	originals string
}

// cleaned is the outcome of a cleaning.
type cleaned struct {
	traces traces
	// kept and logs are the sweep's. kept also has the files of the journal that remain.
	kept []difference
	logs []string
	// emptied are the directories that have lost all their content.
	emptied []string
	// refusal names the first listed directory that was not emptied.
	refusal error
}

func (c cleaner) clean(ctx context.Context) (cleaned, error) {
	for attempt := 1; ; attempt++ {
		outcome, err := c.cleanOnce(ctx)
		if exit, ok := errors.AsType[*sshconn.ExitError](err); ok && exit.Code == exitStale {
			err = errStale
		}
		if !errors.Is(err, errStale) || attempt == cleanAttempts {
			return outcome, err
		}
		c.log("listing again, because the host has changed")
	}
}

func (c cleaner) cleanOnce(ctx context.Context) (cleaned, error) {
	stopped, err := c.stop(ctx)
	if err != nil {
		return cleaned{}, err
	}
	c.log("cleaning")
	outcome, first := cleaned{traces: parseTraces(stopped.out)}, stopped.planSweep(c.directories())

	// The traces go with the directories, so what they identify is removed first.
	command := c.unplugCommand(stopped)
	command.Name, command.Vars["older"] = "list the host's files", stopped.before.olderPatterns()
	command.Script += deleteRecordsScript + sweepScript + surveyScript + describeScript + versionsScript + placesScript
	command.Args = slices.Concat(command.Args, first.args(stopped.before.Mounts))
	s, err := c.list(ctx, command)
	if err != nil {
		return cleaned{}, err
	}
	final := s.planSweep(c.directories())
	if !final.sameDirectories(first) {
		return cleaned{}, errStale
	}
	outcome.emptied = final.scratch

	vars := freshVars(stopped, s)
	vars["originals_dir"] = c.originals
	outcome.kept, outcome.logs = final.kept, final.logs
	for _, e := range s.entries {
		u := s.planUndo(e, final)
		u.addTo(vars, e.number)
		if u.report != nil {
			outcome.kept = append(outcome.kept, *u.report)
		}
		if u.report != nil && e.kind == replacedFile {
			c.log(fmt.Sprintf("%s is not restored; the original is %s", escape(e.path), escape(c.originals+e.path)))
		}
	}
	if len(final.refusals) > 0 {
		outcome.refusal = final.refusals[0].HostProblem
	}
	_, err = c.run(ctx, c.fenced(sshconn.Command{
		Name: "clean the host", Script: freshScript + sweepScript + purgeScript + describeScript + undoScript, Vars: vars, Args: final.args(s.before.Mounts),
	}))
	return outcome, err
}

// unplugCommand removes the cluster's links, routes, addresses and rules. Without a baseline it removes none.
func (c cleaner) unplugCommand(stopped *survey) sshconn.Command {
	var network removals
	if c.before != nil {
		network = unplug(c.before.State, stopped.out, parseTraces(stopped.out))
	}
	return network.command(stopped.out)
}

// freshVars returns the variables with which scripts/fresh.sh ends a command whose listings of the host are out of date:
// the host has rebooted since the first listing, or the last one is older than listingLifetime.
func freshVars(first, last *survey) map[string]string {
	return map[string]string{
		"listed_boot_id": first.out.text("listed-boot-id"),
		"deadline":       strconv.FormatInt(number(last.out.text("uptime"))+listingLifetime, 10),
	}
}

// lapsingRefusal returns the refusal to empty a listed directory that would no longer hold once the claim is removed.
func (c cleaner) lapsingRefusal(ctx context.Context) error {
	if len(c.directories()) == 0 {
		return nil
	}
	out, err := c.run(ctx, sshconn.Command{Name: "resolve the directories", Script: placesScript, Vars: c.vars()})
	if err != nil {
		return err
	}
	s := newSurvey(c.before, parseSections(out))
	for _, directory := range c.directories() {
		if r := s.refuse(directory, s.mounts); r != nil && r.lapses {
			return r.HostProblem
		}
	}
	return nil
}

// directories returns none without a baseline, which alone shows that a mount is the same as at the claim.
func (c cleaner) directories() []v1alpha1.HostDirectory {
	if c.before == nil {
		return nil
	}
	return c.listed
}

func (c cleaner) list(ctx context.Context, command sshconn.Command) (*survey, error) {
	out, err := c.run(ctx, c.fenced(command))
	return newSurvey(c.before, parseSections(out)), err
}

func (c cleaner) fenced(command sshconn.Command) sshconn.Command {
	command.Timeout = cleanTimeout
	return prepend(command, stopScript, c.vars())
}

func (c cleaner) vars() map[string]string {
	var listed []string
	for _, directory := range c.directories() {
		listed = append(listed, string(directory))
	}
	return map[string]string{"force": strconv.FormatBool(c.force), "listed": strings.Join(listed, "\n")}
}
