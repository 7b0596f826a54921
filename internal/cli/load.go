package cli

import (
	"errors"

	"github.com/spf13/cobra"

	"opdev.io/guestcluster/internal/cli/cmdutil"
	"opdev.io/guestcluster/internal/cli/session"
	"opdev.io/guestcluster/internal/imageload"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

const loadHelp = `Put images on every node of a leased cluster of type pod or host.

An ARCHIVE is the output of docker save, an OCI archive or an OCI directory, and -
is standard input. It may be compressed with gzip, zstd, xz or bzip2. An IMAGE is
read from its registry, with the login of docker or podman. If the registry lacks
the image or cannot be reached, the image is read from your local Docker or podman.

If two of them have different images of a name, the load fails. docker://IMAGE reads
only from the registry, docker-daemon:IMAGE from Docker, and containers-storage:IMAGE
from podman. Write NAME=ARCHIVE or NAME=IMAGE to choose the name that pods use.

Layers that a node has are not sent. A pod pulls the tag latest again unless it
sets imagePullPolicy, so prefer another tag.`

const loadExamples = `  # An image of your Docker
  kubectl guestcluster load pods docker-daemon:app:dev -n ci

  # An archive without a name, and an image of a private registry
  kubectl guestcluster load pods app:dev=image.tar.gz registry.example.com/team/db:1.4 -n ci`

func newLoadCommand(o *cmdutil.Options) *cobra.Command {
	sources := imageload.Sources{Engine: imageload.EngineFallback}
	var nodes []string
	leases := o.CompleteNames("clusterleases")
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
				return cmdutil.UsageError(command, errors.New("expected the name of a lease and at least one archive or image"))
			}
			s, lease, err := session.ForBoundLease(command.Context(), o, args[0])
			if err != nil {
				return err
			}
			if err := session.RefuseOpenShift(v1alpha1.ClusterType(lease.Status.Topology)); err != nil {
				return err
			}
			sources.Args, sources.Stdin = args[1:], cmdutil.Piped(o.In)
			images, err := imageload.Open(command.Context(), sources, s.Reporter())
			if err != nil {
				return err
			}
			defer images.Close()
			ctx, _, stop := cmdutil.TrapSignals(command.Context())
			defer stop()
			access, err := s.Credentials(ctx, lease)
			if err != nil {
				return cmdutil.OrInterrupt(ctx, err)
			}
			kubeconfig, stopForwarding := s.ForwardUntilStopped(ctx, lease, access.Kubeconfig)
			defer stopForwarding()
			return cmdutil.OrInterrupt(ctx, images.Load(ctx, kubeconfig, s.NodePods(lease), nodes, s.Reporter()))
		},
	}
	command.Flags().StringSliceVar(&nodes, "nodes", nil, "Load only on these nodes")
	command.Flags().BoolVar(&sources.PlainHTTP, "plain-http", false, "Allow registries without TLS")
	return command
}
