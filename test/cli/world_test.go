//go:build integration && linux

package cli

import (
	"context"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	typed "opdev.io/guestcluster/pkg/client/clientset/versioned/typed/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/internal/broker"
	"opdev.io/guestcluster/test/internal/server"
	"opdev.io/guestcluster/test/rig/apiserver"
)

var (
	shared *server.Server
	// path has the plugin and kubectl.
	path string
)

func TestMain(m *testing.M) {
	// A background job ignores these signals, and its children would too.
	for _, sig := range []os.Signal{syscall.SIGINT, syscall.SIGHUP} {
		if signal.Ignored(sig) {
			signal.Notify(make(chan os.Signal, 1), sig)
		}
	}
	server.Main(m, server.Options{Tekton: true, ControllerManager: true, Token: true, Prepare: install}, &shared)
}

func install(ctx context.Context, s *server.Server) error {
	bin := filepath.Join(s.Dir, "plugins")
	build := exec.CommandContext(ctx, "go", "build", "-C", server.Root(), "-ldflags=-s -w", "-o", bin+"/", "./cmd/kubectl-guestcluster")
	if out, err := build.CombinedOutput(); err != nil {
		return fmt.Errorf("build the plugin: %w\n%s", err, out)
	}
	if err := os.Symlink("kubectl-guestcluster", bin+"/kubectl_complete-guestcluster"); err != nil {
		return err
	}
	kubectl, err := apiserver.Kubectl(ctx)
	if err != nil {
		return err
	}
	path = bin + ":" + filepath.Dir(kubectl) + ":" + os.Getenv("PATH")
	for _, file := range []string{"203-lessee-roles.yaml", "204-aggregated-roles.yaml"} {
		roles, err := server.ReadFile(filepath.Join(server.Root(), "config", file))
		if err != nil {
			return err
		}
		for _, role := range roles {
			if err := s.Apply(ctx, role); err != nil {
				return err
			}
		}
	}
	return broker.Install(ctx, s)
}

// fault handles a request in place of the API server, to which it can forward.
type fault func(out http.ResponseWriter, r *http.Request, api http.Handler)

// world is a namespace and a user of the lessee roles, who reaches the API server and the guests through a proxy.
type world struct {
	t              testing.TB
	namespace, dir string
	user           *rest.Config
	leases         typed.ClusterLeaseInterface
	guests         *broker.Guests
	proxy          *httptest.Server
	fault          atomic.Pointer[fault]
}

// newWorld has no controllers and no pool yet.
func newWorld(t testing.TB) *world {
	t.Helper()
	w := &world{t: t, namespace: shared.Namespace(t, map[string]string{guestcluster.EnabledLabel: "true"}), dir: t.TempDir(), guests: broker.NewGuests(t)}
	w.leases = shared.Guest.GuestclusterV1alpha1().ClusterLeases(w.namespace)
	w.grant(w.namespace, "guestcluster-lessee")
	w.grant(w.namespace, "guestcluster-lessee-kubeconfig")
	var err error
	w.user, err = shared.ConfigFor("ci")
	w.must(err)
	w.startProxy()
	w.useServer(w.proxy.URL)
	return w
}

// withPool starts the controllers and creates pool p, which provisions on demand.
func (w *world) withPool(act broker.Act, policy *v1alpha1.LeasePolicy) *world {
	w.t.Helper()
	broker.StartProvisioner(w.t, shared, w.guests, w.namespace, func(string, string) broker.Act { return act })
	broker.StartSet(w.t, shared.Config, broker.SetOptions{Namespace: w.namespace, Guests: w.guests})
	_, err := w.pools().Create(w.t.Context(), &v1alpha1.ClusterPool{ObjectMeta: metav1.ObjectMeta{Name: "p"}, Spec: v1alpha1.ClusterPoolSpec{
		Type: v1alpha1.TypeCustom, MaxSize: 10, MaxConcurrent: 3, Lease: policy, Provisioning: &v1alpha1.Provisioning{Pipeline: broker.Pipeline},
	}}, metav1.CreateOptions{})
	w.must(err)
	broker.Await(w.t, w.pools(), "p", func(p *v1alpha1.ClusterPool, _ bool) string {
		return unless(len(p.Status.Conditions) > 0, "the pool has no status")
	})
	return w
}

func working(t *testing.T) *world {
	t.Parallel()
	return newWorld(t).withPool(broker.Act{}, nil)
}

// in returns the world for a subtest.
func (w *world) in(t *testing.T) *world {
	return &world{t: t, namespace: w.namespace, dir: w.dir, leases: w.leases, proxy: w.proxy}
}

func (w *world) pools() typed.ClusterPoolInterface {
	return shared.Guest.GuestclusterV1alpha1().ClusterPools(w.namespace)
}

