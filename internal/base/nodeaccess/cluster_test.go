package nodeaccess

import (
	"context"
	"net"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/rest"
)

func TestUnresolvedServerNamesARemedy(t *testing.T) {
	core, err := rest.RESTClientFor(&rest.Config{
		Host:          "https://api.example.com",
		ContentConfig: rest.ContentConfig{GroupVersion: &corev1.SchemeGroupVersion, NegotiatedSerializer: scheme.Codecs.WithoutConversion()},
		Dial: func(context.Context, string, string) (net.Conn, error) {
			return nil, &net.DNSError{Err: "no such host", Name: "api.example.com", IsNotFound: true}
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	const want = "api.example.com does not resolve here: run this in a pod"
	if _, err := (&Cluster{core: core}).Nodes(t.Context(), nil); err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want %q", err, want)
	}
}
