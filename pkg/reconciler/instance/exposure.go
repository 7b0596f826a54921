package instance

import (
	"bytes"
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/controller/kit"
	"opdev.io/guestcluster/internal/controller/provider"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/catalog"
	"opdev.io/guestcluster/pkg/reconciler/probe"
)

// chooseExposure decides for the life of an instance, so it fails unless discovery gives an answer.
func (r *Reconciler) chooseExposure(ctx context.Context, i *v1alpha1.ClusterInstance) (v1alpha1.ExposureType, error) {
	exposure := plan.Exposure(i.Spec.Type, &i.Spec.Template, true)
	if exposure != v1alpha1.ExposureRoute || r.kinds.watches(provider.Routes) {
		return exposure, nil
	}
	served, err := catalog.Serves(r.kube.Discovery(), provider.Routes)
	if err != nil {
		return "", &kit.WaitError{Reason: v1alpha1.ReasonPreparing, After: kit.RetryInterval, Message: err.Error() + "; see kubectl get apiservices"}
	}
	if served {
		return exposure, nil
	}
	return provider.ExposureWithoutRoutes(ctx, r.dynamic, i)
}

func (r *Reconciler) reserveEndpoint(ctx context.Context, i *v1alpha1.ClusterInstance) error {
	endpoint, err := r.provider(i).ReserveEndpoint(ctx, i)
	if err == nil {
		i.MarkExposure(i.Status.Exposure, endpoint)
		i.MarkProvisioning(v1alpha1.ReasonPreparing, "the endpoint is "+endpoint)
	}
	return err
}

// assignedEndpoint returns the URL of a new instance's Route, if it gets one.
func (r *Reconciler) assignedEndpoint(ctx context.Context, i *v1alpha1.ClusterInstance, exposure v1alpha1.ExposureType) (string, error) {
	if exposure != v1alpha1.ExposureRoute {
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
	if _, err := probe.ParseNamed(kubeconfig, i.Status.APIEndpoint, i.TLSServerName()); err == nil {
		return i.Status.APIEndpoint, nil // redirectKubeconfig may have run before a restart
	}
	_, err := probe.Parse(kubeconfig, i.ProvisioningEndpoint())
	return i.Status.APIEndpoint, err
}

// redirectKubeconfig points a kubeconfig for the Service's name at the instance's endpoint.
func (r *Reconciler) redirectKubeconfig(ctx context.Context, i *v1alpha1.ClusterInstance, secret *corev1.Secret) error {
	if !i.Status.Exposure.IsService() {
		return nil
	}
	published := secret.Data[guestcluster.KubeconfigKey]
	redirected, err := probe.Redirect(published, i.Status.APIEndpoint, i.TLSServerName())
	if err != nil || bytes.Equal(published, redirected) {
		return err
	}
	secret.Data[guestcluster.KubeconfigKey] = redirected
	if _, err := r.kube.CoreV1().Secrets(i.Namespace).Update(ctx, secret, metav1.UpdateOptions{}); err != nil {
		return fmt.Errorf("update Secret %s: %w", secret.Name, err)
	}
	return nil
}
