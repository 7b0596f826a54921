package session

import (
	"context"
	"errors"
	"time"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/api/resource"

	"opdev.io/guestcluster/internal/base/nodeaccess"
	"opdev.io/guestcluster/internal/cli/cmdutil"
	"opdev.io/guestcluster/internal/diagnostics"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

type DiagnosticsFlags struct {
	Dir     string
	timeout cmdutil.DurationFlag
	maxSize sizeFlag
}

func (f *DiagnosticsFlags) AddFlags(command *cobra.Command) {
	command.Flags().StringVar(&f.Dir, "diagnostics", "", "Save the cluster's nodes, events, pods, conditions and logs in this `directory` before the release")
	f.AddLimits(command, "diagnostics-")
}

func (f *DiagnosticsFlags) AddLimits(command *cobra.Command, prefix string) {
	f.timeout.Duration, f.maxSize = diagnostics.DefaultTimeout, diagnostics.DefaultMaxBytes
	command.Flags().Var(&f.timeout, prefix+"timeout", "Time limit of the diagnostics")
	command.Flags().Var(&f.maxSize, prefix+"max-size", "Size limit of the diagnostics")
}

// Limits returns those that the flags set.
func (f DiagnosticsFlags) Limits() diagnostics.Limits {
	return diagnostics.Limits{Timeout: f.timeout.Duration, MaxBytes: int64(f.maxSize)}
}

// Within lowers the time limit, but not below a second.
func (f DiagnosticsFlags) Within(limit time.Duration) DiagnosticsFlags {
	f.timeout.Duration = min(f.timeout.Duration, max(limit.Round(time.Second), time.Second))
	return f
}

// sizeFlag is a positive number of bytes.
type sizeFlag int64

func (s *sizeFlag) Type() string { return "size" }
func (s *sizeFlag) String() string {
	return resource.NewQuantity(int64(*s), resource.BinarySI).String()
}

func (s *sizeFlag) Set(text string) error {
	quantity, err := resource.ParseQuantity(text)
	if *s = sizeFlag(quantity.Value()); err != nil || *s < 1024 {
		return errors.New("use a size of at least 1Ki, such as 64Mi or 1Gi")
	}
	return nil
}

func (s *Session) Collect(ctx context.Context, lease *v1alpha1.ClusterLease, f DiagnosticsFlags) (diagnostics.Summary, error) {
	if err := RequireBound(lease); err != nil {
		return diagnostics.Summary{}, err
	}
	s.Printf("Collecting diagnostics for up to %s", cmdutil.ShortDuration(f.timeout.Duration))
	limited, cancel := context.WithTimeout(ctx, max(f.timeout.Duration, RequestTimeout))
	defer cancel()
	access, err := s.Credentials(limited, lease)
	if err != nil {
		return diagnostics.Summary{}, err
	}
	kubeconfig, stop := s.ForwardUntilStopped(limited, lease, access.Kubeconfig)
	defer stop()
	return diagnostics.Collect(ctx, kubeconfig, f.Dir, f.Limits(), diagnostics.WithNodeLogs(lease, s.NodePods(lease)))
}

// NodePods returns the direct way to the nodes of a cluster of type pod, and nil for other types.
func (s *Session) NodePods(lease *v1alpha1.ClusterLease) *nodeaccess.NodePods {
	pods := nodeaccess.NewNodePods(nodeaccess.PodInstance(lease), s.CurrentConfig)
	if pods != nil {
		pods.Core = s.Core.RESTClient()
	}
	return pods
}

// CollectOrWarn precedes a release, which nothing here may prevent.
func (s *Session) CollectOrWarn(ctx context.Context, lease *v1alpha1.ClusterLease, f DiagnosticsFlags) diagnostics.Summary {
	if f.Dir == "" || ctx.Err() != nil {
		return diagnostics.Summary{}
	}
	summary, err := s.Collect(ctx, lease, f)
	if err != nil {
		s.Printf("warning: no diagnostics: %v", err)
		return diagnostics.Summary{}
	}
	s.Printf("  %s", summary)
	return summary
}
