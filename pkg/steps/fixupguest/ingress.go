package fixupguest

import (
	"context"
	"errors"
	"fmt"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/base/topology"
)

const (
	ingressSecret      = "guestcluster-ingress"
	ingressControllers = "/apis/operator.openshift.io/v1/namespaces/openshift-ingress-operator/ingresscontrollers"
	registryRoute      = "default-route-openshift-image-registry." + topology.CRCAppsDomain
)

type ingressSpec struct {
	DefaultCertificate corev1.LocalObjectReference `json:"defaultCertificate"`
}

// setIngressCertificate replaces the bundle's, whose CA key is public and which nothing renews.
func (f *fixup) setIngressCertificate(ctx context.Context) error {
	if f.id.ingressChain == nil {
		fmt.Fprintln(f.out, "the identity has no ingress certificate: the guest keeps the bundle's")
		return nil
	}
	if err := f.setTLSSecret(ctx, "/api/v1/namespaces/openshift-ingress/secrets", ingressSecret, f.id.ingressChain, f.id.ingressKey); err != nil {
		return err
	}
	// The node verifies the internal registry's Route with this CA.
	if err := f.setConfig(ctx, "registry-certs", registryRoute, f.id.servingCAPEM); err != nil {
		return err
	}
	return setSpec(ctx, f, ingressControllers, "default", metav1.TypeMeta{}, ingressSpec{corev1.LocalObjectReference{Name: ingressSecret}})
}

func (f *fixup) waitForIngressCertificate(ctx context.Context) error {
	if f.id.ingressChain == nil {
		return nil
	}
	published, err := get[corev1.ConfigMap](ctx, f, "/api/v1/namespaces/openshift-config-managed/configmaps/default-ingress-cert")
	if err == nil && !strings.Contains(published.Data["ca-bundle.crt"], string(f.id.ingressChain)) {
		return errors.New("the ingress operator has not published the instance's certificate")
	}
	return err
}
