package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/base/podexec"
	"opdev.io/guestcluster/internal/diagnostics"
	"opdev.io/guestcluster/internal/host/podjob"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func newDiagnosticsCommand(o *options) *cobra.Command {
	var flags diagnosticsFlags
	var output outputFormat
	command := &cobra.Command{
		Use:   "diagnostics LEASE",
		Short: "Save the nodes, events, pods and logs of a leased cluster",
		Long: `Save the nodes, events, pods, logs and cluster operators of a leased cluster. For the
types pod and host, also save the logs of each node's kubelet and containerd.

The cluster's Secrets are not read. A broken cluster gives a partial result, and
summary.txt says what is missing. The lease is not changed.`,
		Example:           "  kubectl guestcluster diagnostics dev -n ci --dir artifacts --timeout 30s",
		Args:              oneLease,
		ValidArgsFunction: firstArgument(o.completeNames("clusterleases")),
		RunE: func(command *cobra.Command, args []string) error {
			s, lease, err := o.boundLease(command.Context(), args[0])
			if err != nil {
				return err
			}
			flags.dir = cmp.Or(flags.dir, lease.Name+"-diagnostics")
			ctx, _, stop := trapSignals(command.Context())
			defer stop()
			summary, err := s.collect(ctx, lease, flags)
			if err := cmp.Or(context.Cause(ctx), err); err != nil {
				return err
			}
			if output != "" {
				return printStructured(o.Out, output, summary)
			}
			_, err = fmt.Fprintln(o.Out, summary)
			return err
		},
	}
	output.addFlag(command)
	flags.addLimits(command, "")
	command.Flags().StringVar(&flags.dir, "dir", "", "Directory to write to (default: LEASE-diagnostics)")
	return command
}

type diagnosticsFlags struct {
	dir     string
	timeout durationFlag
	maxSize sizeFlag
}

func (f *diagnosticsFlags) addFlags(command *cobra.Command) {
	command.Flags().StringVar(&f.dir, "diagnostics", "", "Save the cluster's nodes, events, pods and logs in this `directory` before the release")
	f.addLimits(command, "diagnostics-")
}

func (f *diagnosticsFlags) addLimits(command *cobra.Command, prefix string) {
	f.timeout.Duration, f.maxSize = diagnostics.DefaultTimeout, diagnostics.DefaultMaxBytes
	command.Flags().Var(&f.timeout, prefix+"timeout", "Time limit of the diagnostics")
	command.Flags().Var(&f.maxSize, prefix+"max-size", "Size limit of the diagnostics")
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

func (s *session) collect(ctx context.Context, lease *v1alpha1.ClusterLease, f diagnosticsFlags) (diagnostics.Summary, error) {
	if err := requireBound(lease); err != nil {
		return diagnostics.Summary{}, err
	}
	s.printf("Collecting diagnostics for up to %s", shortDuration(f.timeout.Duration))
	limited, cancel := context.WithTimeout(ctx, max(f.timeout.Duration, requestTimeout))
	defer cancel()
	access, err := s.credentials(limited, lease)
	if err != nil {
		return diagnostics.Summary{}, err
	}
	kubeconfig, stop := s.forwardUntilStopped(ctx, lease, access.kubeconfig)
	defer stop()
	limits := diagnostics.Limits{Timeout: f.timeout.Duration, MaxBytes: int64(f.maxSize)}
	return diagnostics.Collect(ctx, kubeconfig, f.dir, limits, diagnostics.WithNodeLogs(lease, s.inNodePod(lease)))
}

// inNodePod reaches a node of type pod whose kubelet is down. It needs permissions in the pool's namespace.
func (s *session) inNodePod(lease *v1alpha1.ClusterLease) diagnostics.OnNode {
	instance := lease.Status.InstanceRef
	if instance == nil || lease.Status.Topology != string(v1alpha1.TypePod) {
		return nil
	}
	return func(ctx context.Context, node, script string) (string, error) {
		pods, err := s.core.Pods(instance.Namespace).List(ctx, metav1.ListOptions{
			LabelSelector: guestcluster.NodeLabel + "," + guestcluster.InstanceUIDLabel + "=" + string(instance.UID),
		})
		if err != nil {
			return "", fmt.Errorf("find the node's pod in namespace %s: %w", instance.Namespace, err)
		}
		i := slices.IndexFunc(pods.Items, func(pod corev1.Pod) bool { return pod.Spec.Hostname == node })
		if i < 0 {
			return "", fmt.Errorf("the node has no pod in namespace %s", instance.Namespace)
		}
		endpoint := s.core.RESTClient().Post().Namespace(instance.Namespace).Resource("pods").Name(pods.Items[i].Name).SubResource("exec").URL()
		out, err := podexec.Run(ctx, s.config, endpoint, podexec.Command{Container: podjob.Container, Args: []string{"bash", "-c", script}})
		if err != nil {
			return "", fmt.Errorf("run journalctl in pod %s/%s: %w", instance.Namespace, pods.Items[i].Name, err)
		}
		return out.Stdout, nil
	}
}

// collectOrWarn precedes a release, which nothing here may prevent.
func (s *session) collectOrWarn(ctx context.Context, lease *v1alpha1.ClusterLease, f diagnosticsFlags) {
	if f.dir == "" || ctx.Err() != nil {
		return
	}
	summary, err := s.collect(ctx, lease, f)
	if err != nil {
		s.printf("warning: no diagnostics: %v", err)
		return
	}
	s.printf("  %s", summary)
}
