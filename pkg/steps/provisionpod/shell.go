package provisionpod

import (
	"cmp"
	"context"
	"crypto/sha256"
	_ "embed"
	"errors"
	"fmt"
	"maps"
	"strings"
	"time"

	"k8s.io/client-go/util/exec"

	"opdev.io/guestcluster/internal/base/denial"
	"opdev.io/guestcluster/internal/base/podexec"
	"opdev.io/guestcluster/internal/host/podjob"
	"opdev.io/guestcluster/pkg/steps/internal/sshconn"
	"opdev.io/guestcluster/pkg/steps/kube"
	"opdev.io/guestcluster/pkg/steps/step"
)

//go:embed scripts/prelude.sh
var preludeScript string

const (
	commandTimeout = 2 * time.Minute
	unitTimeout    = 15 * time.Minute
	// exitKilled is also the code of a command whose container has ended.
	exitKilled = 137
)

// Run runs a command through pods/exec, and repeats it if the connection fails.
func (n *node) Run(ctx context.Context, command sshconn.Command) (out string, result error) {
	command.Script = "work_dir=/var/lib/guestcluster\n" + command.Script
	input, err := command.Encode()
	if err != nil {
		return "", err
	}
	ctx, cancel := context.WithTimeout(ctx, cmp.Or(command.Timeout, commandTimeout))
	defer cancel()
	err = n.poll(ctx, func(ctx context.Context) error {
		output, err := podexec.Run(ctx, n.Config, n.request("exec").URL(), podexec.Command{
			Container: podjob.Container, Args: []string{"/usr/bin/env", "LC_ALL=C", "/bin/bash", "-c", sshconn.Loader}, Stdin: strings.NewReader(input),
		})
		if err == nil {
			out = output.Stdout
			return nil
		}
		exit, exited := errors.AsType[exec.CodeExitError](err)
		if !exited || exit.Code == exitKilled {
			if _, gone := n.read(ctx); step.Final(gone) {
				return gone
			}
		}
		if !exited {
			return kube.Classify("exec in pod "+n.pod, err, roleHint)
		}
		result = &sshconn.ExitError{Name: command.Name, Code: exit.Code, Stderr: output.Stderr}
		return nil
	})
	if err != nil && denial.WebhookUnreachable(err.Error()) { // the controller repeats an interrupted run
		return "", step.InterruptedError("%s: %v", command.Name, err)
	}
	if err != nil {
		return "", fmt.Errorf("%s: %w", command.Name, err)
	}
	return out, result
}

// Change is Run with the functions of scripts/prelude.sh. Commands of the same name run one at a time.
func (n *node) Change(ctx context.Context, command sshconn.Command) (string, error) {
	vars := map[string]string{"exclusive": fmt.Sprintf("%.8x", sha256.Sum256([]byte(command.Name)))}
	maps.Copy(vars, command.Vars)
	command.Script, command.Vars = preludeScript+command.Script, vars
	return n.Run(ctx, command)
}

// Unit is Change for a long command. It needs no systemd unit, because a command of pods/exec outlives its connection.
func (n *node) Unit(ctx context.Context, _ string, command sshconn.Command) (string, error) {
	command.Timeout = cmp.Or(command.Timeout, unitTimeout)
	return n.Change(ctx, command)
}
