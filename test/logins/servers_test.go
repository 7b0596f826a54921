//go:build e2e

package logins

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-containerregistry/pkg/authn"
	"github.com/google/go-containerregistry/pkg/v1/remote"
	"golang.org/x/crypto/bcrypt"

	"opdev.io/guestcluster/test/rig/child"
	"opdev.io/guestcluster/test/rig/pki"
	"opdev.io/guestcluster/test/rigtest"
)

const (
	user          = "robot"
	rightPassword = "right-4f1c9a7e2b"
	wrongPassword = "wrong-8d3e6b0c5a"

	registryPort = "5443"
	proxyPort    = "3128"
)

const registryConfig = `version: 0.1
storage: {filesystem: {rootdirectory: DIR/images}}
auth: {htpasswd: {realm: mirror, path: DIR/htpasswd}}
http:
  addr: ADDRESS:` + registryPort + `
  tls: {certificate: DIR/pki/mirror.crt, key: DIR/pki/mirror.key}
`

const squidConfig = `http_port ADDRESS:` + proxyPort + `
auth_param basic program DIR/root/usr/lib/squid/basic_ncsa_auth DIR/htpasswd
acl users proxy_auth REQUIRED
http_access allow users
http_access deny all
logformat short %>Hs %un %rm %ru
access_log stdio:DIR/log/access.log short
cache_log DIR/log/cache.log
cache deny all
visible_hostname proxy.test
pid_filename none
netdb_filename none
pinger_enable off
shutdown_lifetime 0 seconds
error_directory DIR/root/usr/share/squid-langpack/en
icon_directory DIR/root/usr/share/squid/icons
mime_table DIR/root/usr/share/squid/mime.conf
unlinkd_program DIR/root/usr/lib/squid/unlinkd
`

// servers are a registry and a proxy, which both ask for the login of user.
type servers struct {
	// name resolves to address, on which both listen.
	name, address string
	// enter is the start of a command that runs in their network, and dial connects to that network.
	enter []string
	dial  func(ctx context.Context, network, address string) (net.Conn, error)

	// dir has the packages, the settings and the logs.
	dir string
	// ca signs the registry's certificate and no other.
	ca []byte
}

func (s *servers) registry() string { return net.JoinHostPort(s.name, registryPort) }

func (s *servers) proxy() string { return net.JoinHostPort(s.name, proxyPort) }

// unpack returns a directory with Debian's packages. Others may read it, because squid does not run as root.
func unpack(t *testing.T) string {
	t.Helper()
	dir, err := os.MkdirTemp("", "logins")
	must(t, err)
	t.Cleanup(func() { must(t, os.RemoveAll(dir)) })
	must(t, os.Chmod(dir, 0o755))
	out, err := exec.CommandContext(t.Context(), "testdata/unpack.sh", dir).CombinedOutput()
	if err != nil {
		t.Fatalf("download docker-registry and squid from Debian's mirror: %v\n%s", err, out)
	}
	return dir
}

// start runs both servers until the test ends.
func (s *servers) start(t *testing.T) {
	t.Helper()
	ca, err := pki.NewCA(filepath.Join(s.dir, "pki"), "company")
	must(t, err)
	must(t, ca.Ensure("mirror", pki.Subject{User: "mirror", Names: []string{s.name}}))
	s.ca, err = os.ReadFile(ca.CertFile())
	must(t, err)
	hash, err := bcrypt.GenerateFromPassword([]byte(rightPassword), bcrypt.MinCost)
	must(t, err)
	s.write(t, "htpasswd", fmt.Sprintf("%s:%s\n", user, hash))
	must(t, os.Mkdir(filepath.Join(s.dir, "log"), 0o755))
	must(t, os.Chmod(filepath.Join(s.dir, "log"), 0o777))

	site := strings.NewReplacer("DIR", s.dir, "ADDRESS", s.address)
	s.run(t, s.registry(), "usr/bin/docker-registry", "serve", s.write(t, "registry.yaml", site.Replace(registryConfig)))
	// The service name keeps the shared memory apart from that of another squid on this machine.
	config := s.write(t, "squid.conf", site.Replace(squidConfig))
	s.run(t, s.proxy(), "usr/sbin/squid", "-N", "-n", filepath.Base(s.dir), "-f", config)
}

func (s *servers) write(t *testing.T, name, text string) (path string) {
	t.Helper()
	path = filepath.Join(s.dir, name)
	must(t, os.WriteFile(path, []byte(text), 0o644))
	return path
}

// run starts a program of the packages, and waits until it listens.
func (s *servers) run(t *testing.T, address, program string, args ...string) {
	t.Helper()
	root, name := filepath.Join(s.dir, "root"), filepath.Base(program)
	libraries := "LD_LIBRARY_PATH=" + root + "/usr/lib/x86_64-linux-gnu:" + root + "/lib/x86_64-linux-gnu"
	argv := slices.Concat([]string{"env"}, s.enter, []string{"env", libraries, filepath.Join(root, program)}, args)
	process, err := child.Start("/usr/bin/env", filepath.Join(s.dir, "log", name+".log"), argv)
	must(t, err)
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("the log of %s ends with:\n%s", name, process.Tail())
		}
		must(t, process.End(30*time.Second))
	})
	must(t, rigtest.Wait(t.Context(), name+" to listen", time.Minute, func(ctx context.Context) (bool, string, error) {
		if process.Ended() {
			return false, "", rigtest.ErrFailed
		}
		conn, err := s.dial(ctx, "tcp", address)
		if err != nil {
			return false, "", err
		}
		return true, "", conn.Close()
	}))
}

// client returns the options of a registry client that has the right password, and trusts one more CA.
func (s *servers) client(ctx context.Context, otherCA []byte) []remote.Option {
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(slices.Concat(s.ca, otherCA))
	return []remote.Option{
		remote.WithContext(ctx),
		remote.WithAuth(&authn.Basic{Username: user, Password: rightPassword}),
		remote.WithTransport(&http.Transport{DialContext: s.dial, TLSClientConfig: &tls.Config{RootCAs: roots}}),
	}
}

// watch returns a function that waits until a log has gained a text since the call of watch.
func (s *servers) watch(t *testing.T, log string) func(text string) {
	t.Helper()
	path := filepath.Join(s.dir, "log", log)
	before, err := os.ReadFile(path)
	must(t, err)
	return func(text string) {
		t.Helper()
		// squid logs a tunnel when it closes.
		must(t, rigtest.Wait(t.Context(), text+" in "+log, 2*time.Minute, func(context.Context) (bool, string, error) {
			now, err := os.ReadFile(path)
			added := strings.TrimPrefix(string(now), string(before))
			return strings.Contains(added, text), added, err
		}))
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
