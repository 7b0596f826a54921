package session

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"golang.org/x/net/dns/dnsmessage"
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
		"crc needs ranges":      {internal, "crc", "", "portforward", "owner to set template.allowedSourceRanges"},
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

// answerDNS answers one query on a stream. Names that start with the prefix have an address, and no other name exists.
func answerDNS(conn net.Conn, prefix string) {
	defer conn.Close()
	query := make([]byte, 1024)
	n, _ := conn.Read(query)
	var m dnsmessage.Message
	if n < 2 || m.Unpack(query[2:n]) != nil {
		return
	}
	m.Response, m.RecursionAvailable = true, true
	question := m.Questions[0]
	switch {
	case !strings.HasPrefix(question.Name.String(), prefix):
		m.RCode = dnsmessage.RCodeNameError
	case question.Type == dnsmessage.TypeA:
		m.Answers = []dnsmessage.Resource{{
			Header: dnsmessage.ResourceHeader{Name: question.Name, Class: question.Class},
			Body:   &dnsmessage.AResource{A: [4]byte{127, 0, 0, 1}},
		}}
	}
	answer, _ := m.Pack()
	_, _ = conn.Write(append(binary.BigEndian.AppendUint16(nil, uint16(len(answer))), answer...))
}

func TestAPortIsForwardedUnlessTheResolverKnowsTheService(t *testing.T) {
	resolver := net.DefaultResolver
	t.Cleanup(func() { net.DefaultResolver = resolver })
	lease := &v1alpha1.ClusterLease{Status: v1alpha1.ClusterLeaseStatus{
		APIEndpoint: "https://api.clusters.svc", InstanceRef: &v1alpha1.ObjectReference{Namespace: "clusters"},
	}}
	for name, tt := range map[string]struct {
		known, serviceHost string
		forwards           bool
	}{
		"a laptop's resolver does not know the Service": {known: "other.", forwards: true},
		"a laptop's resolver answers every name":        {known: "", forwards: true},
		"a laptop uses the cluster's resolver":          {known: "api."},
		"a pod's resolver answers every name":           {known: "", serviceHost: "127.0.0.1"},
		"a pod is in another cluster":                   {known: "other.", serviceHost: "127.0.0.1", forwards: true},
	} {
		t.Setenv(cmdutil.ServiceHostVariable, tt.serviceHost)
		net.DefaultResolver = &net.Resolver{PreferGo: true, Dial: func(context.Context, string, string) (net.Conn, error) {
			client, server := net.Pipe()
			go answerDNS(server, tt.known)
			return client, nil
		}}
		forwards := unresolvedService(t.Context(), lease) != ""
		if forwards != tt.forwards {
			t.Errorf("%s: forwards is %t", name, forwards)
		}
	}
}
