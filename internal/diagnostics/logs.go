package diagnostics

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"
	"maps"
	"net/url"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sync/errgroup"
	corev1 "k8s.io/api/core/v1"

	"opdev.io/guestcluster/internal/base/printable"
	"opdev.io/guestcluster/pkg/redact"
)

const (
	logLines    = 2000
	maxLogBytes = 256 << 10
	logWorkers  = 4
	// extraLines are requested to learn whether a log has more lines. One is too few, because the kubelet counts
	// each part of a line as a line. CRI-O starts a part after each write, and C libraries write 1 KiB or more.
	extraLines = maxLogBytes/(1<<10) + 1
	cutMark    = "[earlier lines omitted]\n"
	breakMark  = "\n[the transfer of this log broke off]\n"
)

// Logs are saved in the order of these ranks, so that a limit omits the least useful.
const (
	rankFailing = iota
	rankWorkload
	rankSystem
)

type containerLog struct {
	namespace, pod, container, node string
	previous                        bool
	rank                            int
	// savedFrom has the first bytes after the cut, before their redaction. It is set once a cut log is saved.
	savedFrom string
}

func (l containerLog) file() string {
	suffix := ".log"
	if l.previous {
		suffix = ".previous.log"
	}
	// Escaping changes no valid name, and the cluster's API server may return any.
	return path.Join("logs", url.PathEscape(l.namespace), url.PathEscape(l.pod), url.PathEscape(l.container)+suffix)
}

// logsOf lists the logs of the containers that have started.
func logsOf(pod *corev1.Pod) []containerLog {
	var logs []containerLog
	for _, status := range slices.Concat(pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses) {
		l := containerLog{namespace: pod.Namespace, pod: pod.Name, container: status.Name, node: pod.Spec.NodeName, rank: rankWorkload}
		ended := status.State.Terminated
		switch {
		case !status.Ready && (ended == nil || ended.ExitCode != 0):
			l.rank = rankFailing
		case systemNamespace(pod.Namespace):
			l.rank = rankSystem
		}
		if status.State.Running != nil || ended != nil {
			logs = append(logs, l)
		}
		if status.LastTerminationState.Terminated != nil {
			l.previous = true
			logs = append(logs, l)
		}
	}
	return logs
}

func (c *collector) saveLogs(ctx context.Context) error {
	slices.SortStableFunc(c.logs, func(a, b containerLog) int { return cmp.Compare(a.rank, b.rank) })
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(logWorkers)
	for i, l := range c.logs {
		group.Go(func() error {
			if _, skip := c.unresponsive.Load(l.node); skip || ctx.Err() != nil {
				return context.Cause(ctx)
			}
			switch err := c.saveLog(ctx, &c.logs[i]); {
			case err == nil, errors.Is(err, errSizeLimit):
				return err
			case ctx.Err() != nil:
				return context.Cause(ctx)
			case os.IsTimeout(err):
				if _, known := c.unresponsive.Swap(l.node, true); !known {
					c.out.report("logs of node "+l.node, err)
				}
			default:
				c.out.report(l.file(), err)
			}
			return nil
		})
	}
	return group.Wait()
}

func (c *collector) getLog(ctx context.Context, l containerLog, query url.Values) (io.ReadCloser, error) {
	maps.Copy(query, url.Values{
		"container": {l.container}, "previous": {strconv.FormatBool(l.previous)}, "timestamps": {"true"}})
	return c.get(ctx, path.Join("api/v1/namespaces", l.namespace, "pods", l.pod, "log"), "*/*", query)
}

func (c *collector) saveLog(ctx context.Context, l *containerLog) error {
	body, err := c.getLog(ctx, *l, url.Values{"tailLines": {strconv.Itoa(logLines + extraLines)}})
	if err != nil {
		return err
	}
	defer body.Close()
	// The option limitBytes would keep the start of the log, not its end.
	end := &tail{limit: int(min(c.limits.MaxBytes/16, maxLogBytes))}
	_, err = io.Copy(end, body)
	end.keepLines(logLines)
	log := end.String()
	data := []byte(redact.Log(printable.Text(log)))
	if err != nil && len(data) > 0 {
		data = append(data, breakMark...)
	} else if end.cut {
		l.savedFrom = strings.Clone(log[len(cutMark):min(len(log), 1<<10)])
	}
	if c.logBytes.Add(int64(len(data))) > c.limits.MaxBytes/3 {
		c.lists.Wait() // they may need the other two thirds
	}
	return cmp.Or(c.out.write(l.file(), data), err)
}

// tail keeps the last whole lines written to it.
type tail struct {
	limit int
	data  []byte
	cut   bool
}

func (t *tail) Write(p []byte) (int, error) {
	t.data = append(t.data, p...)
	if excess := len(t.data) - t.limit; excess > 0 {
		t.data, t.cut = t.data[excess:], true
	}
	return len(p), nil
}

// keepLines cuts all but the last count lines. It keeps the newline before them, which String removes.
func (t *tail) keepLines(count int) {
	start := len(t.data) - 1
	for ; count > 0 && start >= 0; count-- {
		start = bytes.LastIndexByte(t.data[:start], '\n')
	}
	if start >= 0 {
		t.data, t.cut = t.data[start:], true
	}
}

func (t *tail) String() string {
	if !t.cut {
		return string(t.data)
	}
	// A partial line could hold a credential without the name that identifies it.
	_, lines, _ := bytes.Cut(t.data, []byte("\n"))
	return cutMark + string(lines)
}
