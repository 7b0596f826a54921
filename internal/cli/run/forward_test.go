package run

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	coreclient "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/rest"

	"opdev.io/guestcluster/internal/cli/cmdutil"
	"opdev.io/guestcluster/internal/cli/session"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	guestclient "opdev.io/guestcluster/pkg/client/clientset/versioned/typed/guestcluster/v1alpha1"
)

func TestInterruptEndsAHangingPortForward(t *testing.T) {
	resolver := net.DefaultResolver
	t.Cleanup(func() { net.DefaultResolver = resolver })
	net.DefaultResolver = &net.Resolver{PreferGo: true, Dial: func(context.Context, string, string) (net.Conn, error) {
		return nil, errors.New("no DNS")
	}}
	lease := &v1alpha1.ClusterLease{ObjectMeta: metav1.ObjectMeta{Namespace: "ci", Name: "job", UID: "l1"}, Status: v1alpha1.ClusterLeaseStatus{
		Phase: v1alpha1.LeaseBound, APIEndpoint: "https://api.clusters.svc", InstanceRef: &v1alpha1.ObjectReference{Namespace: "clusters", Name: "p-0"},
	}}
	for name, use := range map[string]func(context.Context, *Runner){
		"run": func(ctx context.Context, r *Runner) { _, _ = r.execute(ctx, []*tenancy{{lease: lease}}) },
		"diagnostics": func(ctx context.Context, r *Runner) {
			r.CollectOrWarn(ctx, lease, session.DiagnosticsFlags{Dir: r.dir})
		},
	} {
		t.Run(name, func(t *testing.T) {
			ctx, interrupt := context.WithCancel(t.Context())
			defer interrupt()
			var stderr strings.Builder
			r := &Runner{Session: hangingPortForward(t, interrupt), dir: t.TempDir()}
			r.Progress = cmdutil.NewProgress(&stderr)
			var err error
			if r.child, err = newChild([]string{os.Args[0], "-test.run=^$"}, time.Second); err != nil {
				t.Fatal(err)
			}
			returned := make(chan struct{})
			go func() {
				defer close(returned)
				use(ctx, r)
			}()
			select {
			case <-returned:
			case <-time.After(10 * time.Second):
				t.Fatal("the release still waits for the port forward")
			}
			if r.child.Process != nil {
				t.Error("the command was started after the interrupt")
			}
			if strings.Contains(stderr.String(), "port forwarding failed") {
				t.Errorf("the interrupt was reported as a failure: %s", &stderr)
			}
		})
	}
}

// hangingPortForward connects to an API server that calls requested and does not answer when it is asked to forward a port.
func hangingPortForward(t *testing.T, requested func()) *session.Session {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		switch {
		case strings.HasSuffix(r.URL.Path, "/secrets/job-access"): // the kubeconfig is {}
			fmt.Fprint(w, `{"metadata":{"ownerReferences":[{"uid":"l1","controller":true}]},"data":{"kubeconfig":"e30="}}`)
		case strings.HasSuffix(r.URL.Path, "/pods"):
			fmt.Fprint(w, `{"items":[{"metadata":{"name":"api"}}]}`)
		case strings.HasSuffix(r.URL.Path, "/portforward"):
			requested()
			<-t.Context().Done()
		}
	}))
	t.Cleanup(server.Close)
	config := &rest.Config{Host: server.URL}
	return &session.Session{Clients: &cmdutil.Clients{Config: config, Core: coreclient.NewForConfigOrDie(config), Guest: guestclient.NewForConfigOrDie(config)}}
}
