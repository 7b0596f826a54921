package hypershift

import (
	"context"
	"fmt"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"opdev.io/guestcluster/test/rig/standins/loop"
)

var routes = schema.GroupVersionResource{Group: "route.openshift.io", Version: "v1", Resource: "routes"}

// oauthHost is covered by the certificate that the root CA signs (CPO pki/oauth.go, ReconcileOAuthServerCert).
func oauthHost(c *hostedCluster) string {
	return "oauth-" + string(c.UID) + "." + c.Spec.DNS.BaseDomain
}

// publishOAuth creates the OAuth server's Route. Only TLS is simulated: the API server answers.
func (c *Controller) publishOAuth(ctx context.Context, cluster *hostedCluster) error {
	route := &unstructured.Unstructured{}
	if err := route.UnmarshalJSON(fmt.Appendf(nil, `{"apiVersion": "route.openshift.io/v1", "kind": "Route", "metadata": {"name": "oauth"},
		"spec": {"host": %q, "tls": {"termination": "passthrough"}, "to": {"kind": "Service", "name": %q}}}`, oauthHost(cluster), planeName)); err != nil {
		return err
	}
	_, err := c.dynamic.Resource(routes).Namespace(namespaceOf(cluster)).Create(ctx, route, metav1.CreateOptions{})
	return loop.Outdated(err)
}
