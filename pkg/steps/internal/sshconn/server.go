package sshconn

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/crypto/ssh"

	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/internal/host/sshcreds"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

const (
	dialTimeout      = 10 * time.Second
	handshakeTimeout = 30 * time.Second
)

// server is a host or its bastion.
type server struct {
	address     string
	isBastion   bool
	secret      string
	credentials *sshcreds.Credentials
	known       sshcreds.KnownKeys

	// attempt is full while the password is in use, and guards passwordRejected.
	attempt          chan struct{}
	passwordRejected bool
	// passwordLogsIn is set once a login has needed the password.
	passwordLogsIn atomic.Bool
	// answersRecordedSudo is set if sudo may get the password through a login that records the session.
	answersRecordedSudo atomic.Bool

	mu sync.Mutex
	// pin is nil before the first contact.
	pin      ssh.PublicKey
	accepted bool
}

func newServer(spec hostjob.Server, directory string) (*server, error) {
	data := map[string][]byte{}
	for _, key := range sshcreds.Keys {
		value, err := os.ReadFile(filepath.Join(directory, spec.Credentials, key))
		if directory == "" || errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return nil, fmt.Errorf("read the credentials: %w", err)
		}
		data[key] = value
	}
	credentials, problem := sshcreds.Parse(spec.Credentials, data, time.Now())
	if problem != nil {
		return nil, problem
	}
	spec.Port = cmp.Or(spec.Port, 22)
	s := &server{
		address: net.JoinHostPort(spec.Address, strconv.Itoa(int(spec.Port))),
		secret:  spec.Credentials, credentials: credentials, known: credentials.KnownKeys(spec.SSHAddress),
	}
	s.attempt = make(chan struct{}, 1)
	if spec.HostKey != "" {
		var err error
		if s.pin, _, _, _, err = ssh.ParseAuthorizedKey([]byte(spec.HostKey)); err != nil {
			return nil, fmt.Errorf("the pinned key of %s is not in authorized_keys format: %w", s.address, err)
		}
	}
	return s, nil
}

func (s *server) String() string {
	if s.isBastion {
		return "bastion " + s.address
	}
	return s.address
}

// connect opens a connection that lasts until lifetime ends. A stuck handshake
// calls abort: a tunnel has no deadlines. awaitKey is true while a rejected key will be tried again.
func (s *server) connect(ctx context.Context, dial DialFunc, awaitKey bool, lifetime context.Context, abort func()) (_ *ssh.Client, err error) {
	dialing, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	socket, err := dial(dialing, "tcp", s.address)
	if problem, ok := errors.AsType[*v1alpha1.HostProblem](err); ok {
		return nil, problem
	}
	if err != nil {
		return nil, s.unreachable(err)
	}
	context.AfterFunc(lifetime, func() { socket.Close() })
	ctx, cancel = context.WithTimeout(ctx, handshakeTimeout)
	defer cancel()
	login := &passwordLogin{server: s, awaitKey: awaitKey}
	defer func() { login.finish(err) }() // after the handshake's time limit has ended
	defer context.AfterFunc(ctx, abort)()

	rebooting, secure := false, ssh.SupportedAlgorithms()
	conn, channels, requests, err := ssh.NewClientConn(socket, s.address, &ssh.ClientConfig{
		Config: ssh.Config{KeyExchanges: secure.KeyExchanges, Ciphers: secure.Ciphers, MACs: secure.MACs},
		User:   s.credentials.User, Auth: s.keyMethods(),
		AuthCallback:    func(state *ssh.ClientAuthContext) (ssh.AuthMethod, error) { return login.next(ctx, state) },
		HostKeyCallback: s.checkKey, HostKeyAlgorithms: s.keyAlgorithms(),
		BannerCallback: func(text string) error { // pam_nologin rejects valid credentials with these words
			rebooting = rebooting || strings.Contains(text, "System is booting up") || strings.Contains(text, "System is going down")
			return nil
		},
	})
	switch {
	case err == nil:
		return ssh.NewClient(conn, channels, requests), nil
	case ctx.Err() != nil:
		return nil, s.unreachable(fmt.Errorf("no SSH handshake within %s", handshakeTimeout))
	case login.refusal != nil:
		return nil, login.refusal
	case rebooting:
		return nil, s.unreachable(errors.New("it is booting or shutting down"))
	}
	return nil, s.handshakeProblem(err)
}

// tunnel dials through a bastion.
func (s *server) tunnel(client *ssh.Client) DialFunc {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		socket, err := client.DialContext(ctx, network, address)
		if refusal, ok := errors.AsType[*ssh.OpenChannelError](err); ok && refusal.Reason == ssh.Prohibited && s.credentials.ForbidsForwarding() {
			return nil, Problem(v1alpha1.ReasonCredentialsInvalid, fmt.Sprintf(
				"%s forwards no connection, because the sshCertificate in Secret %s lacks permit-port-forwarding; sign the key with that extension", s, s.secret))
		}
		return socket, err
	}
}

func (s *server) handshakeProblem(err error) *v1alpha1.HostProblem {
	if problem, ok := errors.AsType[*v1alpha1.HostProblem](err); ok {
		return problem
	}
	if mismatch, ok := errors.AsType[*ssh.AlgorithmNegotiationError](err); ok {
		return Problem(v1alpha1.ReasonHostUnsupported, fmt.Sprintf("%s offers no secure algorithm for %s; update its SSH server", s, mismatch.What))
	}
	// x/crypto has no error types for these. Message 51 is a rejection that comes before any prompt.
	for _, rejection := range []string{"unable to authenticate", "authentication failures", "unexpected message type 51"} {
		if strings.Contains(err.Error(), rejection) {
			return Problem(v1alpha1.ReasonAuthenticationFailed, fmt.Sprintf(
				"%s rejected user %q (%s); %s", s, s.credentials.User, excerpt(err.Error()), s.credentials.Advice(s.secret, time.Now())))
		}
	}
	return s.unreachable(err)
}

func (s *server) unreachable(err error) *v1alpha1.HostProblem {
	return Problem(v1alpha1.ReasonHostUnreachable, fmt.Sprintf("cannot reach %s: %s; check the address, the network and sshd", s, excerpt(err.Error())))
}

func (s *server) keyMethods() []ssh.AuthMethod {
	if len(s.credentials.Signers) == 0 {
		return nil
	}
	return []ssh.AuthMethod{ssh.PublicKeys(s.credentials.Signers...)}
}
