package apiserver

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"time"

	"k8s.io/client-go/rest"

	"opdev.io/guestcluster/test/rig/child"
	"opdev.io/guestcluster/test/rig/controlplane"
	"opdev.io/guestcluster/test/rig/pki"
)

// uncompacted makes kube-apiserver keep old revisions.
const uncompacted = "--etcd-compaction-interval=0"

const (
	attempts     = 3
	readyTimeout = 2 * time.Minute
)

// Options is what a test may ask for.
type Options struct {
	// ControllerManager adds garbage collection, namespace deletion and tokens.
	ControllerManager bool
	// Watcher adds a second kube-apiserver on the same etcd, without a watch
	// cache: its watches go on over every restart and miss no revision.
	Watcher bool
	// Dir keeps files and logs; empty is a new temporary directory.
	Dir string
	// Log tells about slow work such as a first compile; nil is silent.
	Log func(format string, args ...any)
}

// Server is a running control plane.
type Server struct {
	// Config is the administrator's (group system:masters).
	Config *rest.Config
	// Watcher is Config for the second kube-apiserver, or nil.
	Watcher *rest.Config
	// Kubeconfig is a file with the same rights, for kubectl.
	Kubeconfig string
	// Etcd is the URL of etcd's client port.
	Etcd string
	// Dir holds the state and the logs.
	Dir string

	ids       controlplane.Identities
	plan      controlplane.Plan
	log       func(format string, args ...any)
	token     string
	processes []*process
	temporary bool
}

// Start runs a control plane and returns when it answers. The programs come
// from KUBEBUILDER_ASSETS, from KUBERNETES_PROGRAMS, or else from the rig's cache, for which the first
// call ever compiles them.
func Start(ctx context.Context, options Options) (*Server, error) {
	etcd, err := find(ctx, Etcd, options.Log)
	if err != nil {
		return nil, err
	}
	kube, err := find(ctx, APIServer, options.Log)
	if err != nil {
		return nil, err
	}
	var failures []error
	for range attempts {
		server, err := start(ctx, options, kube, etcd)
		if err == nil {
			return server, nil
		}
		failures = append(failures, err)
		if ctx.Err() != nil {
			break
		}
	}
	return nil, fmt.Errorf("start an API server: %w", errors.Join(failures...))
}

// ConfigFor returns a client configuration of a user in groups. It has only
// the rights that RBAC objects of the test give.
func (s *Server) ConfigFor(user string, groups ...string) (*rest.Config, error) {
	cert, key, err := s.ids.Issue(pki.Subject{User: user, Groups: groups})
	if err != nil {
		return nil, fmt.Errorf("make a client certificate for %s: %w", user, err)
	}
	config := rest.AnonymousClientConfig(s.Config)
	config.CertData, config.KeyData = cert, key
	config.QPS, config.Burst = s.Config.QPS, s.Config.Burst
	return config, nil
}

// UseToken replaces the client certificate in Config with a token. The server verifies
// a certificate's signature for every request, which takes a twelfth of its CPU time.
func (s *Server) UseToken() {
	s.Config.CertData, s.Config.KeyData, s.Config.CertFile, s.Config.KeyFile = nil, nil, "", ""
	s.Config.BearerToken = s.token
}

func (s *Server) apiServerArgs(plan controlplane.Plan) []string {
	return append(plan.APIServerArgs(), "--token-auth-file="+s.ids.File("tokens.csv"))
}

// Stop ends the processes and removes a temporary directory.
func (s *Server) Stop() error {
	for i := len(s.processes) - 1; i >= 0; i-- {
		s.processes[i].Kill()
	}
	if !s.temporary {
		return nil
	}
	return os.RemoveAll(s.Dir)
}

