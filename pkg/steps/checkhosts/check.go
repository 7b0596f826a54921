package checkhosts

import (
	"context"
	"encoding/json"
	"flag"
	"io"

	"golang.org/x/sync/errgroup"

	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/steps/internal/sshhost"
	"opdev.io/guestcluster/pkg/steps/step"
)

// parallel is how many hosts are checked at once.
const parallel = 10

// Command returns the step.
func Command() step.Command {
	return step.Command{
		Name:  "check-hosts",
		Short: "check that SSH hosts are reachable, supported and vacant",
		New: func(flags *flag.FlagSet, progress io.Writer) step.Runner {
			return checker{sshhost.NewReporter(flags, progress, v1alpha1.ReasonCheckFailed)}
		},
	}
}

type checker struct{ *sshhost.Reporter }

// Run implements step.Runner.
func (c checker) Run(ctx context.Context) error {
	job, err := parseJob(c.Job)
	if err != nil {
		return err
	}
	if err := c.Connect(ctx); err != nil {
		return err
	}
	var group errgroup.Group
	group.SetLimit(parallel)
	for _, target := range job.Hosts {
		group.Go(func() error {
			return c.Report(ctx, job.ID, target.Target, func(ctx context.Context, host *sshhost.Host) (*sshhost.Facts, error) {
				return host.Check(ctx, target.RegenerateMachineID)
			})
		})
	}
	return group.Wait()
}

func parseJob(text string) (job hostjob.Check, err error) {
	if err := json.Unmarshal([]byte(text), &job); err != nil {
		return job, step.UserError("the job is not a check in JSON: %v", err)
	}
	if job.ID == "" || len(job.Hosts) == 0 {
		return job, step.UserError("the job needs an id and hosts")
	}
	for i, host := range job.Hosts {
		if host.Address == "" || host.State == "" {
			return job, step.UserError("hosts[%d] of the job needs an address and a state", i)
		}
	}
	return job, nil
}
