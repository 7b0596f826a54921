//go:build linux

package process

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net"
	"net/http"
	"os"
	"regexp"
	"runtime"
	"slices"
	"strings"

	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"
	"golang.org/x/sys/unix"
)

// Counts has a number for each name.
type Counts map[string]float64

// Total returns the sum of all numbers.
func (c Counts) Total() (total float64) {
	for _, n := range c {
		total += n
	}
	return total
}

// Since returns what has grown since an earlier reading, and by how much.
func (c Counts) Since(before Counts) Counts {
	more := Counts{}
	for name, n := range c {
		if n > before[name] {
			more[name] = n - before[name]
		}
	}
	return more
}

// Per lists the numbers divided by n, the largest first, without those that round to zero.
func (c Counts) Per(n int) string {
	names := slices.Sorted(maps.Keys(c))
	slices.SortStableFunc(names, func(a, b string) int { return cmp.Compare(c[b], c[a]) })
	var parts []string
	for _, name := range names {
		if each := c[name] / float64(n); each >= 0.005 {
			parts = append(parts, fmt.Sprintf("%s %.2f", name, each))
		}
	}
	return strings.Join(parts, ", ")
}

// Reconciles reads from the controller's metrics how many reconciles have ended.
func (p *Process) Reconciles() (float64, error) {
	counts, err := p.ReconcilesByController()
	return counts.Total(), err
}

// ReconcilesByController is Reconciles for each work queue.
func (p *Process) ReconcilesByController() (Counts, error) {
	return p.observations("kn_workqueue_process_duration_seconds", func(labels map[string]string) string {
		return strings.TrimPrefix(labels["name"], "opdev.io.guestcluster.pkg.reconciler.")
	})
}

// Requests counts the controller's requests to the API server by method and resource, such as
// "PUT clusterleases/status". Watches and the leader election are left out.
func (p *Process) Requests() (Counts, error) {
	counts, err := p.observations("http_client_request_duration_seconds", func(labels map[string]string) string {
		path := labels["url_template"]
		if strings.Contains(path, "coordination.k8s.io") {
			return ""
		}
		return labels["http_request_method"] + " " + strings.Replace(groupAndNamespace.ReplaceAllString(path, ""), "/{name}", "", 1)
	})
	delete(counts, "")
	return counts, err
}

var groupAndNamespace = regexp.MustCompile(`^/(api|apis/[^/]+)/[^/]+/(namespaces/\{namespace\}/)?`)

// observations counts the observations of a histogram by a name that is made of their labels.
func (p *Process) observations(histogram string, name func(labels map[string]string) string) (Counts, error) {
	client := http.Client{Transport: &http.Transport{DialContext: p.dial, DisableKeepAlives: true, DisableCompression: true}}
	response, err := client.Get("http://127.0.0.1:9090/metrics")
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	parser := expfmt.NewTextParser(model.UTF8Validation)
	families, err := parser.TextToMetricFamilies(response.Body)
	if err != nil {
		return nil, err
	}
	counts := Counts{}
	for _, metric := range families[histogram].GetMetric() {
		labels := map[string]string{}
		for _, l := range metric.GetLabel() {
			labels[l.GetName()] = l.GetValue()
		}
		counts[name(labels)] += float64(metric.GetHistogram().GetSampleCount())
	}
	return counts, nil
}

// dial connects inside the controller's network namespace.
func (p *Process) dial(_ context.Context, network, address string) (conn net.Conn, err error) {
	namespace, err := os.Open(fmt.Sprintf("/proc/%d/ns/net", p.PID()))
	if err != nil {
		return nil, err
	}
	defer namespace.Close()
	done := make(chan struct{})
	go func() {
		defer close(done)
		runtime.LockOSThread() // never unlocked, so the thread ends with the goroutine
		if err = unix.Setns(int(namespace.Fd()), unix.CLONE_NEWNET); err == nil {
			conn, err = net.Dial(network, address)
		}
	}()
	<-done
	return conn, err
}
