package nodeaccess

import (
	"cmp"
	"context"
	_ "embed"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"syscall"
	"time"

	"k8s.io/client-go/tools/remotecommand"
	"k8s.io/client-go/util/exec"

	"opdev.io/guestcluster/internal/base/podexec"
	"opdev.io/guestcluster/internal/base/sleep"
)

var (
	//go:embed scripts/command.sh
	commandScript string
	//go:embed scripts/enter.sh
	enterScript string
)

// Exit statuses of command.sh.
const (
	exitSucceeded = 100
	exitEnded     = 101
	exitLost      = 102
)

const (
	// reconnectPatience is how long the kubelet, containerd or the API server may be away.
	reconnectPatience = 2 * time.Minute
	reconnectPause    = 500 * time.Millisecond
	// A connection that lasted this long shows that they were back.
	stableConnection = 5 * time.Second
)

// Enter is the start of a command line that runs a program in the node's namespaces, from a privileged helper.
const Enter = "nsenter --target 1 --mount --uts --ipc --net --cgroup --root --wd --"

var execSpec = Spec{Purpose: "exec", Privileged: true, MilliCPU: 100, Lifetime: 7 * 24 * time.Hour, keepsFiles: true}

// Command is a program that runs as root on a node.
type Command struct {
	Args []string
	// Env has the form NAME=VALUE. An empty Dir is the root directory.
	Env []string
	Dir string
	// Stdin may be nil.
	Stdin          io.Reader
	Stdout, Stderr io.Writer
	// Terminal, if set, gives the command a terminal, whose output goes to Stdout.
	Terminal *Terminal
	// Signals are sent to the command. It is killed Grace after the context has ended.
	Signals <-chan syscall.Signal
	Grace   time.Duration
}

// Terminal is the client's side of a command's terminal.
type Terminal struct {
	Size    remotecommand.TerminalSize
	Resizes remotecommand.TerminalSizeQueue
	// Attach is called before the command starts, and its result when the terminal is disconnected.
	Attach func() (detach func())
}

