//go:build integration && linux

package bind

import (
	"bytes"
	"context"
	"fmt"
	"math"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"

	"opdev.io/guestcluster/test/internal/process"
	"opdev.io/guestcluster/test/internal/server"
)

// burst is what came of many requests that were made at once.
type burst struct {
	// took is from the first request to the last answer.
	took time.Duration
	// each is from a request to its answer, shortest first.
	each []time.Duration
}

func newBurst(started, ended []time.Time) burst {
	var b burst
	for i := range ended {
		b.each = append(b.each, ended[i].Sub(started[i]))
	}
	slices.Sort(b.each)
	b.took = slices.MaxFunc(ended, time.Time.Compare).Sub(slices.MinFunc(started, time.Time.Compare))
	return b
}

// rate is answers in a second.
func (b burst) rate() float64 { return float64(len(b.each)) / b.took.Seconds() }

func (b burst) percentile(p float64) time.Duration {
	return b.each[min(len(b.each)-1, int(p*float64(len(b.each))))]
}

// exponent is the slope of the time for one answer over the number of answers,
// both as logarithms: 0 when the cost is flat, 1 when it grows with the number.
func exponent(sizes []int, rates []float64) float64 {
	var xs, ys []float64
	for i, size := range sizes {
		xs, ys = append(xs, math.Log(float64(size))), append(ys, -math.Log(rates[i]))
	}
	mx, my := mean(xs), mean(ys)
	var over, under float64
	for i := range xs {
		over += (xs[i] - mx) * (ys[i] - my)
		under += (xs[i] - mx) * (xs[i] - mx)
	}
	return over / under
}

func mean(list []float64) float64 {
	total := 0.0
	for _, x := range list {
		total += x
	}
	return total / float64(len(list))
}

// countCalls reads how many writes the API server has counted since its start, by verb,
// resource and code. Election Leases are left out.
func countCalls(b testing.TB, s *server.Server) process.Counts {
	b.Helper()
	raw, err := s.Kube.CoreV1().RESTClient().Get().AbsPath("/metrics").DoRaw(context.Background())
	if err != nil {
		b.Fatal(err)
	}
	parser := expfmt.NewTextParser(model.UTF8Validation)
	families, err := parser.TextToMetricFamilies(bytes.NewReader(raw))
	if err != nil {
		b.Fatal(err)
	}
	found := process.Counts{}
	for _, metric := range families["apiserver_request_total"].GetMetric() {
		labels := map[string]string{}
		for _, l := range metric.GetLabel() {
			labels[l.GetName()] = l.GetValue()
		}
		verb := labels["verb"]
		if (verb == "POST" || verb == "PUT" || verb == "PATCH" || verb == "APPLY" || verb == "DELETE") && labels["group"] != "coordination.k8s.io" && labels["group"] != "authorization.k8s.io" {
			found[strings.TrimSuffix(verb+" "+labels["resource"]+"/"+labels["subresource"], "/")+" "+labels["code"]] += metric.GetCounter().GetValue()
		}
	}
	return found
}

// sum counts the calls whose text has the part.
func sum(c process.Counts, part string) float64 {
	n := 0.0
	for name, count := range c {
		if strings.Contains(name, part) {
			n += count
		}
	}
	return n
}

// memoryOf is the resident memory of a process in MiB.
func memoryOf(pid int) float64 {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/statm", pid))
	if err != nil {
		return 0
	}
	pages, _ := strconv.Atoi(strings.Fields(string(text))[1])
	return float64(pages) * float64(os.Getpagesize()) / (1 << 20)
}
