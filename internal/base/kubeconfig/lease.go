package kubeconfig

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/clientcmd/api"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// RoutersOnlyAnnotation on an access Secret says that other pods reach the cluster's API only through its Route.
// The plugin cannot learn that from the instance, which a lessee may not read.
const RoutersOnlyAnnotation = guestcluster.GroupName + "/routers-only"

// OfLease returns the kubeconfig in a Bound lease's access Secret. It checks the servers
// against the lease's status, which those who can write the Secret cannot change.
func OfLease(lease *v1alpha1.ClusterLease, secret *corev1.Secret) ([]byte, error) {
	raw, err := ofLease(lease, secret)
	if err != nil {
		return nil, fmt.Errorf("the Secret %s of lease %s/%s is refused: %w. Delete the Secret, and the controller creates it again within three minutes",
			secret.Name, lease.Namespace, lease.Name, err)
	}
	return raw, nil
}

func ofLease(lease *v1alpha1.ClusterLease, secret *corev1.Secret) ([]byte, error) {
	if !metav1.IsControlledBy(secret, lease) {
		return nil, errors.New("the lease does not own it")
	}
	f, err := Parse(secret.Data[guestcluster.KubeconfigKey])
	if err != nil {
		return nil, err
	}
	// Release 8c29f05 did not rename the current context, and handed over every server of an external cluster.
	if string(lease.Status.Topology) == string(v1alpha1.TypeCustom) && f.config.CurrentContext != instanceOf(lease).DerivedName() {
		f.RemoveOtherServers()
	}
	if err := f.checkServers(lease.Status.APIEndpoint, serviceName(lease)); err != nil {
		return nil, err
	}
	return f.Bytes()
}

// serviceName is the instance's TLSServerName, as far as the lease shows it: a Route has none.
func serviceName(lease *v1alpha1.ClusterLease) string {
	endpoint, err := url.Parse(lease.Status.APIEndpoint)
	if err != nil || lease.Status.InstanceRef == nil {
		return ""
	}
	i := instanceOf(lease)
	if _, domain, _ := strings.Cut(endpoint.Hostname(), "."); endpoint.Hostname() != i.Hostname(domain) {
		i.Status.Exposure = v1alpha1.ExposureClusterIP
	}
	return i.TLSServerName()
}

func instanceOf(lease *v1alpha1.ClusterLease) *v1alpha1.ClusterInstance {
	ref := cmp.Or(lease.Status.InstanceRef, &v1alpha1.ObjectReference{})
	return &v1alpha1.ClusterInstance{Namespace: ref.Namespace, Name: ref.Name, UID: ref.UID}
}

// Deliver checks an instance's kubeconfig as OfInstance and ParseFor do, and returns the one that its lease gets.
// So that it can be merged with others, the current context, its cluster and its user are named after the instance,
// and other clusters and users get that name as a prefix. All published contexts keep their names.
func Deliver(i *v1alpha1.ClusterInstance, published []byte) ([]byte, error) {
	f, err := Parse(published)
	if err != nil {
		return nil, err
	}
	if i.Status.Exposure == v1alpha1.ExposureExternal {
		f.RemoveOtherServers()
	}
	if err := f.checkServers(i.Status.APIEndpoint, i.TLSServerName()); err != nil {
		return nil, err
	}
	return f.forLeaseOf(i)
}

func (f *File) forLeaseOf(i *v1alpha1.ClusterInstance) ([]byte, error) {
	f.RemoveOtherServers()
	config, name := f.config, i.DerivedName()
	// Inside a pod, client-go would use the pod's namespace, which the guest lacks.
	f.current().Namespace = cmp.Or(f.current().Namespace, metav1.NamespaceDefault)
	var clusters, users map[string]string
	config.Clusters, clusters = rename(config.Clusters, f.current().Cluster, name)
	config.AuthInfos, users = rename(config.AuthInfos, f.current().AuthInfo, name)
	for _, c := range config.Contexts {
		c.Cluster, c.AuthInfo = clusters[c.Cluster], users[c.AuthInfo]
	}
	config.Contexts[name], config.CurrentContext = f.current(), name
	return f.Bytes()
}

// rename returns the entries under their new names, and the new name for each old one.
func rename[T api.Cluster | api.AuthInfo](entries map[string]*T, current, name string) (map[string]*T, map[string]string) {
	renamed, names := map[string]*T{}, map[string]string{}
	for old, entry := range entries {
		names[old] = name
		if old != current {
			names[old] += "-" + old
		}
		renamed[names[old]] = entry
	}
	return renamed, names
}
