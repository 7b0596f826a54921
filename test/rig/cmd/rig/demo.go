//go:build linux

package main

import (
	"context"
	"fmt"
)

// parts are what only some topologies need of the rig.
type parts struct {
	bundle bool
	// nodes prepares what the clusters' nodes boot from. It is nil for topologies that need no Debian.
	nodes func(context.Context) error
}

// partsFor returns the parts for the demo of a topology, or without one, those of make rig-up.
func (r *rig) partsFor(demo string) (parts, error) {
	switch demo {
	case "", "crc":
		return parts{bundle: true}, nil
	case "pod", "remote", "operator":
		return parts{nodes: func(ctx context.Context) error { return r.pods(ctx, []string{"prepare"}) }}, nil
	case "host", "host-ha", "capi":
		return parts{nodes: r.prepareHosts}, nil
	case "hcp", "custom":
		return parts{}, nil
	}
	return parts{}, fmt.Errorf("no demo is named %q: use pod, crc, hcp, host, host-ha, capi, custom, remote or operator", demo)
}
