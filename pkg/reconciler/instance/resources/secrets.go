package resources

import (
	"net"
	"net/url"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	"opdev.io/guestcluster/internal/base/topology"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// KubeconfigSecret is the empty Secret that the instance's run fills.
func KubeconfigSecret(i *v1alpha1.ClusterInstance) *corev1.Secret {
	return &corev1.Secret{ObjectMeta: i.ChildMeta(i.KubeconfigSecretName()), Type: corev1.SecretTypeOpaque}
}

// IdentitySecret holds keys and certificates made before the run: a run that
// is killed half way can go on with a guest that already trusts them. Inputs
// are copied for the same reason; nil for a topology that has none.
func IdentitySecret(i *v1alpha1.ClusterInstance, host string, in Inputs, now time.Time) (*corev1.Secret, error) {
	hosts, addresses := []string{host}, []net.IP(nil)
	if host == "" { // exposure External
		hosts = nil
	}
	if !topology.Of(i.Spec.Type).ExternalHostOnly {
		hosts, addresses = append(hosts, i.DerivedName()+"."+i.Namespace+".svc", "localhost"), []net.IP{net.IPv4(127, 0, 0, 1)}
		// Some clients ignore tls-server-name, and verify the address of the node port or the load balancer.
		if endpoint, err := url.Parse(i.Status.APIEndpoint); err == nil && i.Status.Exposure.IsService() {
			if address := net.ParseIP(endpoint.Hostname()); address != nil {
				addresses = append(addresses, address)
			} else if !slices.Contains(hosts, endpoint.Hostname()) {
				hosts = append(hosts, endpoint.Hostname())
			}
		}
	}
	data, err := newIdentity(slices.Compact(hosts), addresses, in, now)
	if err == nil && in != nil {
		err = in.add(data)
	}
	if err != nil {
		return nil, err
	}
	immutable := true
	return &corev1.Secret{
		ObjectMeta: i.ChildMeta(i.IdentitySecretName()),
		Type:       corev1.SecretTypeOpaque, Immutable: &immutable, Data: data,
	}, nil
}
