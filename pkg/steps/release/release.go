package release

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"io"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/rest"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/lessee"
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
}

// Command is the step as a subcommand.
func Command() step.Command {
	return step.Command{
		Name:  "release",
		Short: "release this run's lease",
		New: func(flags *flag.FlagSet, progress io.Writer) step.Runner {
			r := &Releaser{Progress: progress, Pause: step.Backoff()}
			step.BindHolder(flags, &r.Holder)
			step.OptionalFunc(flags, "all", "release every lease of the run", func(value string) error { r.all = value; return nil })
			r.diagnostics.bind(flags)
			return kube.Connected(r, r.connect)
		},
	}
}

func (r *Releaser) connect(config *rest.Config) error {
	leases, err := kube.Leases(config, r.Holder.Namespace)
	if err != nil {
		return err
	}
	r.Leases, r.lister = leases, leases
	r.secrets, err = kube.NewSecrets(config, r.Holder.Namespace)
	return err
}

// Run sets spec.release and returns; the controller does the rest.
func (r *Releaser) Run(ctx context.Context) error {
	if problem := r.Holder.CanRelease(); problem != nil {
		return step.OfProblem(problem)
	}
	all, problem := r.Holder.ReleasesAll(r.all)
	if problem != nil {
		return step.OfProblem(problem)
	}
	if r.diagnostics.wanted() {
		if err := r.saveDiagnostics(ctx, all); err != nil {
			fmt.Fprintln(r.Progress, "warning: diagnostics were not saved:", err)
		}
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
	case todo.Release:
		return r.patch(ctx, lease, todo.Text)
	}
	return r.done(todo.Text)
}

// patch sets spec.release if the lease is still the one that was read; on a
// conflict the next round reads it again.
func (r *Releaser) patch(ctx context.Context, lease *v1alpha1.ClusterLease, done string) error {
	patch, err := kube.Guarded(lease.UID, lease.ResourceVersion, map[string]any{"spec": map[string]any{"release": true}})
	if err != nil {
		return err
	}
	_, err = r.Leases.Patch(ctx, lease.Name, types.MergePatchType, patch, metav1.PatchOptions{})
	if apierrors.IsConflict(err) || apierrors.IsNotFound(err) {
		return step.ErrAgain
	}
	if err != nil {
		return r.classify("release lease", err)
	}
	return r.done(done)
}

func (r *Releaser) done(text string) error {
	fmt.Fprintln(r.Progress, text)
	return nil
}

func (r *Releaser) classify(doing string, err error) error {
	return kube.Classify(doing, err, "the ServiceAccount of this run needs ClusterRole guestcluster-lessee")
}
