package bundle

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"sync/atomic"
	"time"
)

// leastRate is what a server must send in a second to be worth waiting for.
const leastRate = 16 << 10

// body is an answer that is cut when it stays silent, or is next to silent, for
// too long: another connection may be better.
type body struct {
	io.ReadCloser
	cancel context.CancelFunc
	stall  *time.Timer
	silent atomic.Bool
	now    func() time.Time
	// waited for the server since the rate was looked at, and got meanwhile.
	waited time.Duration
	got    int64
}

func watch(answer io.ReadCloser, cancel context.CancelFunc, now func() time.Time) *body {
	b := &body{ReadCloser: answer, cancel: cancel, now: now}
	b.stall = time.AfterFunc(stallTimeout, func() { b.silent.Store(true); cancel() })
	b.stall.Stop()
	return b
}

// Read counts only the time that the server takes.
func (b *body) Read(p []byte) (int, error) {
	b.stall.Reset(stallTimeout)
	defer b.stall.Stop()
	began := b.now()
	n, err := b.ReadCloser.Read(p)
	b.waited, b.got = b.waited+b.now().Sub(began), b.got+int64(n)
	if err != nil && b.silent.Load() {
		err = fmt.Errorf("the server sent no data for %s", stallTimeout)
	}
	if b.waited < stallTimeout {
		return n, err
	}
	if err == nil && b.got < int64(leastRate*b.waited.Seconds()) {
		err = fmt.Errorf("the server sends less than %s per second", size(leastRate))
	}
	b.waited, b.got = 0, 0
	return n, err
}

// peek returns the first n bytes, or all if there are fewer. Read returns them again.
func (b *body) peek(n int64) ([]byte, error) {
	head, err := io.ReadAll(io.LimitReader(b, n))
	b.ReadCloser = struct {
		io.Reader
		io.Closer
	}{io.MultiReader(bytes.NewReader(head), b.ReadCloser), b.ReadCloser}
	return head, err
}

func (b *body) close() {
	b.stall.Stop()
	b.cancel()
	b.ReadCloser.Close()
}

// Lines for people are this far apart: in time, or in parts of the whole. The
// status is written less often.
const (
	quiet = 5 * time.Second
	parts = 20
	told  = 10 * time.Second
)

// report says how far a download is: in lines, and to who is told.
type report struct {
	began, said, told time.Time
	part              int64
}

func (r *report) line(d *Download) {
	now, part := d.mirror.Now(), int64(0)
	if d.total > 0 {
		part = d.offset * parts / d.total
	}
	if part != r.part || now.Sub(r.said) >= quiet {
		r.said, r.part = now, part
		fmt.Fprintln(d.mirror.Progress, "downloaded and unpacked "+r.text(d, now))
	}
	if d.mirror.Tell != nil && now.Sub(r.told) >= told {
		r.told = now
		d.mirror.Tell("downloading: " + r.text(d, now))
	}
}

func (r *report) text(d *Download, now time.Time) string {
	of := ""
	if d.total > 0 {
		of = fmt.Sprintf(" of %s (%d %%)", size(d.total), d.offset*100/d.total)
	}
	rate := float64(d.offset) / max(now.Sub(r.began).Seconds(), 0.001)
	left := ""
	if d.total > d.offset && rate > 0 {
		left = fmt.Sprintf(", %s left", time.Duration(float64(d.total-d.offset)/rate*float64(time.Second)).Round(time.Second))
	}
	return fmt.Sprintf("%s%s, %s/s%s", size(d.offset), of, size(int64(rate)), left)
}
