package podexec

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net/url"
	"strings"

	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/remotecommand"
	"k8s.io/client-go/util/exec"
)

// EndMark follows the output of a command that succeeded. client-go reports success
// for a connection that closes before the command's status arrives.
const EndMark = "\nguestcluster: end of output\n"

// ErrCut means that the connection ended before the result. The command may have run, or may still be running.
var ErrCut = errors.New("the connection broke before the command ended")

// Command is a program in a container that has bash.
type Command struct {
	Container string
	Args      []string
	// Stdin may be nil.
	Stdin io.Reader
}

// Output is what a command printed.
type Output struct{ Stdout, Stderr string }

// Run runs a command at most once, through the URL of a pod's subresource exec. A command that
// fails returns its output and an exec.CodeExitError. A missing permission is Forbidden.
func Run(ctx context.Context, config *rest.Config, endpoint *url.URL, command Command) (Output, error) {
	args := append([]string{"bash", "-c", `"${@:2}" && printf %s "$1"`, "bash", EndMark}, command.Args...)
	var stdout, stderr bytes.Buffer
	err := Stream(ctx, config, endpoint, command.Container, args, remotecommand.StreamOptions{Stdin: command.Stdin, Stdout: &stdout, Stderr: &stderr})
	switch _, exited := errors.AsType[exec.CodeExitError](err); {
	case exited:
		return Output{stdout.String(), stderr.String()}, err
	case err != nil:
		return Output{}, err
	}
	text, complete := strings.CutSuffix(stdout.String(), EndMark)
	if !complete {
		return Output{}, ErrCut
	}
	return Output{text, stderr.String()}, nil
}
