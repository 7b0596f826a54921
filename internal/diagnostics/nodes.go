package diagnostics

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"io"
	"net/url"
	"path"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"opdev.io/guestcluster/internal/base/nodeaccess"
	"opdev.io/guestcluster/internal/base/printable"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

const (
	journalLines    = "10000"
	maxJournalBytes = 2 << 20
)

// units are the services whose logs are saved for each node.
var units = []string{"kubelet", "containerd"}

var helperSpec = nodeaccess.Spec{Purpose: "diagnostics", Privileged: true, MilliCPU: 100, Lifetime: time.Hour}

// OnNode runs a bash script on a node without its kubelet, and returns the output.
type OnNode func(ctx context.Context, node, script string) (string, error)

// Option adds to a collection.
type Option func(*collector)

// WithNodeLogs adds the logs of each node's kubelet and containerd, if the cluster is of type pod or host. lastResort may be nil.
func WithNodeLogs(lease *v1alpha1.ClusterLease, lastResort OnNode) Option {
	return func(c *collector) {
		clusterType := v1alpha1.ClusterType(lease.Status.Topology)
		c.nodeLogs, c.lastResort = clusterType == v1alpha1.TypePod || clusterType == v1alpha1.TypeHost, lastResort
	}
}

// saveNodeLogs uses a sixth of the size limit, which OpenShift needs for its operators.
func (c *collector) saveNodeLogs(ctx context.Context) error {
	cluster, err := nodeaccess.New(c.config)
	if err != nil {
		return err
	}
	listing, cancel := context.WithTimeout(ctx, c.config.Timeout)
	defer cancel()
	nodes, err := cluster.List(listing)
	for i := range nodes {
		j := &journal{collector: c, cluster: cluster, node: &nodes[i], logs: map[string]string{},
			limit: int(min(c.limits.MaxBytes/6/int64(len(units)*len(nodes)), maxJournalBytes))}
		c.lists.Go(func() { c.out.report("kubelet and containerd logs of node "+j.node.Name, j.save(ctx)) })
	}
	return err
}

// journal reads the logs of one node.
type journal struct {
	*collector
	cluster *nodeaccess.Cluster
	node    *corev1.Node
	// limit is the size of each log.
	limit int
	logs  map[string]string
}

// save tries each way to a node until it has all logs.
func (j *journal) save(ctx context.Context) (err error) {
	j.query(ctx)
	if len(j.logs) < len(units) {
		err = j.throughHelper(ctx)
	}
	if err != nil && j.lastResort != nil {
		if lastErr := j.throughLastResort(ctx); lastErr == nil {
			err = nil
		} else {
			err = fmt.Errorf("%w; %w", err, lastErr)
		}
	}
	for unit, log := range j.logs {
		err = cmp.Or(err, j.out.write(path.Join("nodes", url.PathEscape(j.node.Name), unit+".log"), redactLog(printable.Text(log))))
	}
	return err
}

func (j *journal) keep(unit string, log io.Reader) {
	end := &tail{limit: j.limit}
	if _, err := io.Copy(end, log); err == nil {
		j.logs[unit] = end.String()
	}
}

// query works while containerd is down, but only if the kubelet has enableSystemLogQuery.
func (j *journal) query(ctx context.Context) {
	for _, unit := range units {
		body, err := j.get(ctx, path.Join("api/v1/nodes", j.node.Name, "proxy/logs")+"/", "*/*", url.Values{"query": {unit}, "tailLines": {journalLines}})
		if err != nil {
			return
		}
		// Without the setting, the answer is an HTML page that lists /var/log.
		log := bufio.NewReader(body)
		if first, err := log.Peek(1); err == nil && first[0] != '<' {
			j.keep(unit, log)
		}
		body.Close()
		if j.logs[unit] == "" {
			return
		}
	}
}

func (j *journal) throughHelper(ctx context.Context) error {
	node, err := nodeaccess.NewNode(j.node)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, j.limits.Timeout/2)
	defer cancel()
	helper, _, err := j.cluster.Start(ctx, node, helperSpec, "true")
	if err != nil {
		return err
	}
	defer helper.Close()
	return j.read(nodeaccess.Enter, func(script string) (string, error) { return helper.Run(ctx, nil, script) })
}

func (j *journal) throughLastResort(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, j.limits.Timeout/4)
	defer cancel()
	return j.read("", func(script string) (string, error) { return j.lastResort(ctx, j.node.Name, script) })
}

// read asks for one byte more than the limit, so that a cut line is recognized.
func (j *journal) read(enter string, run func(script string) (string, error)) error {
	for _, unit := range units {
		log, err := run(fmt.Sprintf("set -o pipefail; %s journalctl --utc --no-pager --output=short-precise --boot --lines=%s --unit=%s | tail -c %d",
			enter, journalLines, unit, j.limit+1))
		if err != nil {
			return err
		}
		j.keep(unit, strings.NewReader(log))
	}
	return nil
}
