package sshhost

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/steps/internal/sshconn"
	"opdev.io/guestcluster/pkg/steps/step"
)

// Reporter is what the steps check-hosts and reset-host share: their flags,
// and the way in which the outcome for a host becomes a Report.
type Reporter struct {
	// Job is the flag job.
	Job string
	// Store is set by Connect.
	Store *Store

	namespace string
	timeout   time.Duration
	options   sshconn.Options
	passwords *PasswordGuard
	fallback  v1alpha1.Reason
}

// NewReporter declares the flags. fallback is the reason for errors that have none.
func NewReporter(flags *flag.FlagSet, progress io.Writer, fallback v1alpha1.Reason) *Reporter {
	r := &Reporter{fallback: fallback, options: sshconn.Options{Progress: progress, Bastions: &sshconn.Bastions{}}}
	step.Required(flags, &r.namespace, "namespace", "namespace of the state ConfigMaps")
	step.Required(flags, &r.Job, "job", "the job as JSON")
	flags.StringVar(&r.options.Credentials, "credentials", "", "directory with the files <Secret name>/<key>")
	flags.DurationVar(&r.options.Reconnect, "reconnect", 0, "how long an unreachable host is dialed again")
	flags.DurationVar(&r.timeout, "timeout", 0, "time limit for one host")
	step.BindFailure(flags)
	return r
}

// Connect validates the flags and creates the Store.
func (r *Reporter) Connect(ctx context.Context) error {
	if r.timeout <= 0 || r.options.Reconnect < 0 {
		return step.UserError("timeout must be positive and reconnect must not be negative")
	}
	env, err := EnvFrom(ctx)
	if err != nil {
		return err
	}
	r.options.Dial = env.Dial
	if r.passwords, err = NewPasswordGuard(env.Config, r.namespace, r.options.Progress); err != nil {
		return err
	}
	r.Store, err = NewStore(env.Config, r.namespace)
	return err
}

// Extend raises the time limit for one host.
func (r *Reporter) Extend(by time.Duration) { r.timeout += by }

// Report runs work on a host and stores the outcome. An interruption or an API
// error says nothing about the host, so it is returned and nothing is stored.
func (r *Reporter) Report(ctx context.Context, id string, target hostjob.Target, work func(context.Context, *Host) (*Facts, error)) error {
	report, err := r.run(ctx, target, work)
	switch {
	case ctx.Err() != nil:
		return step.Interrupted(ctx, nil)
	case step.Final(err):
		return err
	case err == nil:
		fmt.Fprintf(r.options.Progress, "%s: passed\n", target.Name)
	default:
		if !errors.As(err, &report.Problem) {
			report.Problem = sshconn.Problem(r.fallback, err.Error()+"; repair the host and retry")
		}
		if d, ok := errors.AsType[*differsError](err); ok {
			report.Differences, report.OmittedDifferences = d.listed, len(d.differences)-len(d.listed)
		}
		fmt.Fprintf(r.options.Progress, "%s: %v\n", target.Name, report.Problem)
	}
	report.ID = id
	encoded, err := json.Marshal(report)
	if err != nil {
		return fmt.Errorf("encode the report: %w", err)
	}
	if err = r.Store.put(ctx, target, hostjob.ReportKey, encoded); apierrors.IsNotFound(err) {
		fmt.Fprintf(r.options.Progress, "%s: ConfigMap %s was deleted; the report is discarded\n", target.Name, target.State)
		return nil
	}
	return err
}

func (r *Reporter) run(ctx context.Context, target hostjob.Target, work func(context.Context, *Host) (*Facts, error)) (hostjob.Report, error) {
	var report hostjob.Report
	host, err := New(target, r.options)
	if err != nil {
		return report, err
	}
	defer host.Close()
	ctx, cancel := context.WithTimeoutCause(ctx, r.timeout, fmt.Errorf("no result within %s", r.timeout))
	defer cancel()
	facts, err := work(r.passwords.For(ctx, target), host)
	if facts != nil {
		report.NodeInfo = &facts.HostNodeInfo
		report.Recheck = err == nil && facts.cannotInstall() != nil
	}
	report.HostKey, report.BastionHostKey = host.client.HostKeys()
	return report, err
}
