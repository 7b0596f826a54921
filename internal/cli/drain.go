package cli

import (
	"github.com/spf13/cobra"

	"opdev.io/guestcluster/internal/cli/cmdutil"
	"opdev.io/guestcluster/internal/cli/maintain"
	"opdev.io/guestcluster/internal/cli/recovery"
)

func newDrainCommand(o *cmdutil.Options) *cobra.Command {
	r := &maintain.Options{Options: o, Request: recovery.Request{Change: recovery.Drain}}
	return r.DrainCommand(&cobra.Command{
		Short: "Take hosts out of service for maintenance",
		Long: `Take hosts out of service, and wait until they are reset and can be changed. HOST is the name
or the address of a Host, or NAMESPACE/NAME.

A drained host gets no new cluster. A leased cluster stays on the host until the lease ends. A
cluster without a lease is deleted, and its pool builds another on other hosts. A Cluster API
Machine, or an instance without a pool, stays until you delete it.

The exit status is 1 if a host is not drained, for example because its reset failed.`,
		Example: `  # Update a host
  kubectl guestcluster drain 192.0.2.10 -n clusters
  ssh 192.0.2.10 sudo apt-get -y upgrade
  kubectl guestcluster uncordon 192.0.2.10 -n clusters

  # Start to drain a rack, and return at once
  kubectl guestcluster drain -l rack=b -n clusters --wait=false`,
	}, "How long to wait; the drain continues afterwards (default: no limit)")
}
