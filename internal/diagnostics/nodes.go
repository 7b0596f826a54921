package diagnostics

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"io"
	"net/url"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"opdev.io/guestcluster/internal/base/nodeaccess"
	"opdev.io/guestcluster/internal/base/printable"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/redact"
)

const (
	maxJournalLines = 10000
	maxJournalBytes = 2 << 20
)

// journalLines asks for one line more than is kept, so that a cut is recognized.
var journalLines = strconv.Itoa(maxJournalLines + 1)

// units are the services whose logs are saved for each node.
var units = []string{"kubelet", "containerd"}

var helperSpec = nodeaccess.Spec{Purpose: "diagnostics", Privileged: true, MilliCPU: 100, Lifetime: time.Hour}

// containerLogs prints the end of each container's log. Those of the control plane are last, so the size limit keeps them.
const containerLogs = `bash -O extglob -O nullglob -c 'cd /var/log/pods && ` +
	`for log in !(kube-system_*)/*/*.log kube-system_*/*/*.log; do echo "==> $log <=="; ` +
	`[ $(tail -n 201 "$log" | wc -l) -le 200 ] || printf "` + cutMark + `"; tail -n 200 "$log"; echo; done; true'`

// Option adds to a collection.
type Option func(*collector)

// WithNodeLogs adds the logs of each node's kubelet and containerd, if the cluster is of type pod or host. pods may be nil.
func WithNodeLogs(lease *v1alpha1.ClusterLease, pods *nodeaccess.NodePods) Option {
	return func(c *collector) {
		clusterType := v1alpha1.ClusterType(lease.Status.Topology)
		c.nodeLogs, c.nodePods = clusterType == v1alpha1.TypePod || clusterType == v1alpha1.TypeHost, pods
	}
}

// saveNodeLogs uses a sixth of the size limit, which OpenShift needs for its operators.
// withContainers adds the logs of containers, for a cluster whose API cannot provide them.
func (c *collector) saveNodeLogs(ctx context.Context, withContainers bool) error {
	cluster, err := nodeaccess.New(c.config)
	if err != nil {
		return err
	}
	cluster.Pods = c.nodePods
	commands := map[string]string{}
	for _, unit := range units {
		commands[unit] = "journalctl --utc --no-pager --output=short-precise --boot --lines=" + journalLines + " --unit=" + unit
	}
	if withContainers {
		commands["containers"] = containerLogs
	}
	listing, cancel := context.WithTimeout(ctx, c.config.Timeout)
	defer cancel()
	nodes, err := cluster.Named(listing)
	for i := range nodes {
		j := &journal{collector: c, cluster: cluster, node: &nodes[i], commands: commands, logs: map[string]string{},
			limit: int(min(c.limits.MaxBytes/6/int64(len(commands)*len(nodes)), maxJournalBytes))}
		c.lists.Go(func() { c.out.report("kubelet and containerd logs of node "+j.node.Name, j.save(ctx)) })
	}
	return err
}

// journal reads the logs of one node.
type journal struct {
	*collector
	cluster *nodeaccess.Cluster
	node    *corev1.Node
	// commands print the logs, by the names of their files.
	commands map[string]string
	// limit is the size of each log.
	limit int
	logs  map[string]string
}

// save tries each way to a node until it has all logs.
func (j *journal) save(ctx context.Context) (err error) {
	j.query(ctx)
	if len(j.logs) < len(j.commands) {
		err = j.read(ctx)
	}
	for unit, log := range j.logs {
		file := path.Join("nodes", url.PathEscape(j.node.Name), unit+".log")
		err = cmp.Or(err, j.out.write(file, []byte(redact.Log(printable.Text(log)))))
	}
	return err
}

func (j *journal) keep(unit string, log io.Reader) {
	end := &tail{limit: j.limit}
	if _, err := io.Copy(end, log); err == nil {
		if slices.Contains(units, unit) {
			end.keepLines(maxJournalLines)
		}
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

// read asks for one byte more than the limit, so that a cut line is recognized.
func (j *journal) read(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, j.limits.Timeout/2)
	defer cancel()
	nodes, err := j.cluster.Nodes(ctx, []string{j.node.Name})
	if err != nil {
		return err
	}
	helper, _, err := j.cluster.Start(ctx, nodes[0], helperSpec, "true")
	if err != nil {
		return err
	}
	defer helper.Close()
	for name, command := range j.commands {
		log, err := helper.Run(ctx, nil, fmt.Sprintf("set -o pipefail; %s %s | tail -c %d", nodeaccess.Enter, command, j.limit+1))
		if err != nil {
			return err
		}
		j.keep(name, strings.NewReader(log))
	}
	return nil
}
