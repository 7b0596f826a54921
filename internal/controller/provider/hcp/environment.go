package hcp

import (
	"context"
	"fmt"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/utils/ptr"

	"opdev.io/guestcluster/internal/base/egress"
	"opdev.io/guestcluster/internal/base/hostedcluster"
	"opdev.io/guestcluster/internal/controller/provider"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
)

var networks = schema.GroupVersionResource{Group: "config.openshift.io", Version: "v1", Resource: "networks"}

// managementNetworks returns the identity keys with this cluster's networks; none on plain Kubernetes.
func (p *Provider) managementNetworks(ctx context.Context) (map[string][]byte, error) {
	object, err := p.Dynamic.Resource(networks).Get(ctx, "cluster", metav1.GetOptions{})
	if apierrors.IsNotFound(err) {
		return nil, nil
	}
	var network struct {
		Spec struct {
			Pods []struct {
				CIDR string `json:"cidr"`
			} `json:"clusterNetwork"`
			Services []string `json:"serviceNetwork"`
		} `json:"spec"`
	}
	if err == nil {
		err = runtime.DefaultUnstructuredConverter.FromUnstructured(object.Object, &network)
	}
	if err != nil {
		return nil, fmt.Errorf("read network configuration: %w", err)
	}
	var pods []string
	for _, entry := range network.Spec.Pods {
		pods = append(pods, entry.CIDR)
	}
	return map[string][]byte{
		hostedcluster.PodNetworksKey:     []byte(strings.Join(pods, " ")),
		hostedcluster.ServiceNetworksKey: []byte(strings.Join(network.Spec.Services, " ")),
	}, nil
}

// trustedCA copies the identity's certificates into the ConfigMap that HyperShift reads.
// With the user's own ConfigMap, an edit would reach leased clusters.
func trustedCA(i *v1alpha1.ClusterInstance, identity *corev1.Secret) *corev1.ConfigMap {
	return &corev1.ConfigMap{
		ObjectMeta: i.ChildMeta(hostedcluster.TrustedCAName(i.HostedClusterName())), Immutable: ptr.To(true),
		Data: map[string]string{egress.TrustedCAKey: string(identity.Data[egress.TrustedCAKey])},
	}
}

// templateMirrors returns template.imageMirrors as one set, or none.
func (p *Provider) templateMirrors(ctx context.Context, i *v1alpha1.ClusterInstance) ([]plan.MirrorSet, error) {
	config, err := provider.Egress(ctx, p.Kube, i.Namespace, &i.Spec.Template)
	if err != nil || len(config.Mirrors) == 0 {
		return nil, err
	}
	set := plan.MirrorSet{Kind: "field", Name: "template.imageMirrors"}
	for _, m := range config.Mirrors {
		entry := plan.ImageMirrors{Source: string(m.Source)}
		for _, mirror := range m.Mirrors {
			entry.Mirrors = append(entry.Mirrors, string(mirror))
		}
		set.Mirrors = append(set.Mirrors, entry)
	}
	return []plan.MirrorSet{set}, nil
}
