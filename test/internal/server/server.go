package server

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"strings"
	"sync/atomic"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"

	tekton "github.com/tektoncd/pipeline/pkg/client/clientset/versioned"

	versioned "opdev.io/guestcluster/pkg/client/clientset/versioned"
	"opdev.io/guestcluster/test/rig/apiserver"
)

// Options is what a package's tests need.
type Options struct {
	// Tekton installs Tekton's CRDs.
	Tekton bool
	// ControllerManager adds garbage collection and namespace deletion.
	ControllerManager bool
	// Watcher gives the test's clients an API server of their own on the same
	// etcd: it stays while that of Config is restarted, and misses nothing.
	Watcher bool
	// Tree is the checkout whose config/ is installed. The default is Root.
	Tree string
	// Token makes the administrator's requests cheaper, so it does not suit a benchmark.
	Token bool
	// Prepare runs before the tests and before the controller manager starts.
	Prepare func(ctx context.Context, s *Server) error
}

// Server is the package's API server with an administrator's clients.
type Server struct {
	*apiserver.Server
	Kube    kubernetes.Interface
	Guest   versioned.Interface
	Tekton  tekton.Interface
	Dynamic dynamic.Interface
	// Tree is the checkout whose config/ is installed.
	Tree string
	// InMemory is set if the server has no processes. Its Context then ends with its test.
	InMemory bool
	Context  context.Context

	names atomic.Int64
}

// Runner is a testing.M, or what wraps one.
type Runner interface{ Run() int }

// Main runs a package's tests on a new server; call it from TestMain. With
// -short nothing starts and every test that asks for the server is skipped.
func Main(m Runner, options Options, into **Server) {
	flag.Parse()
	os.Exit(run(m, options, into))
}

func run(m Runner, options Options, into **Server) int {
	if testing.Short() {
		fmt.Println("skipped: needs etcd and kube-apiserver")
		return 0
	}
	s, err := Start(context.Background(), options)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	*into = s
	code := m.Run()
	if err := s.Stop(); err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	return code
}

// Start is for a package that needs more servers than the one of Main.
func Start(ctx context.Context, options Options) (*Server, error) {
	log := func(format string, args ...any) { fmt.Fprintf(os.Stderr, format+"\n", args...) }
	control, err := apiserver.Start(ctx, apiserver.Options{Watcher: options.Watcher, Log: log})
	if err != nil {
		return nil, err
	}
	if options.Token {
		control.UseToken()
	}
	config := Fast(control.Config)
	if options.Watcher {
		config = Fast(control.Watcher)
	}
	s := newServer(control, config, cmp.Or(options.Tree, Root()))
	if err := s.installCRDs(ctx, options.Tekton); err != nil {
		return nil, errors.Join(fmt.Errorf("install CRDs: %w", err), s.Stop())
	}
	if options.Prepare != nil {
		err = options.Prepare(ctx, s)
	}
	if err == nil && options.ControllerManager {
		err = s.StartControllerManager(ctx)
	}
	if err != nil {
		return nil, errors.Join(err, s.Stop())
	}
	return s, nil
}

func newServer(control *apiserver.Server, config *rest.Config, tree string) *Server {
	return &Server{
		Server:  control,
		Kube:    kubernetes.NewForConfigOrDie(config),
		Guest:   versioned.NewForConfigOrDie(config),
		Tekton:  tekton.NewForConfigOrDie(config),
		Dynamic: dynamic.NewForConfigOrDie(config),
		Tree:    tree,
		Context: context.Background(),
	}
}

// Fast is a copy of a configuration without client-side rate limits: they
// would make tests wait for nothing.
func Fast(config *rest.Config) *rest.Config {
	config = rest.CopyConfig(config)
	config.QPS, config.Burst = -1, 0
	config.WarningHandler = rest.NoWarnings{}
	return config
}

// Name returns a name that no other test of the package has.
func (s *Server) Name(prefix string) string {
	return fmt.Sprintf("%s-%d", prefix, s.names.Add(1))
}

// Namespace makes a namespace named after the test.
func (s *Server) Namespace(t testing.TB, labels map[string]string) string {
	t.Helper()
	base := strings.ToLower(t.Name())
	base = strings.Map(func(r rune) rune {
		if (r < 'a' || r > 'z') && (r < '0' || r > '9') {
			return '-'
		}
		return r
	}, base)
	base = strings.Trim(base[:min(len(base), 40)], "-")
	namespace := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: s.Name(base), Labels: labels}}
	if _, err := s.Kube.CoreV1().Namespaces().Create(t.Context(), namespace, metav1.CreateOptions{}); err != nil {
		t.Fatalf("create namespace: %v", err)
	}
	return namespace.Name
}
