package sshconn

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"golang.org/x/crypto/ssh"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

const (
	defaultTimeout = 2 * time.Minute
	maxStdout      = 4 << 20
	maxStderr      = 4 << 10

	// The markers are spelled differently on the command line, which a shell may trace.
	readyMarker  = "guestcluster ready\n"
	promptMarker = "guestcluster%password:"

	// rootLine and sudoLine are the only command lines. They have no backslash,
	// newline or exclamation mark, so sh, csh and fish all parse them alike.
	// The first line of input is a token that marks the end of the output.
	rootLine = `env -i LC_ALL=C bash --norc -c 'echo guestcluster "ready" >&2; echo guestcluster "ready"; read -r _end; (` +
		Loader + `); echo "$_end$?"; echo "$_end" >&2'`
	sudoLine = `env LC_ALL=C sudo -S -p 'guestcluster%%password:' ` + rootLine

	// ExitRepeat is the exit code with which a script asks to be run again on a new connection.
	ExitRepeat = 99
)

// session is one attempt at a command.
type session struct {
	server         *server
	name           string
	end            string
	stdout, stderr *output
}

func (s *server) run(ctx context.Context, conn *connection, command Command) (string, error) {
	encoded, err := command.Encode()
	if err != nil {
		return "", err
	}
	timeout := cmp.Or(command.Timeout, defaultTimeout)
	ctx, cancel := context.WithTimeoutCause(ctx, timeout, fmt.Errorf("no result within %s: %w", timeout, context.DeadlineExceeded))
	defer cancel()
	defer context.AfterFunc(ctx, conn.close)()

	attempt := &session{server: s, name: command.Name, end: rand.Text(), stdout: newOutput(maxStdout), stderr: newOutput(maxStderr)}
	input := strings.NewReader(attempt.end + "\n" + encoded)
	out, err := attempt.result(attempt.execute(conn, input))
	if err != nil && ctx.Err() != nil {
		return "", fmt.Errorf("%s: %w", command.Name, context.Cause(ctx))
	}
	return out, err
}

func (s *session) execute(conn *connection, input io.Reader) error {
	remote, err := conn.NewSession()
	if err != nil {
		return err
	}
	defer remote.Close()
	done := make(chan struct{})
	defer close(done)
	stdin, feed := io.Pipe()
	defer stdin.Close()
	go func() { feed.CloseWithError(s.feed(feed, input, done)) }()
	remote.Stdin, remote.Stdout, remote.Stderr = stdin, s.stdout, s.stderr
	if s.server.credentials.User == "root" {
		return remote.Run(rootLine)
	}
	return remote.Run(sudoLine)
}

// feed sends the password once, and only if sudo asks. It holds back the input
// until bash runs: sudo would try its lines as passwords and lock the account.
func (s *session) feed(stdin io.Writer, input io.Reader, done <-chan struct{}) error {
	for password := s.server.credentials.Password; ; password = "" {
		select {
		case <-done:
			return nil
		case <-s.stdout.ready:
			_, err := io.Copy(stdin, input)
			return err
		case <-s.stderr.prompt:
			if password == "" {
				return nil
			}
			if _, err := io.WriteString(stdin, password+"\n"); err != nil {
				return err
			}
		}
	}
}

func (s *session) result(err error) (string, error) {
	exit, exited := errors.AsType[*ssh.ExitError](err)
	if !s.stdout.started && (err == nil || exited && exit.Signal() == "") {
		return "", s.startProblem()
	}
	stdout, trailer, _ := strings.Cut(string(s.stdout.text), s.end)
	stderr, _, _ := strings.Cut(string(s.stderr.text), s.end)
	var code int
	if _, missing := fmt.Sscanf(trailer, "%d\n", &code); missing != nil || code == ExitRepeat {
		return "", fmt.Errorf("%w: %s", errLost, excerpt(cmp.Or(err, errors.New("the command was stopped")).Error()))
	}
	switch {
	case code != 0:
		return "", &ExitError{Name: s.name, Code: code, Stderr: stderr}
	case s.stdout.truncated:
		return "", fmt.Errorf("%s: the host printed more than %d MiB", s.name, maxStdout>>20)
	}
	return stdout, nil
}

// startProblem explains why the login did not lead to a root shell.
func (s *session) startProblem() error {
	user, secret := s.server.credentials.User, s.server.secret
	said := excerpt(string(s.stdout.text) + " " + string(s.stderr.text))
	switch {
	case s.stderr.prompts > 0 && s.server.credentials.Password == "":
		return Problem(v1alpha1.ReasonSudoFailed, fmt.Sprintf("sudo asks user %q for a password; add sshPassword to Secret %s, or grant NOPASSWD: ALL in sudoers", user, secret))
	case s.stderr.prompts > 1:
		return Problem(v1alpha1.ReasonSudoFailed, fmt.Sprintf("sudo rejected the password of user %q; correct sshPassword in Secret %s", user, secret))
	case s.stderr.prompts > 0 || strings.Contains(said, "sudo") || strings.Contains(said, "Sorry, user"):
		return Problem(v1alpha1.ReasonSudoFailed, fmt.Sprintf("user %q cannot use sudo: %s; install sudo and allow all commands without requiretty, or log in as root", user, said))
	}
	return Problem(v1alpha1.ReasonHostUnsupported, fmt.Sprintf("user %q cannot run bash: %s; install bash, and give the user a login shell and no forced command", user, said))
}
