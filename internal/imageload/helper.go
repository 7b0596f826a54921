package imageload

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"opdev.io/guestcluster/internal/base/nodeaccess"
)

// ErrOpenShift says what to do instead on a cluster with CRI-O.
var ErrOpenShift = errors.New("images cannot be loaded into OpenShift (types crc and hcp), because CRI-O has no import: " +
	"push the image to a registry that the cluster reaches, and give its pods a pull secret; " +
	"or build it in the cluster with oc new-build --kubeconfig LEASE_KUBECONFIG --binary --name app " +
	"and oc start-build --kubeconfig LEASE_KUBECONFIG app --from-dir . --follow")

var helperSpec = nodeaccess.Spec{Purpose: "load", Containerd: true, MilliCPU: 100, Lifetime: 6 * time.Hour}

// surveyScript prints the helper's own container, which names the snapshotter, and then the snapshots.
// Without a helper pod, it takes a container of kube-system.
const surveyScript = `filter="labels.\"io.kubernetes.pod.name\"==$1"
[[ $1 ]] || filter='labels."io.kubernetes.pod.namespace"==kube-system'
ids=$(ctr containers list --quiet "$filter")
[[ $(ctr containers info "${ids%%$'\n'*}") =~ \"Snapshotter\":\ *\"([^\"]+) ]]
echo "${BASH_REMATCH[1]}"
ctr snapshots --snapshotter "${BASH_REMATCH[1]}" list`

// With --local, ctr needs no layer whose snapshot exists, and unpacks through the service that syncs.
// After a failure, cat discards the rest of the archive: containerd does not end an exec while input fills its pipe.
const importScript = `ctr images import --local --all-platforms --snapshotter "$1" - >/dev/null ||
	{ cat >/dev/null; exit 1; }`

type node struct {
	name, os, arch string
	target         nodeaccess.Node
	helper         *nodeaccess.Helper

	contents []*content
	// snapshotter is the one that the node's pods use, and snapshots are the layers that it has.
	snapshotter string
	snapshots   map[string]bool
}

// findNodes returns those of the given names, or all.
func findNodes(ctx context.Context, c *nodeaccess.Cluster, names []string) ([]*node, error) {
	targets, err := c.Nodes(ctx, names)
	switch {
	case errors.Is(err, nodeaccess.ErrOpenShift):
		return nil, ErrOpenShift
	case errors.Is(err, nodeaccess.ErrRuntime):
		return nil, fmt.Errorf("%w: push the image to a registry that the cluster reaches", err)
	case errors.Is(err, nodeaccess.ErrUnreachable):
		return nil, fmt.Errorf("%w Repair or delete the node, or name the others with load --nodes", err)
	}
	var nodes []*node
	for _, target := range targets {
		nodes = append(nodes, &node{name: target.Name, os: target.OS, arch: target.Arch, target: target})
	}
	return nodes, err
}

// survey starts the node's helper, and asks it which layers the node has.
func (n *node) survey(ctx context.Context, c *nodeaccess.Cluster) (err error) {
	var out string
	n.helper, out, err = c.Start(ctx, n.target, helperSpec, surveyScript)
	n.snapshotter, n.snapshots = parseSurvey(out)
	return blameClient(err)
}

// parseSurvey reads a line with the snapshotter, and a table whose columns are key, parent (may be empty) and kind.
func parseSurvey(out string) (snapshotter string, snapshots map[string]bool) {
	snapshotter, table, _ := strings.Cut(out, "\n")
	snapshots = map[string]bool{}
	for line := range strings.Lines(table) {
		if fields := strings.Fields(line); len(fields) > 1 && fields[len(fields)-1] == "Committed" {
			snapshots[fields[0]] = true
		}
	}
	return snapshotter, snapshots
}

func (n *node) receive(ctx context.Context, archive io.Reader) error {
	_, err := n.helper.Run(ctx, archive, importScript, n.snapshotter)
	return blameClient(err)
}

func blameClient(err error) error {
	if _, failed := errors.AsType[*nodeaccess.ScriptError](err); failed {
		return fmt.Errorf("containerd's client failed: %w", err)
	}
	return err
}
