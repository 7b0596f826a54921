package cli

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/cli/cmdutil"
	"opdev.io/guestcluster/internal/cli/describe"
	"opdev.io/guestcluster/internal/cli/kubeapi"
	"opdev.io/guestcluster/internal/cli/poolreport"
	"opdev.io/guestcluster/internal/cli/session"
	"opdev.io/guestcluster/internal/diagnostics"
)

func newDiagnosticsCommand(o *cmdutil.Options) *cobra.Command {
	var flags session.DiagnosticsFlags
	var output cmdutil.OutputFormat
	command := &cobra.Command{
		Use:   "diagnostics LEASE|pool/NAME",
		Short: "Save the logs of a leased cluster, or the bug report of a pool",
		Long: `Save the nodes, events, pods, logs and cluster operators of a leased cluster, and the
conditions of its workloads and custom resources. For the types pod and host, also save
the logs of each node's kubelet and containerd.

The cluster's Secrets are not read. A broken cluster gives a partial result, and
summary.txt says what is missing. The lease is not changed.

With pool/NAME, write a bug report instead: versions, check, describe, the logs of the
pool's steps and of the controller, and the diagnostics of clusters that failed to provision.
The values of the steps' Secrets are hidden in the logs. If you may not read a step's
Secrets, the report omits the log of that step.`,
		Example: `  kubectl guestcluster diagnostics dev -n ci --dir artifacts --timeout 30s
  kubectl guestcluster diagnostics pool/crc-pool -n clusters`,
		Args:              cmdutil.OneLease,
		ValidArgsFunction: cmdutil.FirstArgument(completeDiagnosed(o)),
		RunE: func(command *cobra.Command, args []string) error {
			ctx, _, stop := cmdutil.TrapSignals(command.Context())
			defer stop()
			summary, err := diagnose(ctx, o, args[0], flags)
			if err := cmp.Or(context.Cause(ctx), err); err != nil {
				return err
			}
			if output != "" {
				return cmdutil.PrintStructured(o.Out, output, summary)
			}
			_, err = fmt.Fprintln(o.Out, summary)
			return err
		},
	}
	output.AddFlag(command)
	flags.AddLimits(command, "")
	command.Flags().StringVar(&flags.Dir, "dir", "", "Directory to write to (default: NAME-diagnostics)")
	return command
}

func diagnose(ctx context.Context, o *cmdutil.Options, arg string, flags session.DiagnosticsFlags) (diagnostics.Summary, error) {
	if namesPool(arg) {
		s, err := session.New(o)
		if err != nil {
			return diagnostics.Summary{}, err
		}
		// An argument also means NAMESPACE/LEASE, and a namespace may be called pool.
		kind, name, _ := strings.Cut(arg, "/")
		_, err = s.Guest.ClusterLeases(kind).Get(ctx, name, metav1.GetOptions{})
		if err != nil {
			return diagnosePool(ctx, s, name, flags)
		}
	}
	s, lease, err := session.ForBoundLease(ctx, o, arg)
	if err != nil {
		return diagnostics.Summary{}, err
	}
	flags.Dir = cmp.Or(flags.Dir, lease.Name+"-diagnostics")
	return s.Collect(ctx, lease, flags)
}

func namesPool(arg string) bool {
	kind, _, qualified := strings.Cut(arg, "/")
	resource, _ := describe.Resource(kind)
	return qualified && resource == kubeapi.Pools
}

func diagnosePool(ctx context.Context, s *session.Session, name string, flags session.DiagnosticsFlags) (diagnostics.Summary, error) {
	key, err := s.Qualify(name)
	if err != nil {
		return diagnostics.Summary{}, err
	}
	pool, err := s.Guest.ClusterPools(key.Namespace).Get(ctx, key.Name, metav1.GetOptions{})
	if apierrors.IsNotFound(err) {
		return diagnostics.Summary{}, fmt.Errorf("pool %s not found: check its name and namespace with '%s status -n %s'",
			key, cmdutil.DisplayName, key.Namespace)
	}
	if err != nil {
		return diagnostics.Summary{}, fmt.Errorf("get pool %s: %w", key, err)
	}
	s.Printf("Writing the report of pool %s for up to %s", key, cmdutil.ShortDuration(flags.Limits().Timeout))
	return poolreport.Write(ctx, s.Clients, pool, cmp.Or(flags.Dir, pool.Name+"-diagnostics"), flags.Limits())
}

func completeDiagnosed(o *cmdutil.Options) cobra.CompletionFunc {
	return func(command *cobra.Command, args []string, typed string) ([]string, cobra.ShellCompDirective) {
		if namesPool(typed) {
			return completeDescribed(o)(command, args, typed)
		}
		return o.CompleteNames("clusterleases")(command, args, typed)
	}
}
