package createnodepool

import (
	"context"
	"flag"
	"fmt"
	"io"
	"time"

	hyperv1 "github.com/openshift/hypershift/api/hypershift/v1beta1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/rest"
	"k8s.io/utils/ptr"

	"opdev.io/guestcluster/internal/base/plural"
	"opdev.io/guestcluster/pkg/steps/internal/hostedstep"
	"opdev.io/guestcluster/pkg/steps/kube"
	"opdev.io/guestcluster/pkg/steps/step"
	"opdev.io/guestcluster/pkg/steps/virt"
	"opdev.io/guestcluster/pkg/steps/virt/hosted"
)

// Creator is the step.
type Creator struct {
	Options
	Clients  hosted.Clients
	Progress io.Writer
	// Pause is the back-off between looks, Now the clock.
	Pause wait.Backoff
	Now   func() time.Time
}

// Command is the step as a subcommand.
func Command() step.Command {
	return step.Command{
		Name:  "create-node-pool",
		Short: "create a HostedCluster's NodePool and wait until its release is installed",
		New: func(flags *flag.FlagSet, progress io.Writer) step.Runner {
			c := &Creator{Progress: progress, Pause: virt.Pause(), Now: time.Now}
			c.Bind(flags)
			return kube.Connected(c, c.connect)
		},
	}
}

func (c *Creator) connect(config *rest.Config) (err error) {
	c.Clients, err = hosted.NewClients(config, c.Owner.Namespace)
	return err
}

// Run makes the NodePool, or adopts it, and waits for nodes and release.
func (c *Creator) Run(ctx context.Context) error {
	if err := c.validate(); err != nil {
		return err
	}
	object := hostedstep.Object[*hyperv1.NodePool]{
		Kind: "NodePool", Name: c.HostedCluster, Topic: "nodes", Owner: c.Owner,
		Get: c.Clients.Pools.Get, Create: c.create, Check: c.check,
	}
	loop := hostedstep.Loop{Progress: c.Progress, Pause: c.Pause, Now: c.Now, Timeout: c.Timeout}
	return loop.Run(ctx, func(ctx context.Context, w *hosted.Wait) error {
		cluster, err := c.cluster(ctx)
		if err != nil {
			return err
		}
		pool, _, err := object.Ensure(ctx, w)
		if err != nil {
			return err
		}
		return c.look(w, cluster, pool)
	})
}

// look takes one step towards a cluster with nodes.
func (c *Creator) look(w *hosted.Wait, cluster *hyperv1.HostedCluster, pool *hyperv1.NodePool) error {
	if !healthy(pool, c.Replicas) {
		return w.ForNodes(cluster, pool)
	}
	w.Say("nodes", "all healthy")
	if version := installed(cluster); version != "" {
		w.Say("release", version+" is installed")
		return nil
	}
	return w.ForRelease(cluster, pool)
}

// cluster returns the HostedCluster that the nodes are for.
func (c *Creator) cluster(ctx context.Context) (*hyperv1.HostedCluster, error) {
	cluster, err := c.Clients.Clusters.Get(ctx, c.HostedCluster)
	switch {
	case apierrors.IsNotFound(err), err == nil && cluster.DeletionTimestamp != nil:
		return nil, step.InfraError("HostedCluster %s/%s is missing: create-hosted-cluster has not created it, or it was deleted", c.Owner.Namespace, c.HostedCluster)
	case err != nil:
		return nil, kube.Classify("read HostedCluster", err, hosted.Hint)
	case !c.Owner.Owns(cluster):
		return nil, c.Owner.Foreign("HostedCluster", c.HostedCluster)
	}
	return cluster, nil
}

func (c *Creator) check(pool *hyperv1.NodePool) error {
	if ptr.Deref(pool.Spec.Replicas, 0) != int32(c.Replicas) || pool.Spec.Release.Image != c.ReleaseImage {
		return step.UserError("NodePool %s/%s exists and has %d nodes of release %s, not %d of %s: delete it",
			c.Owner.Namespace, c.HostedCluster, ptr.Deref(pool.Spec.Replicas, 0), pool.Spec.Release.Image, c.Replicas, c.ReleaseImage)
	}
	return nil
}

func (c *Creator) create(ctx context.Context) (*hyperv1.NodePool, error) {
	pool, err := c.Clients.Pools.Create(ctx, c.Build())
	if err != nil {
		return nil, hosted.Made("create NodePool", err)
	}
	fmt.Fprintf(c.Progress, "created NodePool %s/%s of %s with %s and %s\n", c.Owner.Namespace, c.HostedCluster,
		plural.Count(c.Replicas, "node", "nodes"), plural.Count(c.Cores, "core", "cores"), c.Memory)
	return pool, nil
}
