package diagnostics

import (
	"bufio"
	"context"
	"errors"
	"io"
	"net/url"
	"os"
	"slices"
	"strings"

	"opdev.io/guestcluster/internal/base/printable"
	"opdev.io/guestcluster/pkg/redact"
)

// maxLineBytes bounds the memory for one line. A log with a longer line keeps only its end.
const maxLineBytes = 1 << 20

// blockBytes of a log are redacted together, because a line can depend on its neighbors. A private key fits in them.
const blockBytes = 32 << 10

// completeLogs adds the start to each workload's log that was cut, if it fits. It runs after all else is saved, so it
// uses only the room and the time that are left. A log that it cannot complete keeps its end and its cutMark.
func (c *collector) completeLogs(ctx context.Context) {
	// The leases of one release step share their time, so the time of one request is left to the next lease.
	deadline, _ := ctx.Deadline()
	ctx, cancel := context.WithDeadline(ctx, deadline.Add(-c.config.Timeout))
	defer cancel()
	cut := slices.DeleteFunc(c.logs, func(l containerLog) bool { return l.savedFrom == "" || l.rank == rankSystem })
	// Each log first gets an equal share, so that large logs cannot displace small ones.
	share := c.out.room() / int64(max(len(cut), 1))
	large := slices.DeleteFunc(cut, func(l containerLog) bool {
		return !errors.Is(c.completeLog(ctx, l, share), errSizeLimit)
	})
	for _, l := range large {
		if errors.Is(c.completeLog(ctx, l, c.out.room()), errSizeLimit) {
			return // Each further log could also be read for nothing.
		}
	}
}

func (c *collector) completeLog(ctx context.Context, l containerLog, room int64) (err error) {
	if _, skip := c.unresponsive.Load(l.node); skip {
		return nil
	}
	// A node that is too slow for one log would spend the time of a request on each of its others too.
	defer func() {
		if os.IsTimeout(err) {
			c.unresponsive.Store(l.node, true)
		}
	}()
	body, err := c.getLog(ctx, l, url.Values{})
	if err != nil {
		return err
	}
	defer body.Close()
	return c.out.replaceCutMark(l.file(), func(w io.Writer) error { return copyStart(w, body, l.savedFrom, room) })
}

// copyStart writes the redacted lines of a log that come before savedFrom. It fails if they need more than room bytes,
// or if the log lacks savedFrom, as after a rotation or a restart of the container.
func copyStart(w io.Writer, log io.Reader, savedFrom string, room int64) error {
	lines, blockEnd := bufio.NewReaderSize(log, maxLineBytes), blockBytes
	var block strings.Builder
	for {
		next, err := lines.Peek(len(savedFrom))
		if err != nil {
			return err
		}
		done := string(next) == savedFrom
		if done || block.Len() > blockEnd {
			data := redact.Log(block.String())
			if room -= int64(len(data)); room < 0 {
				return errSizeLimit
			}
			if _, err := io.WriteString(w, data); err != nil || done {
				return err
			}
			block.Reset()
			blockEnd = blockBytes
		}
		raw, err := lines.ReadSlice('\n')
		if err != nil {
			return err
		}
		line := printable.Text(string(raw))
		block.WriteString(line)
		if strings.Contains(line, "-----BEGIN ") || strings.HasSuffix(line, ":\n") {
			blockEnd = min(block.Len()+blockBytes, maxLogBytes) // A credential may follow.
		}
	}
}
