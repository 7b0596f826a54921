package imageload

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"opdev.io/guestcluster/internal/base/nodeaccess"
	"opdev.io/guestcluster/internal/base/podexec"
)

// maxAttempts limits how often a load starts again after a broken connection.
const maxAttempts = 3

// Load puts the images on the named nodes, or on all. After a failure, a second Load sends only what is still missing.
// pods may be nil.
func (s *Images) Load(ctx context.Context, kubeconfig []byte, pods *nodeaccess.NodePods, nodeNames []string, report Reporter) error {
	start := time.Now()
	c, err := nodeaccess.Connect(kubeconfig)
	if err != nil {
		return err
	}
	c.Pods = pods
	c.Notify = func(text string) { report.Printf("%s", text) }
	nodes, err := findNodes(ctx, c, nodeNames)
	if err != nil {
		return err
	}
	for _, n := range nodes {
		for _, im := range s.list {
			content, err := im.choose(ctx, n)
			if err != nil {
				return err
			}
			n.contents = append(n.contents, content)
		}
	}
	for attempt := 1; ; attempt++ {
		layers, err := deliver(ctx, c, nodes, report)
		if err == nil {
			s.summarize(report, len(nodes), layers, time.Since(start))
		}
		broken := errors.Is(err, podexec.ErrCut) || errors.Is(err, errDownload)
		if !broken || attempt == maxAttempts {
			return err
		}
		report.Printf("Warning: %v; trying again", err)
	}
}

// deliver sends the layers that the nodes lack through new helper pods, and returns those layers.
func deliver(ctx context.Context, c *nodeaccess.Cluster, nodes []*node, report Reporter) ([]*transfer, error) {
	defer closeHelpers(nodes)
	surveys, surveying := errgroup.WithContext(ctx)
	for _, n := range nodes {
		surveys.Go(func() error { return n.failed(n.survey(surveying, c)) })
	}
	if err := surveys.Wait(); err != nil {
		return nil, err
	}
	layers := missingLayers(nodes)
	return layers, send(ctx, nodes, layers, report)
}

func closeHelpers(nodes []*node) {
	var closing sync.WaitGroup
	for _, n := range nodes {
		if n.helper != nil {
			closing.Go(n.helper.Close)
		}
	}
	closing.Wait()
}

func (n *node) failed(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("node %s: %w", n.name, err)
}

func (s *Images) summarize(report Reporter, nodes int, layers []*transfer, took time.Duration) {
	where, latest := fmt.Sprintf("%d nodes", nodes), false
	if nodes == 1 {
		where = "1 node"
	}
	for _, im := range s.list {
		tags := slices.DeleteFunc(slices.Clone(im.names), pinned)
		if len(tags) == 0 {
			tags = im.names
		}
		report.Printf("Loaded %s on %s", strings.Join(tags, ", "), where)
		latest = latest || !slices.ContainsFunc(tags, func(tag string) bool { return !strings.HasSuffix(tag, ":latest") })
	}
	if len(layers) == 0 {
		report.Printf("Sent no layers: the nodes have them")
	} else {
		report.Printf("Sent %s in %s", size(totalSize(layers)), took.Round(100*time.Millisecond))
	}
	if latest {
		report.Printf("Warning: a pod pulls the tag latest again, unless it sets imagePullPolicy to IfNotPresent or Never")
	}
}
