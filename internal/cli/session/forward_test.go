package session

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	authorizationclient "k8s.io/client-go/kubernetes/typed/authorization/v1"
	"k8s.io/client-go/rest"

	"opdev.io/guestcluster/internal/cli/cmdutil"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func TestReportConnectPrintsWhatWorks(t *testing.T) {
	resolver := net.DefaultResolver
	t.Cleanup(func() { net.DefaultResolver = resolver })
	net.DefaultResolver = &net.Resolver{PreferGo: true, Dial: func(context.Context, string, string) (net.Conn, error) {
		return nil, errors.New("no DNS")
	}}
	const internal, external = "https://api.clusters.svc", "https://api.example.com"
	for name, tt := range map[string]struct{ endpoint, topology, file, denied, want string }{
		"a file that works":     {external, "pod", "dev", "", "kubectl --kubeconfig dev get nodes"},
		"a file that does not":  {internal, "pod", "dev", "", "run -n ci --lease job -- kubectl get nodes"},
		"that file is named":    {internal, "pod", "dev", "", "warning: dev works only inside"},
		"no port is needed":     {external, "pod", "", "portforward", "--lease job"},
		"no port is allowed":    {internal, "pod", "", "portforward", "may not forward ports there; ask the pool's owner"},
		"a host has no pod":     {internal, "host", "", "", "NodePort or LoadBalancer"},
		"the Secret is refused": {external, "pod", "", "secrets", "RoleBinding to ClusterRole " + kubeconfigRole},
	} {
		api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			review, _ := io.ReadAll(r.Body)
			w.Header().Set("Content-Type", "application/json")
			fmt.Fprintf(w, `{"status": {"allowed": %t}}`, tt.denied == "" || !strings.Contains(string(review), tt.denied))
		}))
		config, got := &rest.Config{Host: api.URL}, &strings.Builder{}
		s := &Session{&cmdutil.Clients{Config: config, Authorization: authorizationclient.NewForConfigOrDie(config)}, cmdutil.NewProgress(got)}
		lease := &v1alpha1.ClusterLease{ObjectMeta: metav1.ObjectMeta{Namespace: "ci", Name: "job"}, Status: v1alpha1.ClusterLeaseStatus{
			APIEndpoint: tt.endpoint, Topology: tt.topology, InstanceRef: &v1alpha1.ObjectReference{Namespace: "clusters"},
		}}
		s.ReportConnect(t.Context(), lease, tt.file)
		api.Close()
		if !strings.Contains(got.String(), tt.want) {
			t.Errorf("%s: got %q, want %q", name, got, tt.want)
		}
	}
}