func start(ctx context.Context, options Options, kube, etcd string) (_ *Server, err error) {
	server := &Server{Dir: options.Dir, log: options.Log, temporary: options.Dir == ""}
	if server.temporary {
		if server.Dir, err = os.MkdirTemp("", "rig-apiserver-"); err != nil {
			return nil, fmt.Errorf("make a state directory: %w", err)
		}
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, server.Stop())
		}
	}()
	ports, err := child.FreePorts(4)
	if err != nil {
		return nil, err
	}
	plan := controlplane.Plan{Dir: server.Dir, Address: "127.0.0.1", API: ports[0], Etcd: ports[1], EtcdPeer: ports[2]}
	server.Etcd = fmt.Sprintf("http://127.0.0.1:%d", plan.Etcd)
	if err := server.identify(plan); err != nil {
		return nil, err
	}
	etcdArgs, apiArgs := plan.EtcdArgs(), server.apiServerArgs(plan)
	if options.Watcher { // a watch that has seen nothing for long goes on from where it was
		etcdArgs, apiArgs = append(etcdArgs, "--auto-compaction-retention=0"), append(apiArgs, uncompacted)
	}
	if err := server.run(Etcd, etcd, etcdArgs); err != nil {
		return nil, err
	}
	server.plan = plan
	if err := server.run(APIServer, kube, apiArgs); err != nil {
		return nil, err
	}
	if err := server.waitReady(ctx); err != nil {
		return nil, err
	}
	if options.Watcher {
		if err := server.runWatcher(ctx, kube, plan, ports[3]); err != nil {
			return nil, err
		}
	}
	if !options.ControllerManager {
		return server, nil
	}
	return server, server.runControllerManager(ctx)
}

// runWatcher starts the second kube-apiserver after the first has made what
// both would make.
func (s *Server) runWatcher(ctx context.Context, kube string, plan controlplane.Plan, port int) error {
	plan.API = port
	s.Watcher = rest.CopyConfig(s.Config)
	s.Watcher.Host = plan.URL()
	if err := s.run("watcher", kube, append(s.apiServerArgs(plan), "--watch-cache=false", uncompacted)); err != nil {
		return err
	}
	return s.waitReady(ctx)
}

func (s *Server) identify(plan controlplane.Plan) (err error) {
	s.ids, err = controlplane.EnsureIdentities(plan.IdentityDir(), "none", net.ParseIP(plan.Address))
	if err != nil {
		return err
	}
	s.token = rand.Text()
	if err := os.WriteFile(s.ids.File("tokens.csv"), []byte(s.token+",rig-admin,,system:masters\n"), 0o600); err != nil {
		return err
	}
	s.Kubeconfig = filepath.Join(s.Dir, "kubeconfig")
	if err := s.ids.WriteKubeconfig(s.Kubeconfig, "admin", plan.URL()); err != nil {
		return err
	}
	s.Config = &rest.Config{
		Host:  plan.URL(),
		QPS:   200,
		Burst: 400,
		TLSClientConfig: rest.TLSClientConfig{
			CAFile:   s.ids.CertFile(),
			CertFile: s.ids.File("admin.crt"),
			KeyFile:  s.ids.File("admin.key"),
		},
	}
	if err := rest.LoadTLSFiles(s.Config); err != nil {
		return fmt.Errorf("read the administrator's certificate: %w", err)
	}
	return nil
}

// StartControllerManager is Options.ControllerManager for a test that first installs CRDs: garbage
// collection and quotas find a later kind only after up to 30 s. It returns when the controllers work.
func (s *Server) StartControllerManager(ctx context.Context) error {
	if err := s.runControllerManager(ctx); err != nil {
		return err
	}
	return s.waitAnswer(ctx, s.Config, "/api/v1/namespaces/default/serviceaccounts/default")
}

// runControllerManager lifts the rate limit, at which parallel tests would share 20 deletions a second.
func (s *Server) runControllerManager(ctx context.Context) error {
	binary, err := find(ctx, controllerManager, s.log)
	if err != nil {
		return err
	}
	file := filepath.Join(s.Dir, "controllers.kubeconfig")
	if err := s.ids.WriteKubeconfig(file, "controllers", s.plan.URL()); err != nil {
		return err
	}
	args := append(s.plan.ControllerManagerArgs(file), "--secure-port=0", "--kube-api-qps=1000", "--kube-api-burst=2000")
	// No kubelet runs here. Within a minute, these two controllers would delete each pod whose Node does not exist,
	// and mark each Node as unreachable, so the result of a test would depend on its speed.
	args = append(args, "--controllers=*,-pod-garbage-collector-controller,-node-lifecycle-controller")
	return s.run(controllerManager, binary, args)
}
