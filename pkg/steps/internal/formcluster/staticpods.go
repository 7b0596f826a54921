package formcluster

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/redact"
	"opdev.io/guestcluster/pkg/steps/internal/sshconn"
	"opdev.io/guestcluster/pkg/steps/step"
)

//go:embed scripts/crashes.sh
var crashesScript string

const (
	crashInterval = 10 * time.Second
	// shortLife is less than an API server waits for etcd, and a controller manager for the API server.
	shortLife = 5 * time.Second
)

// crash is the last run of a control-plane container that has exited.
type crash struct {
	name, output string
	restarts     int
	// immediate is true if the container did not wait for another.
	immediate bool
}

func (c crash) String() string { return c.name + " keeps exiting: " + c.output }

// runKubeadm runs a command as a unit. On a control plane it ends once a static pod cannot start, for which kubeadm would wait four minutes.
func (n *node) runKubeadm(ctx context.Context, unit string, command sshconn.Command) error {
	running, cancel := context.WithCancel(ctx)
	defer cancel()
	result := make(chan error, 1)
	go func() {
		_, err := n.shell.Unit(running, unit, command)
		result <- err
	}()
	// An earlier attempt or a reboot may have caused restarts too.
	seen := map[string]int{}
	for {
		select {
		case err := <-result:
			if exit, ok := errors.AsType[*sshconn.ExitError](err); ok && exit.Code == 1 {
				if crashes := n.crashes(ctx); len(crashes) > 0 { // before kubeadm's own cause, which is long and names no flag
					output := strings.TrimSpace(exit.Stderr)
					last := strings.LastIndexByte(output, '\n') + 1
					exit.Stderr = fmt.Sprintf("%s%s; %s", output[:last], crashes[0], output[last:])
				}
			}
			return err
		case <-time.After(crashInterval):
			for _, c := range n.crashes(ctx) {
				if before, ok := seen[c.name]; ok && c.immediate && c.restarts > max(2, before) {
					cancel()
					<-result
					return step.InfraError("%s: %s", command.Name, c)
				}
				seen[c.name] = c.restarts
			}
		}
	}
}

// crashes is best effort.
func (n *node) crashes(ctx context.Context) []crash {
	if n.isWorker() {
		return nil
	}
	out, _ := n.shell.Run(ctx, sshconn.Command{Name: "read the control plane's logs", Script: crashesScript, Vars: map[string]string{"logs": "/var/log/pods"}})
	return parseCrashes(out)
}

// parseCrashes reads the output of scripts/crashes.sh. A line of a container's log has a time, a stream, a flag and the text.
func parseCrashes(out string) (crashes []crash) {
	for record := range strings.SplitSeq(out, "\x00") {
		lines := strings.Split(record, "\n")
		name, count, _ := strings.Cut(lines[0], " ")
		restarts, err := strconv.Atoi(count)
		if err != nil || len(lines) < 3 {
			continue
		}
		began, ended := loggedAt(lines[1]), loggedAt(lines[len(lines)-1])
		c := crash{name: quote(name), output: quote(logText(lines[2:])), restarts: restarts}
		c.immediate = !began.IsZero() && !ended.IsZero() && ended.Sub(began) < shortLife
		// After a wrong flag, the cause is the first line and the rest is the help text.
		if first := quoteStart(logText(lines[1:2])); c.immediate && !strings.Contains(c.output, first) {
			rest := sshconn.Tail(logText(lines[2:]), maxQuote-len(first)-len(" ... "))
			c.output = first
			if rest != "" {
				c.output += " ... " + rest
			}
		}
		crashes = append(crashes, c)
	}
	return crashes
}

// logText returns the text of a log's lines, without the stack traces that end etcd's.
func logText(lines []string) string {
	var texts []string
	for _, line := range lines {
		if fields := strings.SplitN(line, " ", 4); len(fields) == 4 {
			text, _, _ := strings.Cut(fields[3], `,"stacktrace":`)
			texts = append(texts, text)
		}
	}
	return strings.Join(texts, "\n")
}

func quoteStart(text string) string {
	return strings.TrimSpace(v1alpha1.Truncate(sshconn.Printable(redact.Text(text)), maxQuote/2))
}

func loggedAt(line string) time.Time {
	stamp, _, _ := strings.Cut(line, " ")
	at, _ := time.Parse(time.RFC3339Nano, stamp)
	return at
}
