package instance

import (
	"context"

	corev1 "k8s.io/api/core/v1"

	"opdev.io/guestcluster/internal/provider"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/reconciler/probe"
)

// assignedEndpoint returns the endpoint of a new instance; empty if its run reports it.
func (r *Reconciler) assignedEndpoint(ctx context.Context, i *v1alpha1.ClusterInstance, exposure v1alpha1.ExposureType) (string, error) {
	if exposure == v1alpha1.ExposureExternal {
		return "", nil
	}
	domain, err := provider.IngressDomain(ctx, r.dynamic, r.domain)
	if err != nil {
		return "", err
	}
	return "https://" + i.Hostname(domain), nil
}

// publishedEndpoint validates the kubeconfig that a run published, and returns the instance's endpoint.
func publishedEndpoint(i *v1alpha1.ClusterInstance, secret *corev1.Secret) (string, error) {
	kubeconfig := secret.Data[guestcluster.KubeconfigKey]
	if i.Status.Exposure == v1alpha1.ExposureExternal {
		return probe.ExternalEndpoint(kubeconfig)
	}
	_, err := probe.Parse(kubeconfig, i.Status.APIEndpoint)
	return i.Status.APIEndpoint, err
}
