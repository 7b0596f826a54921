//go:build (integration || e2e) && linux

package install

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"opdev.io/guestcluster/test/internal/server"
)

// shell is a user's terminal.
type shell struct {
	t *testing.T
	// prefix is the command that starts bash in its directory and environment.
	prefix []string
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func (s shell) command(ctx context.Context, script string) *exec.Cmd {
	args := slices.Concat(s.prefix, []string{"bash", "-eo", "pipefail", "-c", script})
	cmd := exec.CommandContext(ctx, args[0], args[1:]...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	return cmd
}

// expect runs a script and checks its exit status, and its output against regular expressions.
func (s shell) expect(status int, input, script string, patterns ...string) string {
	s.t.Helper()
	cmd, began := s.command(context.Background(), script), time.Now()
	cmd.Stdin = strings.NewReader(input)
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState.ExitCode() != status {
		s.t.Fatalf("%s\ngot %v, want exit status %d:\n%s", script, err, status, out)
	}
	s.t.Logf("%s: %s", time.Since(began).Round(time.Second), strings.TrimSpace(script))
	for _, pattern := range patterns {
		if !regexp.MustCompile(pattern).Match(out) {
			s.t.Errorf("the output does not match %q:\n%s", pattern, out)
		}
	}
	return string(out)
}

func (s shell) run(script string, patterns ...string) string {
	s.t.Helper()
	return s.expect(0, "", script, patterns...)
}

// until returns a script that repeats a command until it succeeds, and fails after two minutes.
func until(command string) string {
	return "SECONDS=0; until " + command + "; do [ $SECONDS -lt 120 ]; sleep 0.2; done\n"
}

// onlyPrograms returns a directory for PATH with kubectl and the named programs.
func onlyPrograms(t *testing.T, kubectl string, names ...string) string {
	dir := t.TempDir()
	must(t, os.Symlink(kubectl, filepath.Join(dir, "kubectl")))
	for _, name := range names {
		path, err := exec.LookPath(name)
		must(t, err)
		must(t, os.Symlink(path, filepath.Join(dir, name)))
	}
	return dir
}

func inRepository(t *testing.T, env ...string) shell {
	return shell{t, append([]string{"env", "--chdir=" + server.Root()}, env...)}
}
