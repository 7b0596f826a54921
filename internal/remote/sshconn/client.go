// Package sshconn runs constant bash scripts as root on a host, over an SSH
// connection that it authenticates, keeps alive and reopens.
package sshconn

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"time"

	"golang.org/x/crypto/ssh"

	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/steps/step"
)

const (
	// maxSessions stays below OpenSSH's default MaxSessions of 10.
	maxSessions = 6
	// maxAttempts ends a command that breaks the connection every time.
	maxAttempts = 10

	keepaliveInterval = 10 * time.Second
	keepaliveTimeout  = 30 * time.Second
	firstRedial       = 250 * time.Millisecond
	slowestRedial     = 5 * time.Second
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
	// Bastions is shared by the clients of one run. It may be nil.
	Bastions *Bastions
}

// Client is the connection to one host. It is safe for concurrent use.
type Client struct {
	name          string
	options       Options
	host, bastion *server
	sessions      chan struct{}
	// current holds the connection, or nil. Receiving from it acts as a lock that a context can abandon.
	current chan *connection
}

type connection struct {
	*ssh.Client
	// done is closed by close, and when the peer is gone.
	done  <-chan struct{}
	close func()
}

// New reads the target's credentials. The first command connects.
func New(target hostjob.Target, options Options) (*Client, error) {
	if options.Progress == nil {
		options.Progress = io.Discard
	}
	c := &Client{name: target.Name, options: options, sessions: make(chan struct{}, maxSessions), current: make(chan *connection, 1)}
	c.current <- nil
	var err error
	if c.host, err = newServer(target.Server, options.Credentials); err != nil {
		return nil, err
	}
	if target.Bastion != nil {
		if c.bastion, err = newServer(*target.Bastion, options.Credentials); err != nil {
			return nil, err
		}
		c.bastion.isBastion = true
		if options.Bastions != nil {
			c.bastion.first = options.Bastions.firstLogin(*target.Bastion)
		}
	}
	return c, nil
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

// Close closes the connection.
func (c *Client) Close() {
	if conn := <-c.current; conn != nil {
		conn.close()
	}
	c.current <- nil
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

func (c *Client) connection(ctx context.Context) (conn *connection, err error) {
	select {
	case conn = <-c.current:
		defer func() { c.current <- conn }()
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
	if conn != nil {
		select {
		case <-conn.done:
		default:
			return conn, nil
		}
	}
	deadline := time.Now().Add(c.options.Reconnect)
	for pause := firstRedial; ; pause = min(2*pause, slowestRedial) {
		if conn, err = c.connect(ctx); err == nil {
			return conn, nil
		}
		if ctx.Err() != nil {
			return nil, context.Cause(ctx)
		}
		if p, ok := errors.AsType[*v1alpha1.HostProblem](err); !ok || p.Reason != v1alpha1.ReasonHostUnreachable || !time.Now().Before(deadline) {
			return nil, err
		}
		if pause == firstRedial {
			fmt.Fprintf(c.options.Progress, "%s: %v (retrying for %s)\n", c.name, err, c.options.Reconnect)
		}
		step.Pause(ctx, pause)
	}
}

func (c *Client) connect(ctx context.Context) (*connection, error) {
	lifetime, closeAll := context.WithCancel(context.Background())
	dial := c.options.Dial
	var client *ssh.Client
	for _, hop := range []*server{c.bastion, c.host} {
		if hop == nil {
			continue
		}
		var err error
		client, err = hop.first.guard(func() (*ssh.Client, error) { return hop.connect(ctx, dial, lifetime, closeAll) })
		if err != nil {
			closeAll()
			return nil, err
		}
		dial = hop.tunnel(client)
	}
	conn := &connection{Client: client, done: lifetime.Done(), close: closeAll}
	go conn.keepAlive()
	go func() {
		_ = client.Wait() // the commands in flight report the cause
		closeAll()
	}()
	return conn, nil
}

// keepAlive closes the connection to a silent peer. Nothing else unblocks its sessions.
func (c *connection) keepAlive() {
	defer c.close()
	for {
		select {
		case <-c.done:
			return
		case <-time.After(keepaliveInterval):
		}
		late := time.AfterFunc(keepaliveTimeout, c.close)
		_, _, err := c.SendRequest("keepalive@openssh.com", true, nil)
		late.Stop()
		if err != nil {
			return
		}
	}
}
