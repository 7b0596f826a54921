package crc

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"

	"opdev.io/guestcluster/internal/inputs/secrets"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/reconciler/index"
	"opdev.io/guestcluster/pkg/reconciler/instance/resources"
	"opdev.io/guestcluster/pkg/reconciler/internal/kit"
	"opdev.io/guestcluster/pkg/reconciler/internal/provider"
)

func (p *Provider) readInputs(ctx context.Context, i *v1alpha1.ClusterInstance, ingressHosts []string) (resources.Inputs, error) {
	identity, err := index.FindSecret(ctx, p.Kube, i.Namespace, i.IdentitySecretName())
	if err != nil {
		return nil, err
	}
	if identity != nil {
		return nil, p.keepSource(ctx, i)
	}
	pullSecret, err := p.PullSecret(ctx, i.Namespace, &i.Spec.Template)
	if err != nil {
		return nil, err
	}
	key, err := p.bootKey(ctx, i)
	if err != nil {
		return nil, err
	}
	return &resources.CRCInputs{BootKey: key, PullSecret: pullSecret, IngressHosts: ingressHosts}, nil
}

// bootKey is the key that the disk trusts: the bundle's, or the one that the
// template names beside a disk image.
func (p *Provider) bootKey(ctx context.Context, i *v1alpha1.ClusterInstance) ([]byte, error) {
	if i.Bundle() != "" {
		return p.bundleKey(ctx, i)
	}
	in, err := p.diskImageKey(ctx, i.Namespace, i.Spec.Template.BundleSSHKeyRef)
	return in.Value, err
}

// diskImageKey reads and validates the SSH key that a template names beside a disk image.
func (p *Provider) diskImageKey(ctx context.Context, namespace string, ref *v1alpha1.LocalReference) (secrets.Input, error) {
	if ref == nil {
		return secrets.Input{}, &kit.RefusedError{Reason: v1alpha1.ReasonMissingBundleSSHKey,
			Message: "template.bundleSSHKeyRef is not set: it is required with template.releaseImage"}
	}
	in, err := p.ReadSecret(ctx, namespace, ref.Name, secrets.BootKey)
	if err != nil || in.Problem == "" {
		return in, err
	}
	return in, &kit.RefusedError{Reason: v1alpha1.ReasonMissingBundleSSHKey, Message: fmt.Sprintf(
		"Secret %s/%s %s. Take id_ecdsa_crc from the bundle. %s", namespace, ref.Name, in.Problem,
		provider.SecretAdvice(namespace, ref.Name, guestcluster.BootKeyKey, "./id_ecdsa_crc"))}
}

// keyIn returns the boot key of a Secret, nil for none, or why there is none.
func keyIn(secret *corev1.Secret) (key []byte, problem string) {
	in := secrets.BootKey(secret)
	return in.Value, in.Problem
}
