package resethost

import (
	"context"
	"encoding/json"
	"flag"
	"io"
	"time"

	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/steps/internal/sshhost"
	"opdev.io/guestcluster/pkg/steps/step"
)

// Command returns the step.
func Command() step.Command {
	return step.Command{
		Name:  "reset-host",
		Short: "remove Kubernetes from an SSH host and compare the host with its baseline",
		New: func(flags *flag.FlagSet, progress io.Writer) step.Runner {
			return resetter{sshhost.NewReporter(flags, progress, v1alpha1.ReasonResetFailed), progress}
		},
	}
}

type resetter struct {
	*sshhost.Reporter
	progress io.Writer
}

// Run implements step.Runner.
func (r resetter) Run(ctx context.Context) error {
	job, err := parseJob(r.Job)
	if err != nil {
		return err
	}
	if err := r.Connect(ctx); err != nil {
		return err
	}
	if job.Policy.Reboot == v1alpha1.HostRebootOnDifference || job.Policy.Reboot == v1alpha1.HostRebootAlways {
		r.Extend(sshhost.RebootTimeout)
	}
	return r.Report(ctx, job.ID, job.Host, func(ctx context.Context, host *sshhost.Host) (*sshhost.Facts, error) {
		return host.Reset(ctx, r.Store, job, time.Now, r.progress)
	})
}

func parseJob(text string) (job hostjob.Reset, err error) {
	if err := json.Unmarshal([]byte(text), &job); err != nil {
		return job, step.UserError("the job is not a reset in JSON: %v", err)
	}
	if job.ID == "" || job.Host.Address == "" || job.Host.State == "" || job.Host.Claim == nil {
		return job, step.UserError("the job needs an id, and a host with an address, a state and a claim")
	}
	switch job.Mode {
	case v1alpha1.HostResetNormal, v1alpha1.HostResetForce, v1alpha1.HostResetAcceptState:
		return job, nil
	}
	return job, step.UserError("the job has the unknown mode %q; use Normal, Force or AcceptState", job.Mode)
}