// commandLine has the environment of a kind node.
func (c Command) commandLine(n Node) []string {
	env := []string{"PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "HOME=/root", "HOSTNAME=" + n.Name}
	if n.controlPlane {
		env = append(env, "KUBECONFIG=/etc/kubernetes/admin.conf")
	}
	if c.Terminal != nil {
		env = append(env, "TERM=xterm")
	}
	return slices.Concat([]string{"bash", "-c", "exec " + Enter + ` /usr/bin/env -i -- "$@"`, "bash"}, env, c.Env,
		[]string{"/bin/bash", "--norc", "-c", enterScript, "node-exec", cmp.Or(c.Dir, "/")}, c.Args)
}

// Exec runs a command once, and returns its exit status. If the connection breaks, as it does when the command
// restarts the kubelet or containerd, the command goes on and its output continues through a new one.
func (c *Cluster) Exec(ctx context.Context, n Node, command Command) (status int, err error) {
	h, _, err := c.Start(ctx, n, execSpec, Enter+" /bin/true")
	if err != nil {
		return 0, err
	}
	defer h.Close()
	if ctx.Err() != nil {
		return 0, ctx.Err()
	}
	interrupted, interrupt := context.WithCancel(ctx)
	defer interrupt()
	running, abandon := context.WithCancel(context.WithoutCancel(ctx))
	defer abandon()
	e := &execution{Helper: h, Command: command, in: &input{from: command.Stdin}}
	brokenPipe := func() {
		go e.signal(running, syscall.SIGPIPE)
		interrupt()
	}
	e.out, e.errOut = &output{to: command.Stdout, broken: brokenPipe}, &output{to: command.Stderr, broken: brokenPipe}
	go e.forwardSignals(running)
	go func() {
		if <-interrupted.Done(); sleep.For(running, command.Grace) {
			e.kill(running)
			sleep.For(running, cleanupTimeout)
			abandon()
		}
	}()
	status, err = e.run(running, n)
	if err != nil && running.Err() == nil {
		e.kill(running)
	}
	return status, cmp.Or(e.out.failure(), e.errOut.failure(), err)
}

// execution is a Command in its helper.
type execution struct {
	*Helper
	Command
	in          *input
	out, errOut *output
}

func (e *execution) run(ctx context.Context, n Node) (int, error) {
	err := e.start(ctx, n)
	if exitCode(err) == exitSucceeded {
		return 0, nil
	}
	resumed, sent, sentAll := exitCode(err) != exitEnded, e.in.count.Load(), e.in.ended.Load()
	if resumed {
		if e.Terminal != nil {
			e.cluster.notify("Warning: the terminal was disconnected; waiting for the command to end, without its output")
		}
		if err := e.resume(ctx); err != nil {
			return 0, fmt.Errorf("the connection broke, and the command's result is unknown: %w", err)
		}
	}
	var status int
	var read, out, errOut int64
	var endedFirst bool
	err = e.persist(ctx, func() error {
		text, err := e.Run(ctx, nil, commandScript, "result")
		if err == nil {
			_, err = fmt.Sscan(text, &status, &read, &out, &errOut, &endedFirst)
		}
		return err
	})
	lostInput := read != sent || sent > 0 && !sentAll
	switch {
	case err != nil:
		return 0, fmt.Errorf("read the command's exit status: %w", err)
	case !resumed || e.Terminal != nil:
	case out != e.out.count.Load() || errOut != e.errOut.count.Load():
		return status, fmt.Errorf("the connection broke, and some output is lost; the command's exit status is %d", status)
	case lostInput && endedFirst: // The command has not mistaken the broken connection for the end of its input.
		e.cluster.notify("Warning: the connection broke, and the command ended before it had read all of its input")
	case lostInput:
		return status, fmt.Errorf("the connection broke, and the command may have got only part of its input; its exit status is %d", status)
	case e.Stdin != nil && !sentAll:
		e.cluster.notify("Warning: the connection broke, which closed the command's standard input")
	}
	return status, nil
}

func (e *execution) start(ctx context.Context, n Node) error {
	streams, size := remotecommand.StreamOptions{Stdout: e.out, Stderr: e.errOut}, ""
	if e.Stdin != nil {
		streams.Stdin = e.in
	}
	if t := e.Terminal; t != nil {
		streams.Tty, streams.Stderr, streams.TerminalSizeQueue = true, nil, t.Resizes
		size = fmt.Sprintf("%dx%d", t.Size.Height, t.Size.Width) // the first resize can arrive after the command has started
		defer t.Attach()()
	}
	return e.stream(ctx, streams, append([]string{"start", size}, e.commandLine(n)...)...)
}

func (e *execution) resume(ctx context.Context) error {
	err := e.persist(ctx, func() error {
		return e.stream(ctx, remotecommand.StreamOptions{Stdout: e.out, Stderr: e.errOut},
			"resume", strconv.FormatInt(e.out.count.Load(), 10), strconv.FormatInt(e.errOut.count.Load(), 10))
	})
	switch exitCode(err) {
	case exitSucceeded, exitEnded:
		return nil
	case exitLost:
		return errors.New("it did not start, or has printed more than the 16 MiB that the node keeps")
	}
	return err
}

// stream calls a function of command.sh, and always returns an error.
func (e *execution) stream(ctx context.Context, streams remotecommand.StreamOptions, args ...string) error {
	args = append([]string{"/usr/bin/bash", "--norc", "-c", commandScript, "bash"}, args...)
	config, endpoint, command := e.locate(args)
	return cmp.Or(podexec.Stream(ctx, config, endpoint, command.Container, command.Args, streams), podexec.ErrCut)
}

// exitCode is zero unless a script has ended with another one.
func exitCode(err error) int {
	if exit, ok := errors.AsType[exec.CodeExitError](err); ok {
		return exit.Code
	}
	if script, ok := errors.AsType[*ScriptError](err); ok {
		return script.Status
	}
	return 0
}

// persist repeats a call of the helper until it has an answer.
func (h *Helper) persist(ctx context.Context, call func() error) error {
	for contact := time.Now(); ; {
		began := time.Now()
		err := call()
		if errors.Is(err, podexec.ErrCut) && time.Since(began) > stableConnection {
			contact = time.Now()
		}
		switch {
		case err == nil, exitCode(err) != 0:
			return err
		case h.gone(ctx):
			return fmt.Errorf("%s has ended or was deleted", h.describe())
		case time.Since(contact) > reconnectPatience:
			return fmt.Errorf("%s has not answered for %s, and can be reached only through its kubelet and container runtime: %w",
				h.describe(), reconnectPatience, err)
		case !sleep.For(ctx, reconnectPause):
			return ctx.Err()
		}
	}
}

func (e *execution) forwardSignals(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case sig := <-e.Signals:
			e.signal(ctx, sig)
		}
	}
}

// signal reports no error: the command may have just ended.
func (e *execution) signal(ctx context.Context, sig syscall.Signal) {
	_ = e.persist(ctx, func() error {
		_, err := e.Run(ctx, nil, commandScript, "signal", strconv.Itoa(int(sig)))
		return err
	})
}

func (e *execution) kill(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, cleanupTimeout)
	defer cancel()
	e.signal(ctx, syscall.SIGKILL)
}
