package session

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/base/podexec"
	"opdev.io/guestcluster/internal/cli/cmdutil"
	"opdev.io/guestcluster/internal/diagnostics"
	"opdev.io/guestcluster/internal/host/podjob"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

type DiagnosticsFlags struct {
	Dir     string
	timeout cmdutil.DurationFlag
	maxSize sizeFlag
}

func (f *DiagnosticsFlags) AddFlags(command *cobra.Command) {
	command.Flags().StringVar(&f.Dir, "diagnostics", "", "Save the cluster's nodes, events, pods and logs in this `directory` before the release")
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
	kubeconfig, stop := s.ForwardUntilStopped(ctx, lease, access.Kubeconfig)
	defer stop()
	return diagnostics.Collect(ctx, kubeconfig, f.Dir, f.Limits(), diagnostics.WithNodeLogs(lease, s.inNodePod(lease)))
}

// inNodePod reaches a node of type pod whose kubelet is down. It needs permissions in the pool's namespace.
func (s *Session) inNodePod(lease *v1alpha1.ClusterLease) diagnostics.OnNode {
	instance := lease.Status.InstanceRef
	if instance == nil || lease.Status.Topology != string(v1alpha1.TypePod) {
		return nil
	}
	return func(ctx context.Context, node, script string) (string, error) {
		pods, err := s.Core.Pods(instance.Namespace).List(ctx, metav1.ListOptions{
			LabelSelector: guestcluster.NodeLabel + "," + guestcluster.InstanceUIDLabel + "=" + string(instance.UID),
		})
		if err != nil {
			return "", fmt.Errorf("find the node's pod in namespace %s: %w", instance.Namespace, err)
		}
		i := slices.IndexFunc(pods.Items, func(pod corev1.Pod) bool { return pod.Spec.Hostname == node })
		if i < 0 {
			return "", fmt.Errorf("the node has no pod in namespace %s", instance.Namespace)
		}
		endpoint := s.Core.RESTClient().Post().Namespace(instance.Namespace).Resource("pods").Name(pods.Items[i].Name).SubResource("exec").URL()
		out, err := podexec.Run(ctx, s.Config, endpoint, podexec.Command{Container: podjob.Container, Args: []string{"bash", "-c", script}})
		if err != nil {
			return "", fmt.Errorf("run journalctl in pod %s/%s: %w", instance.Namespace, pods.Items[i].Name, err)
		}
		return out.Stdout, nil
	}
}

// CollectOrWarn precedes a release, which nothing here may prevent.
func (s *Session) CollectOrWarn(ctx context.Context, lease *v1alpha1.ClusterLease, f DiagnosticsFlags) {
	if f.Dir == "" || ctx.Err() != nil {
		return
	}
	summary, err := s.Collect(ctx, lease, f)
	if err != nil {
		s.Printf("warning: no diagnostics: %v", err)
		return
	}
	s.Printf("  %s", summary)
}
