package broker

import (
	"reflect"

	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// IsLeasedCopy reports whether leased is what a lease must get of an instance's kubeconfig: the same cluster
// and user under the instance's unique name, selected by a current context of that name and by the published one.
func IsLeasedCopy(leased, published []byte, i *v1alpha1.ClusterInstance) bool {
	got, gotErr := clientcmd.Load(leased)
	want, wantErr := clientcmd.Load(published)
	if gotErr != nil || wantErr != nil || want.Contexts[want.CurrentContext] == nil {
		return false
	}
	name, context := i.DerivedName(), want.Contexts[want.CurrentContext]
	want.Clusters = map[string]*clientcmdapi.Cluster{name: want.Clusters[context.Cluster]}
	want.AuthInfos = map[string]*clientcmdapi.AuthInfo{name: want.AuthInfos[context.AuthInfo]}
	context.Cluster, context.AuthInfo = name, name
	want.Contexts[name], want.CurrentContext = context, name
	return reflect.DeepEqual(got, want)
}