func (w *world) grant(namespace, role string) {
	_, err := shared.Kube.RbacV1().RoleBindings(namespace).Create(w.t.Context(), &rbacv1.RoleBinding{
		ObjectMeta: metav1.ObjectMeta{Name: role}, RoleRef: rbacv1.RoleRef{Kind: "ClusterRole", Name: role},
		Subjects: []rbacv1.Subject{{Kind: rbacv1.UserKind, Name: "ci"}},
	}, metav1.CreateOptions{})
	w.must(err)
}

func (w *world) useServer(address string) {
	config := clientcmdapi.NewConfig()
	config.Clusters["hub"] = &clientcmdapi.Cluster{Server: address, CertificateAuthorityData: w.user.CAData}
	config.AuthInfos["ci"] = &clientcmdapi.AuthInfo{ClientCertificateData: w.user.CertData, ClientKeyData: w.user.KeyData}
	config.Contexts["hub"] = &clientcmdapi.Context{Cluster: "hub", AuthInfo: "ci", Namespace: w.namespace}
	config.CurrentContext = "hub"
	w.must(clientcmd.WriteToFile(*config, filepath.Join(w.dir, "hub")))
}

func (w *world) startProxy() {
	target, err := url.Parse(w.user.Host)
	w.must(err)
	api := httputil.NewSingleHostReverseProxy(target)
	api.ErrorLog = log.New(io.Discard, "", 0)
	api.Transport, err = rest.TransportFor(w.user)
	w.must(err)
	w.proxy = httptest.NewServer(http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) {
		var next http.Handler = api
		if r.Method == http.MethodConnect {
			next = http.HandlerFunc(w.tunnelToGuests)
		}
		if fault := w.fault.Load(); fault != nil {
			(*fault)(out, r, next)
			return
		}
		next.ServeHTTP(out, r)
	}))
	w.t.Cleanup(w.proxy.Close)
}

func (w *world) tunnelToGuests(out http.ResponseWriter, r *http.Request) {
	guest, err := w.guests.Dial(r.Context(), "tcp", r.Host)
	if err != nil {
		panic(http.ErrAbortHandler)
	}
	defer guest.Close()
	client, _, err := http.NewResponseController(out).Hijack()
	if err != nil {
		panic(err)
	}
	defer client.Close()
	fmt.Fprint(client, "HTTP/1.1 200 OK\r\n\r\n")
	go func() { _, _ = io.Copy(client, guest) }()
	_, _ = io.Copy(guest, client)
}

func (w *world) inject(f fault) { w.fault.Store(&f) }

// outage breaks every connection until end is called.
func (w *world) outage() (end func()) {
	w.inject(func(http.ResponseWriter, *http.Request, http.Handler) { panic(http.ErrAbortHandler) })
	w.proxy.CloseClientConnections()
	return func() { w.fault.Store(nil) }
}

func (w *world) lease(name string) *v1alpha1.ClusterLease {
	w.t.Helper()
	lease, err := w.leases.Get(w.t.Context(), name, metav1.GetOptions{})
	w.must(err)
	return lease
}

func (w *world) allLeases() []v1alpha1.ClusterLease {
	w.t.Helper()
	list, err := w.leases.List(w.t.Context(), metav1.ListOptions{})
	w.must(err)
	return list.Items
}

func (w *world) expectNoLiveLease() {
	w.t.Helper()
	for _, lease := range w.allLeases() {
		if lease.Wanted() {
			w.t.Errorf("lease %s is still %s: %s", lease.Name, lease.Status.Phase, lease.Status.BoundMessage())
		}
	}
}

func (w *world) awaitReason(name string, reason v1alpha1.Reason) {
	w.t.Helper()
	broker.Await(w.t, w.leases, name, func(l *v1alpha1.ClusterLease, _ bool) string {
		return unless(l.Status.BoundReason() == reason, fmt.Sprintf("reason %q, want %s", l.Status.BoundReason(), reason))
	})
}

func (w *world) read(name string) string {
	w.t.Helper()
	content, err := os.ReadFile(filepath.Join(w.dir, name))
	w.must(err)
	return string(content)
}

func (w *world) write(name, content string, mode os.FileMode) {
	w.t.Helper()
	syscall.ForkLock.RLock() // a parallel test's fork would keep the file open, and so not executable
	defer syscall.ForkLock.RUnlock()
	w.must(os.WriteFile(filepath.Join(w.dir, name), []byte(content), mode))
}

func (w *world) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

func (w *world) expect(got string, wanted ...string) {
	w.t.Helper()
	for _, want := range wanted {
		if !strings.Contains(got, want) {
			w.t.Errorf("missing %q in:\n%s", want, got)
		}
	}
}

func unless(ok bool, problem string) string {
	if ok {
		return ""
	}
	return problem
}

func hours(n time.Duration) *v1alpha1.Duration {
	return &v1alpha1.Duration{Duration: metav1.Duration{Duration: n * time.Hour}}
}
