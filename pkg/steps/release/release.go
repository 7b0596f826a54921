package release

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/rest"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/lessee"
	"opdev.io/guestcluster/pkg/steps/internal/management"
	"opdev.io/guestcluster/pkg/steps/internal/taskrun"
	"opdev.io/guestcluster/pkg/steps/kube"
	"opdev.io/guestcluster/pkg/steps/step"
)

// timeout bounds the step: an API outage longer than this is left to the
// controller's watch on the holder.
const timeout = 2 * time.Minute

// Leases is what the step does with leases.
type Leases interface {
	Get(ctx context.Context, name string, opts metav1.GetOptions) (*v1alpha1.ClusterLease, error)
	Patch(ctx context.Context, name string, pt types.PatchType, data []byte, opts metav1.PatchOptions, subresources ...string) (*v1alpha1.ClusterLease, error)
}

type lister interface {
	List(ctx context.Context, opts metav1.ListOptions) (*v1alpha1.ClusterLeaseList, error)
}

// Releaser is the step.
type Releaser struct {
	// Holder is whose lease is released.
	Holder   lessee.Holder
	Leases   Leases
	Progress io.Writer
	// Pause is the back-off after API errors.
	Pause wait.Backoff

	// all is the value of the param.
	all    string
	lister lister

	diagnostics diagnosticsParams
	secrets     *kube.Secrets
	// management reaches the cluster that has the leases.
	management *rest.Config

	// testResult and managementSecret are the values of the params.
	testResult, managementSecret string
	// pod is the name of the step's pod.
	pod string
	// local is the cluster of the pod, and remote is the management cluster if that is another one.
	local  taskrun.Client
	remote *management.Cluster
}

// Command is the step as a subcommand.
func Command() step.Command {
	return step.Command{
		Name:  "release",
		Short: "release this run's lease",
		New: func(flags *flag.FlagSet, progress io.Writer) step.Runner {
			r := &Releaser{Progress: progress, Pause: step.Backoff()}
			step.BindHolder(flags, &r.Holder)
			r.bind(flags)
			r.diagnostics.bind(flags)
			return kube.Connected(r, r.connect)
		},
	}
}

// bind declares the flags that say which leases to release and how. All of them are optional.
func (r *Releaser) bind(flags *flag.FlagSet) {
	optional(flags, &r.all, "all", "release every lease of the run")
	optional(flags, &r.testResult, lessee.ParamTestResult, "result of the test, which decides on a hold")
	optional(flags, &r.managementSecret, "management-secret", "kubeconfig of another management cluster")
	optional(flags, &r.Holder.RunName, "task-run", "name of the pod's TaskRun")
	optional(flags, &r.pod, "pod", "name of the pod")
	optional(flags, &r.Holder.PipelineTask, "pipeline-task", "name of the pod's pipeline task")
	step.OptionalFunc(flags, "member-of", "section of the Pipeline that has the task", func(value string) error {
		r.Holder.Finally = value == "finally"
		return nil
	})
}

func optional(flags *flag.FlagSet, field *string, name, usage string) {
	step.OptionalFunc(flags, name, usage, func(value string) error { *field = strings.TrimSpace(value); return nil })
}

func (r *Releaser) connect(config *rest.Config) error {
	r.local = taskrun.Client{Config: config, Namespace: r.Holder.Namespace}
	return r.connectLeases(config)
}

func (r *Releaser) connectLeases(config *rest.Config) error {
	leases, err := kube.Leases(config, r.Holder.Namespace)
	if err != nil {
		return err
	}
	r.Leases, r.lister, r.management = leases, leases, config
	r.secrets, err = kube.NewSecrets(config, r.Holder.Namespace)
	return err
}

// Run patches the leases and returns; the controller does the rest.
func (r *Releaser) Run(ctx context.Context) error {
	r.local.WarnOfUnknownParams(ctx, r.Holder.RunName, r.Progress)
	if problem := r.Holder.CanRelease(); problem != nil {
		return step.OfProblem(problem)
	}
	all, problem := r.Holder.ReleasesAll(r.all)
	if problem != nil {
		return step.OfProblem(problem)
	}
	err := r.run(ctx, all)
	interrupted := err != nil && errors.Is(ctx.Err(), context.Canceled)
	if interrupted && r.managementSecret != "" {
		return r.releaseAfterSignal(ctx, all, err)
	}
	return err
}

func (r *Releaser) run(ctx context.Context, all bool) error {
	r.readTestResult(ctx)
	if err := r.connectRemote(ctx); err != nil {
		return err
	}
	if r.diagnostics.wanted() {
		if err := r.saveDiagnostics(ctx, all); err != nil {
			fmt.Fprintln(r.Progress, "warning: diagnostics were not saved:", err)
		}
	}
	if err := r.awaitFinally(ctx); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	return step.Retry(ctx, r.Pause, r.Progress, func(ctx context.Context) error { return r.releaseEach(ctx, all) })
}

// leases returns the leases to release: the slot's, or all of the PipelineRun.
func (r *Releaser) leases(ctx context.Context, all bool) ([]*v1alpha1.ClusterLease, error) {
	if all {
		list, err := r.lister.List(ctx, metav1.ListOptions{})
		if err != nil {
			return nil, r.classify("list leases", err)
		}
		return r.Holder.Own(list), nil
	}
	lease, err := r.Leases.Get(ctx, r.Holder.LeaseName(), metav1.GetOptions{})
	switch {
	case apierrors.IsNotFound(err):
		return nil, nil
	case err != nil:
		return nil, r.classify("read lease", err)
	}
	return []*v1alpha1.ClusterLease{lease}, nil
}

// releaseEach continues after an error and returns the first one.
func (r *Releaser) releaseEach(ctx context.Context, all bool) error {
	leases, err := r.leases(ctx, all)
	if err == nil && len(leases) == 0 {
		return r.release(ctx, nil)
	}
	for _, lease := range leases {
		err = cmp.Or(err, r.release(ctx, lease))
	}
	return err
}

func (r *Releaser) release(ctx context.Context, lease *v1alpha1.ClusterLease) error {
	todo := r.Holder.Release(lease)
	switch {
	case todo.Problem != nil:
		return step.OfProblem(todo.Problem)
	case todo.Changes():
		return r.patch(ctx, lease, todo)
	}
	return r.done(todo.Text)
}

// patch changes the lease if it is still the one that was read; on a
// conflict the next round reads it again.
func (r *Releaser) patch(ctx context.Context, lease *v1alpha1.ClusterLease, todo lessee.Return) error {
	_, err := r.Leases.Patch(ctx, lease.Name, types.MergePatchType, todo.Patch(lease), metav1.PatchOptions{})
	if apierrors.IsConflict(err) || apierrors.IsNotFound(err) {
		return step.ErrAgain
	}
	if err != nil {
		return r.classify("release lease", err)
	}
	return r.done(todo.Text)
}

func (r *Releaser) done(text string) error {
	fmt.Fprintln(r.Progress, text)
	return nil
}

func (r *Releaser) classify(doing string, err error) error {
	return management.Classify(r.remote, r.Holder.Namespace, management.LesseeRole, doing, err)
}
