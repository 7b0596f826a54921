package cli

import (
	"context"
	"errors"
	"io"
	"os"

	"github.com/spf13/cobra"
	"golang.org/x/term"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/imageload"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

const loadHelp = `Put images on every node of a leased cluster of type pod or host.

An ARCHIVE is the output of docker save, an OCI archive or an OCI directory, and -
is standard input. It may be compressed with gzip, zstd, xz or bzip2. An IMAGE is
read from its registry, with the login of docker or podman. If the registry lacks it
or cannot be reached, it is read from Docker or podman. docker-daemon:IMAGE reads
only Docker, and containers-storage:IMAGE only podman. Write NAME=ARCHIVE or
NAME=IMAGE to choose the name that pods use.

Layers that a node has are not sent. A pod pulls the tag latest again unless it
sets imagePullPolicy, so prefer another tag.`

const loadExamples = `  # An image of your Docker
  kubectl guestcluster load pods docker-daemon:app:dev -n ci

  # An archive without a name, and an image of a private registry
  kubectl guestcluster load pods app:dev=image.tar.gz registry.example.com/team/db:1.4 -n ci`

func newLoadCommand(o *options) *cobra.Command {
	sources := imageload.Sources{Engine: imageload.EngineFallback}
	var nodes []string
	leases := o.completeNames("clusterleases")
	command := &cobra.Command{
		Use:     "load LEASE ARCHIVE|IMAGE...",
		Short:   "Put images on the nodes of a leased cluster",
		Long:    loadHelp,
		Example: loadExamples,
		ValidArgsFunction: func(command *cobra.Command, args []string, typed string) ([]string, cobra.ShellCompDirective) {
			if len(args) > 0 {
				return nil, cobra.ShellCompDirectiveDefault
			}
			return leases(command, args, typed)
		},
		RunE: func(command *cobra.Command, args []string) error {
			if len(args) < 2 {
				return usageError(command, errors.New("expected the name of a lease and at least one archive or image"))
			}
			s, lease, err := o.boundLease(command.Context(), args[0])
			if err != nil {
				return err
			}
			if err := refuseOpenShift(v1alpha1.ClusterType(lease.Status.Topology)); err != nil {
				return err
			}
			sources.Args, sources.Stdin = args[1:], piped(o.In)
			images, err := imageload.Open(command.Context(), sources, s.reporter())
			if err != nil {
				return err
			}
			defer images.Close()
			ctx, _, stop := trapSignals(command.Context())
			defer stop()
			access, err := s.credentials(ctx, lease)
			if err != nil {
				return orInterrupt(ctx, err)
			}
			kubeconfig, stopForwarding := s.forwardUntilStopped(ctx, lease, access.kubeconfig)
			defer stopForwarding()
			return orInterrupt(ctx, images.Load(ctx, kubeconfig, nodes, s.reporter()))
		},
	}
	command.Flags().StringSliceVar(&nodes, "nodes", nil, "Load only on these nodes")
	command.Flags().BoolVar(&sources.PlainHTTP, "plain-http", false, "Allow registries without TLS")
	return command
}

// piped returns nil for a terminal, where nobody would type an archive.
func piped(stdin io.Reader) io.Reader {
	if file, ok := stdin.(*os.File); ok && term.IsTerminal(int(file.Fd())) {
		return nil
	}
	return stdin
}

func refuseOpenShift(clusterType v1alpha1.ClusterType) error {
	if clusterType == v1alpha1.TypeCRC || clusterType == v1alpha1.TypeHCP {
		return imageload.ErrOpenShift
	}
	return nil
}

// refuseOpenShiftPool saves a cluster that would be leased in vain. A lessee may not be allowed to read the pool.
func (s *session) refuseOpenShiftPool(ctx context.Context, lease *v1alpha1.ClusterLease) error {
	if lease.PoolName() == "" {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	pool, err := s.guest.ClusterPools(lease.PoolNamespace()).Get(ctx, lease.PoolName(), metav1.GetOptions{})
	if err != nil {
		return nil
	}
	return refuseOpenShift(pool.Spec.Type)
}

func (p *progress) reporter() imageload.Reporter {
	if p.terminal {
		return imageload.Reporter{Printf: p.printf, Status: p.status}
	}
	return imageload.Reporter{Printf: p.printf}
}
