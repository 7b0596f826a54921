package run

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"opdev.io/guestcluster/internal/cli/cmdutil"
	"opdev.io/guestcluster/internal/cli/session"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// checkTarget checks the flags that choose the cluster.
func (r *Runner) checkTarget(command *cobra.Command) error {
	if command.Flags().Changed("lease") {
		return checkLeaseFlags(command)
	}
	return cmp.Or(r.order.Validate(), r.checkGroupSize(command))
}

// checkLeaseFlags refuses the flags that would create or change a lease, beside --lease.
func checkLeaseFlags(command *cobra.Command) (err error) {
	command.LocalNonPersistentFlags().VisitAll(func(f *pflag.Flag) {
		word, _, _ := strings.Cut(f.Name, "-")
		allowed := slices.Contains([]string{"lease", "load", "diagnostics", "grace"}, word) || f.Name == "no-in-cluster-config"
		if f.Changed && !allowed {
			err = fmt.Errorf("--lease and --%s are both set: run leaves an existing lease as it is, so remove one", f.Name)
		}
	})
	return err
}

// runOnExisting runs the command on a lease that this process neither renews nor ends.
func (r *Runner) runOnExisting(ctx context.Context, lease *v1alpha1.ClusterLease) error {
	if r.images != nil {
		err := session.RefuseOpenShift(v1alpha1.ClusterType(lease.Status.Topology))
		if err != nil {
			return err
		}
	}
	t := &tenancy{lease: lease, state: reserved}
	r.tenancies = []*tenancy{t}
	defer t.whileLeased.run()
	status, err := r.execute(ctx, r.tenancies)
	t.whileUsed.run()
	r.saveDiagnostics(ctx, t, ending{diagnose: hasCompleted(status, err)})
	return exitWith(ctx, status, err)
}

// openSession returns the lease that --lease names, or nil without that flag.
func (r *Runner) openSession(o *cmdutil.Options, command *cobra.Command) (lease *v1alpha1.ClusterLease, err error) {
	if !command.Flags().Changed("lease") {
		r.Session, err = session.New(o)
		return nil, err
	}
	r.Session, lease, err = session.ForBoundLease(command.Context(), o, r.existing)
	return lease, err
}
