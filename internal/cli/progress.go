package cli

import (
	"fmt"
	"io"
	"sync"

	"opdev.io/guestcluster/internal/base/printable"
)

// progress writes messages to stderr. It ignores write errors: a closed pipe must not prevent a release.
type progress struct {
	w        io.Writer
	terminal bool

	mu sync.Mutex
	// shown is the length of the terminal's status line.
	shown int
}

func newProgress(w io.Writer) *progress { return &progress{w: w, terminal: terminalWidth(w) > 0} }

func (p *progress) printf(format string, args ...any) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.draw("")
	fmt.Fprintf(p.w, format+"\n", args...)
}

// status replaces a terminal's last line. Pipes get nothing.
func (p *progress) status(text string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.draw(text)
}

// draw uses no escape sequences, which Windows consoles do not interpret by default.
func (p *progress) draw(text string) {
	if p.terminal && p.shown+len(text) > 0 {
		fmt.Fprintf(unfiltered(p.w), "\r%*s\r%s", p.shown, "", printable.Line(text))
		p.shown = len(text)
	}
}
