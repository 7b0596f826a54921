package sshhost

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"strconv"
	"strings"
	"time"

	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/internal/host/podnetwork"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/steps/internal/sshconn"
)

// Paths on a host. scripts/common.sh has the same.
const (
	// ClaimFile holds a state and a HostClaim as JSON, on a line each.
	ClaimFile = "/var/lib/guestcluster/claim"
	// WorkDir is readable by root only. A reset deletes it.
	WorkDir = "/var/lib/guestcluster/work"
	// CacheDir survives a reset.
	CacheDir = "/var/cache/guestcluster"
)

// RouteProtocol marks the routes that a reset deletes.
const RouteProtocol = podnetwork.RouteProtocol

const (
	exitFenced  = 90
	exitStale   = 91
	unitTimeout = 15 * time.Minute
)

// requireClaimScript takes no lock, because a reset kills whatever waits for it.
const requireClaimScript = `claim_is active || exit "$exit_fenced"`

// ErrFenced reports a change that the host's claim file does not allow.
var ErrFenced = errors.New("the host's claim is not active for this consumer: it was released, or its claim file was changed")

var unitName = regexp.MustCompile(`^[a-z0-9][-a-z0-9]*$`)

// Host is a machine that a step works on. It is safe for concurrent use.
type Host struct {
	target hostjob.Target
	client *sshconn.Client
	// claim is the second line of the expected claim file.
	claim string
}

// New reads the target's credentials. The first command connects.
func New(target hostjob.Target, options sshconn.Options) (*Host, error) {
	client, err := sshconn.New(target, options)
	if err != nil {
		return nil, err
	}
	claim, err := json.Marshal(target.Claim)
	return &Host{target: target, client: client, claim: string(claim)}, err
}

// Close closes the connection. Transient units continue.
func (h *Host) Close() { h.client.Close() }

// Run runs a command without fencing it.
func (h *Host) Run(ctx context.Context, command sshconn.Command) (string, error) {
	out, err := h.client.Run(ctx, h.withCommon(command))
	if exit, ok := errors.AsType[*sshconn.ExitError](err); ok {
		switch {
		case exit.Code == exitFenced:
			return "", fmt.Errorf("%s: %w", command.Name, ErrFenced)
		case strings.Contains(strings.ToLower(exit.Stderr), "no space left on device"):
			return "", sshconn.Problem(v1alpha1.ReasonDiskFull, fmt.Sprintf("a disk is full (%v); free space on the host", exit))
		}
	}
	return out, err
}

// Change runs a command while the target's claim is active, with the functions
// of scripts/journal.sh. Commands of the same name run one at a time.
func (h *Host) Change(ctx context.Context, command sshconn.Command) (string, error) {
	out, err := h.Run(ctx, fenced(command, "command "+command.Name))
	// A script that a reset kills can end with any code, because its child may die first.
	if _, failed := errors.AsType[*sshconn.ExitError](err); failed {
		if _, again := h.Run(ctx, sshconn.Command{Name: command.Name, Script: requireClaimScript}); errors.Is(again, ErrFenced) {
			return "", again
		}
	}
	return out, err
}

// Unit is Change in a transient systemd unit, which outlives the connection.
// A later call joins the running unit, or returns its success until the host reboots.
func (h *Host) Unit(ctx context.Context, name string, command sshconn.Command) (string, error) {
	if !unitName.MatchString(name) {
		return "", fmt.Errorf("unit %q needs a name of lowercase letters, digits and dashes", name)
	}
	input, err := h.withCommon(fenced(command, "unit "+name)).Encode()
	if err != nil {
		return "", err
	}
	timeout := cmp.Or(command.Timeout, unitTimeout)
	return h.Change(ctx, sshconn.Command{
		Name: cmp.Or(command.Name, name), Script: unitScript, Timeout: timeout + time.Minute,
		Vars: map[string]string{"name": name, "loader": sshconn.Loader, "input": input, "seconds": strconv.Itoa(max(1, int(timeout.Seconds())))},
	})
}

func (h *Host) withCommon(command sshconn.Command) sshconn.Command {
	return prepend(command, commonScript, map[string]string{"claim": h.claim, "login": h.client.User()})
}

func fenced(command sshconn.Command, exclusive string) sshconn.Command {
	return prepend(command, fenceScript+journalScript, map[string]string{"exclusive": fmt.Sprintf("%.8x", sha256.Sum256([]byte(exclusive)))})
}

func prepend(command sshconn.Command, script string, vars map[string]string) sshconn.Command {
	merged := map[string]string{}
	maps.Copy(merged, command.Vars)
	maps.Copy(merged, vars)
	command.Script, command.Vars = script+command.Script, merged
	return command
}
