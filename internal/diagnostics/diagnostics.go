// Package diagnostics saves the nodes, events, pods, logs, conditions and cluster operators
// of a cluster in a directory. It reads no Secrets and redacts what it writes.
package diagnostics

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"

	"opdev.io/guestcluster/internal/base/nodeaccess"
	"opdev.io/guestcluster/internal/base/plural"
	"opdev.io/guestcluster/internal/base/router"
)

// Defaults of Limits.
const (
	DefaultTimeout  = 2 * time.Minute
	DefaultMaxBytes = 64 << 20
)

// writeGrace is the time to write what was collected before the timeout.
const writeGrace = 5 * time.Second

// Limits bound a collection. A zero field means its default.
type Limits struct {
	Timeout time.Duration
	// MaxBytes bounds the total size of all files except summary.txt.
	MaxBytes int64
}

// Summary describes a finished collection.
type Summary struct {
	Dir   string `json:"dir"`
	Files int    `json:"files"`
	Bytes int64  `json:"bytes"`
	// Problems says what is missing, and why.
	Problems []string `json:"problems,omitempty"`
}

func (s Summary) String() string {
	text := fmt.Sprintf("saved diagnostics in %s: %s, %d KiB", s.Dir, plural.Count(s.Files, "file", "files"), (s.Bytes+1023)/1024)
	if len(s.Problems) > 0 {
		text += fmt.Sprintf("; they are incomplete (%s), see %s", s.Problems[0], summaryFile)
	} else if s.Files == 0 {
		text += "; the cluster has no nodes, events or pods"
	}
	return text
}

// Collect writes into dir, or into a new subdirectory if dir is not empty.
// A broken cluster gives a Summary with Problems, not an error.
// The caller must have validated the kubeconfig.
func Collect(ctx context.Context, kubeconfig []byte, dir string, limits Limits, options ...Option) (Summary, error) {
	c, err := newCollector(kubeconfig, limits)
	if err != nil {
		return Summary{}, fmt.Errorf("read the cluster's kubeconfig: %w", err)
	}
	for _, option := range options {
		option(c)
	}
	return c.run(ctx, dir, c.collect)
}

// run lets collect fill a directory within the time limit.
func (c *collector) run(ctx context.Context, dir string, collect func(context.Context)) (Summary, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, c.limits.Timeout, fmt.Errorf("reached the time limit of %s", c.limits.Timeout))
	defer cancel()

	// A network file system can block without regard to ctx.
	var summary Summary
	done := make(chan error, 1)
	go func() {
		var err error
		summary, err = c.fill(ctx, dir, collect)
		done <- err
	}()
	select {
	case err := <-done:
		return summary, err
	case <-time.After(c.limits.Timeout + writeGrace):
		return Summary{}, fmt.Errorf("writing to %s did not finish in %s", dir, c.limits.Timeout)
	}
}

type collector struct {
	config *rest.Config
	client *http.Client
	server *url.URL
	limits Limits
	out    *output
	logs   []containerLog
	// lists are saved while the logs are: slow events must not use up the time.
	lists    sync.WaitGroup
	logBytes atomic.Int64
	// unresponsive has the names of the nodes that are asked for no further log.
	unresponsive sync.Map

	nodeLogs bool
	nodePods *nodeaccess.NodePods
}

func newCollector(kubeconfig []byte, limits Limits) (*collector, error) {
	config, err := clientcmd.RESTConfigFromKubeConfig(kubeconfig)
	if err != nil {
		return nil, err
	}
	return collectorFor(config, limits)
}

func collectorFor(config *rest.Config, limits Limits) (_ *collector, err error) {
	c := &collector{config: config, limits: Limits{Timeout: cmp.Or(limits.Timeout, DefaultTimeout), MaxBytes: cmp.Or(limits.MaxBytes, DefaultMaxBytes)}}
	// One request that hangs must leave time for the others.
	config.Timeout = c.limits.Timeout / 6
	if c.server, _, err = rest.DefaultServerUrlFor(config); err != nil {
		return nil, err
	}
	if c.client, err = rest.HTTPClientFor(config); err != nil {
		return nil, err
	}
	c.client.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	return c, nil
}

func (c *collector) fill(ctx context.Context, dir string, collect func(context.Context)) (Summary, error) {
	var err error
	if c.out, err = openOutput(dir, c.limits.MaxBytes); err != nil {
		return Summary{}, fmt.Errorf("create the directory for diagnostics: %w", err)
	}
	collect(ctx)
	return c.out.close()
}

func (c *collector) collect(ctx context.Context) {
	for _, r := range clusterResources {
		c.lists.Go(func() { c.out.report(r.name, c.saveList(ctx, r)) })
	}
	err := c.saveList(ctx, resource{group: "api/v1", name: "pods", decode: c.decodePod})
	_, unanswered := errors.AsType[*url.Error](err)
	if unanswered && ctx.Err() == nil {
		c.out.reportFirst("pods: the cluster's API server does not answer: " + err.Error())
	} else {
		c.out.report("pods", err)
	}
	if c.nodeLogs { // after the pods, so that the helpers are not among them
		c.lists.Go(func() { c.out.report("kubelet and containerd logs", c.saveNodeLogs(ctx, err != nil)) })
	}
	logsErr := c.saveLogs(ctx)
	c.out.report("logs", logsErr)
	c.lists.Wait()
	if !unanswered {
		c.saveConditions(ctx)
	}
	if logsErr == nil {
		c.completeLogs(ctx)
	}
}

type statusError struct {
	code int
	body string
}

func (e *statusError) Error() string { return fmt.Sprintf("HTTP %d: %s", e.code, e.body) }

func (c *collector) get(ctx context.Context, path, accept string, query url.Values) (io.ReadCloser, error) {
	address := c.server.JoinPath(path)
	address.RawQuery = query.Encode()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, address.String(), nil)
	if err != nil {
		return nil, err
	}
	request.Header.Set("Accept", accept)
	response, err := c.client.Do(request)
	if err != nil {
		return nil, router.Explain(err)
	}
	if response.StatusCode != http.StatusOK {
		defer response.Body.Close()
		body, _ := io.ReadAll(io.LimitReader(response.Body, 512))
		return nil, &statusError{response.StatusCode, strings.Join(strings.Fields(string(body)), " ")}
	}
	return response.Body, nil
}
