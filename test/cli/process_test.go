//go:build integration && linux

package cli

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"opdev.io/guestcluster/test/internal/broker"
)

// process is a shell command line in a session of its own, without a terminal.
type process struct {
	*exec.Cmd
	w              *world
	input          *os.File
	stdout, stderr transcript
}

func (w *world) shell(script string) *process {
	w.t.Helper()
	ctx, cancel := context.WithTimeout(w.t.Context(), broker.Patience)
	stdin, input, err := os.Pipe()
	w.must(err)
	w.t.Cleanup(func() { cancel(); stdin.Close(); input.Close() })
	p := &process{Cmd: exec.CommandContext(ctx, "sh", "-c", script), w: w, input: input}
	p.Dir, p.Stdin, p.Stdout, p.Stderr = w.dir, stdin, &p.stdout, &p.stderr
	p.Env = []string{"PATH=" + path, "HOME=" + w.dir, "TMPDIR=" + w.dir, "KUBECONFIG=" + w.dir + "/hub", "HTTPS_PROXY=" + w.proxy.URL}
	p.SysProcAttr, p.WaitDelay = &syscall.SysProcAttr{Setsid: true}, 10*time.Second
	return p
}

func (w *world) plugin(args string) *process { return w.shell("exec kubectl-guestcluster " + args) }

// run requires an exit status, and texts on stderr.
func (w *world) run(args string, status int, stderr ...string) *process {
	w.t.Helper()
	return w.plugin(args).start().exits(status, stderr...)
}

func (p *process) start() *process {
	p.w.t.Helper()
	p.w.must(p.Start())
	return p
}

// onTerminal makes input the keyboard and stdout the screen.
func (p *process) onTerminal() *process {
	master, err := os.OpenFile("/dev/ptmx", os.O_RDWR|syscall.O_NOCTTY, 0)
	p.w.must(err)
	fd := int(master.Fd())
	p.w.must(unix.IoctlSetPointerInt(fd, unix.TIOCSPTLCK, 0))
	p.w.must(unix.IoctlSetWinsize(fd, unix.TIOCSWINSZ, &unix.Winsize{Row: 24, Col: 80}))
	number, err := unix.IoctlGetUint32(fd, unix.TIOCGPTN)
	p.w.must(err)
	tty, err := os.OpenFile(fmt.Sprint("/dev/pts/", number), os.O_RDWR|syscall.O_NOCTTY, 0)
	p.w.must(err)
	p.w.t.Cleanup(func() { tty.Close(); master.Close() })
	p.Stdin, p.Stdout, p.Stderr, p.input, p.SysProcAttr.Setctty = tty, tty, tty, master, true
	go func() { _, _ = io.Copy(&p.stdout, master) }()
	return p
}

func (p *process) send(text string) *process {
	_, err := p.input.WriteString(text)
	p.w.must(err)
	return p
}

func (p *process) signal(sig syscall.Signal) *process {
	p.w.must(p.Process.Signal(sig))
	return p
}

func (p *process) output() string { return p.stdout.String() + p.stderr.String() }

func (p *process) prints(text string) *process {
	p.w.t.Helper()
	for deadline := time.Now().Add(broker.Patience); !strings.Contains(p.output(), text); time.Sleep(20 * time.Millisecond) {
		if time.Now().After(deadline) {
			p.w.t.Fatalf("%s: never printed %q:\n%s", p, text, p.output())
		}
	}
	return p
}

func (p *process) exits(status int, stderr ...string) *process {
	p.w.t.Helper()
	if err := p.Wait(); p.ProcessState.ExitCode() != status {
		p.w.t.Fatalf("%s: %v, want exit status %d:\n%s", p, err, status, p.output())
	}
	p.w.expect(p.stderr.String(), stderr...)
	if text := p.stderr.String(); strings.Contains(text, broker.Canary) || strings.ContainsAny(text, "\r\x1b") {
		p.w.t.Errorf("%s: stderr has a credential or a control character: %q", p, text)
	}
	return p
}

type transcript struct {
	mu   sync.Mutex
	text strings.Builder
}

func (t *transcript) Write(data []byte) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.text.Write(data)
}

func (t *transcript) String() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.text.String()
}
