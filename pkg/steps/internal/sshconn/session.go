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

	"opdev.io/guestcluster/internal/host/passwordlog"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

const (
	defaultTimeout = 2 * time.Minute
	killTimeout    = 5 * time.Second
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
	// exit is the result of the remote command, and refusal says why sudo was not answered.
	exit, refusal error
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
	out, err := attempt.result(attempt.execute(ctx, conn, input))
	if err != nil && ctx.Err() != nil {
		return "", fmt.Errorf("%s: %w", command.Name, context.Cause(ctx))
	}
	return out, err
}

func (s *session) execute(ctx context.Context, conn *connection, input io.Reader) error {
	remote, err := conn.NewSession()
	if err != nil {
		return err
	}
	defer remote.Close()
	stdin, err := remote.StdinPipe()
	if err != nil {
		return err
	}
	remote.Stdout, remote.Stderr = s.stdout, s.stderr
	line := sudoLine
	if s.server.credentials.User == "root" {
		line = rootLine
	}
	if err := remote.Start(line); err != nil {
		return err
	}
	ended := make(chan struct{})
	go func() {
		s.exit = remote.Wait()
		close(ended)
	}()
	// The input is held back until bash runs: sudo would try its lines as passwords.
	if s.refusal = s.answerSudo(ctx, stdin, ended); s.refusal == nil {
		go func() {
			_, _ = io.Copy(stdin, input) // the exit tells what became of the command
			stdin.Close()
		}()
	} else {
		// PAM counts the end of input at a prompt as another failure, so that is left for servers that pass on no signal.
		_ = remote.Signal(ssh.SIGKILL)
		defer time.AfterFunc(killTimeout, func() { stdin.Close() }).Stop()
	}
	<-ended
	return s.exit
}

// answerSudo sends the password once, and only if sudo asks. It returns an error unless bash runs or the session has ended.
func (s *session) answerSudo(ctx context.Context, stdin io.Writer, ended <-chan struct{}) error {
	select {
	case <-s.stdout.ready:
		return nil
	case <-ended:
		return nil
	case <-s.stderr.prompt:
	case <-s.stdout.prompt: // A login that records the session has only this stream.
		if !s.server.answersRecordedSudo.Load() {
			return Problem(v1alpha1.ReasonHostUnsupported, RecordedLogin)
		}
	}
	password := s.server.credentials.Password
	if password == "" {
		return Problem(v1alpha1.ReasonSudoFailed, fmt.Sprintf(
			"sudo asks user %q for a password; add sshPassword to Secret %s, or grant NOPASSWD: ALL in sudoers", s.server.credentials.User, s.server.secret))
	}
	end, err := s.server.beginAttempt(ctx, v1alpha1.ReasonSudoFailed)
	if err != nil {
		return err
	}
	_, _ = io.WriteString(stdin, password+"\n") // fails only if the session ends
	outcome := passwordlog.Rejected
	select {
	case <-s.stdout.ready:
		outcome = passwordlog.Accepted
	case <-ended:
		outcome = s.lastAnswer()
	case <-s.stderr.prompt:
	case <-s.stdout.prompt:
	}
	if end(outcome); outcome == passwordlog.Rejected {
		return Problem(v1alpha1.ReasonSudoFailed, fmt.Sprintf(
			"sudo rejected the password of user %q; correct sshPassword in Secret %s", s.server.credentials.User, s.server.secret))
	}
	return nil
}

// lastAnswer judges a session that ended after the password. With passwd_tries=1, sudo does not ask again.
func (s *session) lastAnswer() passwordlog.Outcome {
	said := strings.ToLower(string(s.stdout.text) + string(s.stderr.text))
	switch {
	case s.stdout.started:
		return passwordlog.Accepted
	case s.stdout.prompts+s.stderr.prompts > 1, strings.Contains(said, "incorrect"), strings.Contains(said, "authentication fail"):
		return passwordlog.Rejected
	}
	return passwordlog.Unanswered
}

func (s *session) result(err error) (string, error) {
	if s.refusal != nil {
		return "", s.refusal
	}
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
	user := s.server.credentials.User
	said := excerpt(string(s.stdout.text) + " " + string(s.stderr.text))
	if s.stdout.prompts+s.stderr.prompts > 0 || strings.Contains(said, "sudo") || strings.Contains(said, "Sorry, user") {
		return Problem(v1alpha1.ReasonSudoFailed, fmt.Sprintf("user %q cannot use sudo: %s; install sudo and allow all commands without requiretty, or log in as root", user, said))
	}
	return Problem(v1alpha1.ReasonHostUnsupported, fmt.Sprintf("user %q cannot run bash: %s; install bash, and give the user a login shell and no forced command", user, said))
}
