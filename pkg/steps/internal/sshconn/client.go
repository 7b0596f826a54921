// Package sshconn runs constant bash scripts as root on a host, over an SSH
// connection that it authenticates, keeps alive and reopens.
package sshconn

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"time"

	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/steps/step"
)

const (
	// maxSessions stays below OpenSSH's default MaxSessions of 10.
	maxSessions = 6
	// maxAttempts ends a command that breaks the connection every time.
	maxAttempts = 10
)

// errLost means that a command may or may not have run.
var errLost = errors.New("the SSH connection was lost")

// DialFunc opens a network connection.
type DialFunc func(ctx context.Context, network, address string) (net.Conn, error)

// Options configure a Client.
type Options struct {
	// Credentials is a directory with the files <Secret name>/<key>.
	Credentials string
	// Dial reaches the host, or its bastion.
	Dial DialFunc
	// Reconnect is how long an unreachable host is dialed again, per outage.
	Reconnect time.Duration
	// Progress receives a line for each outage. It may be nil.
	Progress io.Writer
	// Bastions is shared by the clients of one run. Without it, a client has its own connection to its bastion.
	Bastions *Bastions
}

// Client is the connection to one host. It is safe for concurrent use.
type Client struct {
	name          string
	options       Options
	host, bastion *link
	sessions      chan struct{}
}

// New reads the target's credentials. The first command connects.
func New(target hostjob.Target, options Options) (*Client, error) {
	if options.Progress == nil {
		options.Progress = io.Discard
	}
	host, err := newServer(target.Server, options.Credentials)
	if err != nil {
		return nil, err
	}
	c := &Client{name: target.Name, options: options, host: newLink(host), sessions: make(chan struct{}, maxSessions)}
	if target.Bastion != nil {
		if c.bastion, err = cmp.Or(options.Bastions, &Bastions{}).link(*target.Bastion, options.Credentials); err != nil {
			return nil, err
		}
	}
	return c, nil
}

// ExpectBoot says that the host may be booting, although this client has not seen it go down.
func (c *Client) ExpectBoot() { c.host.mayBeBooting.Store(true) }

// AnswerRecordedSudo allows the password to be sent through a login that records the session, and may record input.
func (c *Client) AnswerRecordedSudo() { c.host.answersRecordedSudo.Store(true) }

// AwaitDisconnect returns when the connection to the host has ended, or after the limit.
func (c *Client) AwaitDisconnect(ctx context.Context, limit time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	c.host.awaitDisconnect(ctx)
}

// User returns the login name on the host.
func (c *Client) User() string { return c.host.credentials.User }

// HostKeys returns the keys that were accepted, in authorized_keys format, or "".
func (c *Client) HostKeys() (host, bastion string) {
	if c.bastion != nil {
		bastion = c.bastion.acceptedKey()
	}
	return c.host.acceptedKey(), bastion
}

// Close closes the connection, but not a shared one to the bastion.
func (c *Client) Close() {
	c.host.close()
	if c.bastion != nil && c.options.Bastions == nil {
		c.bastion.close()
	}
}

// Run runs a command and returns its standard output. After a lost connection
// it runs the command again.
func (c *Client) Run(ctx context.Context, command Command) (string, error) {
	select {
	case c.sessions <- struct{}{}:
		defer func() { <-c.sessions }()
	case <-ctx.Done():
		return "", context.Cause(ctx)
	}
	for attempt := 1; ; attempt++ {
		conn, err := c.connection(ctx)
		if err != nil {
			return "", err
		}
		out, err := c.host.run(ctx, conn, command)
		if !errors.Is(err, errLost) {
			return out, err
		}
		conn.close()
		if attempt == maxAttempts {
			return "", c.host.unreachable(fmt.Errorf("%s: %w", command.Name, err))
		}
		fmt.Fprintf(c.options.Progress, "%s: %s: %v; reconnecting\n", c.name, command.Name, err)
		if !step.Pause(ctx, time.Duration(attempt)*firstRedial) {
			return "", context.Cause(ctx)
		}
	}
}

// connection returns the open connection, or dials for as long as Reconnect allows.
func (c *Client) connection(ctx context.Context) (*connection, error) {
	deadline := time.Now().Add(c.options.Reconnect)
	// A login that is due soon after the deadline is still awaited.
	latest := deadline.Add(min(c.options.Reconnect, slowestRedial))
	for first := true; ; first = false {
		conn, failure := c.connect(ctx)
		switch {
		case failure == nil:
			return conn, nil
		case ctx.Err() != nil:
			return nil, context.Cause(ctx)
		case !hasReason(failure.err, v1alpha1.ReasonHostUnreachable) || !time.Now().Before(deadline):
			return nil, failure.err
		case first:
			fmt.Fprintf(c.options.Progress, "%s: %v (retrying for %s)\n", c.name, failure.err, c.options.Reconnect)
		}
		step.Pause(ctx, min(time.Until(failure.retryAt), time.Until(latest)))
	}
}

func (c *Client) connect(ctx context.Context) (*connection, *loginFailure) {
	if c.bastion == nil {
		return c.host.connection(ctx, c.options.Dial)
	}
	via, failure := c.bastion.connection(ctx, c.options.Dial)
	if failure != nil {
		return nil, failure
	}
	return c.host.connection(ctx, detachable(c.bastion.tunnel(via.Client)))
}
