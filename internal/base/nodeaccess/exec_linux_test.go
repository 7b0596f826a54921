//go:build integration

package nodeaccess

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"
)

// screen collects output, and calls first once it has some.
type screen struct {
	text  bytes.Buffer
	once  sync.Once
	first func()
}

func (s *screen) Write(p []byte) (int, error) {
	if s.first != nil {
		s.once.Do(s.first)
	}
	return s.text.Write(p)
}

func shell(script string) []string { return []string{"sh", "-c", script} }

func TestExecPassesEverythingThrough(t *testing.T) {
	w := newWorld(t)
	large := make([]byte, 17<<20) // more than the node keeps
	must(rand.Read(large))
	for name, tt := range map[string]struct {
		command        Command
		status         int
		stdout, stderr string
	}{
		"binary streams":       {Command{Args: shell("cat; echo e >/dev/stderr"), Stdin: bytes.NewReader(large)}, 0, string(large), "e\n"},
		"words and variables":  {Command{Args: append(shell(`printf '%s|' "$A" "$PWD" "$@"`), "sh", "", "a $b"), Env: []string{"A=x=y z"}, Dir: "/usr"}, 0, "x=y z|/usr||a $b|", ""},
		"a status of our own":  {Command{Args: shell(fmt.Sprint("exit ", exitSucceeded))}, exitSucceeded, "", ""},
		"a signal":             {Command{Args: shell("kill -9 $$")}, 137, "", ""},
		"input that is unread": {Command{Args: shell("sleep 0.5"), Stdin: must(os.Open("/dev/zero"))}, 0, "", ""},
		"no such command":      {Command{Args: []string{"absent"}}, 127, "", "absent: not found\n"},
		"no such directory":    {Command{Args: []string{"true"}, Dir: "/absent"}, 126, "", "/absent: No such file or directory\n"},
	} {
		var stdout, stderr strings.Builder
		tt.command.Stdout, tt.command.Stderr = &stdout, &stderr
		status, err := w.Exec(t.Context(), w.node, tt.command)
		quiet := tt.stderr != "" || stderr.Len() == 0
		if err != nil || status != tt.status || stdout.String() != tt.stdout || !strings.HasSuffix(stderr.String(), tt.stderr) || !quiet {
			t.Errorf("%s: got the status %d, %v, the output %.50q and %q", name, status, err, stdout.String(), &stderr)
		}
	}
}

// Opening a named pipe would wait for a writer, and short input has ended by then.
func TestACommandCanOpenInputThatHasEnded(t *testing.T) {
	w := newWorld(t)
	for want, stdin := range map[string]io.Reader{"input": strings.NewReader("input"), "": nil} {
		var stdout strings.Builder
		status, err := w.Exec(t.Context(), w.node, Command{Args: shell("sleep 0.5; timeout 10 cat /dev/stdin"), Stdin: stdin, Stdout: &stdout, Stderr: io.Discard})
		if status != 0 || err != nil || stdout.String() != want {
			t.Errorf("got the status %d, %v and %q, want %q", status, err, stdout.String(), want)
		}
	}
}

func TestACommandOutlivesItsConnection(t *testing.T) {
	open := func(text string) io.Reader {
		rest, _ := io.Pipe()
		t.Cleanup(func() { _ = rest.Close() })
		return io.MultiReader(strings.NewReader(text), rest)
	}
	const prelude = `echo before; until [ -e cut ]; do sleep 0.05; done; `
	for name, tt := range map[string]struct {
		script string
		stdin  io.Reader
		want   string
	}{
		"its output continues":   {"head -c 200000 /dev/zero; sleep 1; echo after; echo e >&2; exit 3", nil, `3 <nil> 200013 "e\n" []`},
		"its input was complete": {"cat", strings.NewReader("input"), `0 <nil> 12 "" []`},
		"its input was not":      {"cat", open("input"), "may have got only part of its input"},
		"its input was idle":     {"cat", open(""), `0 <nil> 7 "" [Warning: the connection broke, which closed`},
		"it prints too much":     {"head -c 17M /dev/zero", nil, "the connection broke, and "},
	} {
		t.Run(name, func(t *testing.T) {
			w, dir := newWorld(t), t.TempDir()
			stdout := &screen{first: func() {
				time.Sleep(300 * time.Millisecond) // for the input
				w.away.Store(true)
				w.cut()
				must(0, os.WriteFile(filepath.Join(dir, "cut"), nil, 0o600))
				time.AfterFunc(300*time.Millisecond, func() { w.away.Store(false) })
			}}
			var stderr strings.Builder
			status, err := w.Exec(t.Context(), w.node, Command{Args: shell(prelude + tt.script), Dir: dir, Stdin: tt.stdin, Stdout: stdout, Stderr: &stderr})
			if got := fmt.Sprintf("%d %v %d %q %v", status, err, stdout.text.Len(), &stderr, w.notices); !strings.Contains(got, tt.want) {
				t.Errorf("got %s, want %s", got, tt.want)
			}
		})
	}
}

// A server that closes the connection while the client still sends input resets it, which can lose the result.
func TestACommandThatEndsBeforeItsInputKeepsItsStatus(t *testing.T) {
	w, dir := newWorld(t), t.TempDir()
	stdout := &screen{first: func() {
		w.away.Store(true)
		defer w.away.Store(false)
		w.cut()
		must(0, os.WriteFile(filepath.Join(dir, "cut"), nil, 0o600))
		for len(must(filepath.Glob(filepath.Join(w.dir, "*", "status")))) == 0 {
			time.Sleep(10 * time.Millisecond)
		}
	}}
	rest, _ := io.Pipe()
	defer rest.Close()
	status, err := w.Exec(t.Context(), w.node, Command{
		Args: shell(`read line; echo "$line"; until [ -e cut ]; do sleep 0.05; done; exit 7`), Dir: dir,
		Stdin: io.MultiReader(strings.NewReader("first\n"), rest), Stdout: stdout, Stderr: io.Discard,
	})
	if status != 7 || err != nil {
		t.Errorf("got the status %d and %v, want 7", status, err)
	}
	if !strings.Contains(fmt.Sprint(w.notices), "before it had read all of its input") {
		t.Errorf("got the notices %q, want a warning about the input", w.notices)
	}
}

func TestSignalsReachTheCommand(t *testing.T) {
	for script, want := range map[string]int{
		`trap "exit 7" INT; echo ready; while :; do sleep 1; done`: 7,
		`trap "" INT; echo ready; sleep 60`:                        137,
	} {
		t.Run(script, func(t *testing.T) {
			w, signals := newWorld(t), make(chan syscall.Signal, 1)
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			stdout := &screen{first: func() {
				if signals <- syscall.SIGINT; want == 137 {
					cancel()
				}
			}}
			if status, err := w.Exec(ctx, w.node, Command{Args: shell(script), Stdout: stdout, Stderr: io.Discard, Signals: signals}); status != want || err != nil {
				t.Errorf("got the status %d and %v, want %d", status, err, want)
			}
		})
	}
}

func TestAClosedOutputEndsTheCommand(t *testing.T) {
	w := newWorld(t)
	reader, writer := io.Pipe()
	_ = reader.CloseWithError(syscall.EPIPE)
	status, err := w.Exec(t.Context(), w.node, Command{Args: shell("echo line; sleep 60"), Stdout: writer, Stderr: io.Discard, Grace: time.Minute})
	if status != 141 || !errors.Is(err, syscall.EPIPE) {
		t.Errorf("got the status %d and %v", status, err)
	}
}
