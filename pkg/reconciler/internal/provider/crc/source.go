package crc

import (
	"context"
	"fmt"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/internal/base/topology"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/catalog"
	"opdev.io/guestcluster/pkg/reconciler/index"
	"opdev.io/guestcluster/pkg/reconciler/internal/kit"
)

// chooseBundle records what the disk is cloned from. It is written before
// anything is made: a bundle that is prepared anew meanwhile has another disk
// and another key.
func (p *Provider) chooseBundle(ctx context.Context, i *v1alpha1.ClusterInstance) error {
	if _, err := p.PullSecret(ctx, i.Namespace, &i.Spec.Template); err != nil {
		return err
	}
	bundle, err := p.Bundles.Get(i.Bundle())
	if err != nil && !apierrors.IsNotFound(err) {
		return fmt.Errorf("read CRCBundle %s: %w", i.Bundle(), err)
	}
	if err != nil {
		bundle = nil
	}
	chosen, verdict := plan.CloneSource(i, bundle)
	verdict = plan.WithBundleAge(verdict, &i.Spec.Template, bundle, p.Clock.Now())
	if verdict.Reason == v1alpha1.ReasonBundleExpired { // waiting cannot help: the template is immutable
		return &kit.RefusedError{Reason: verdict.Reason, Message: verdict.Message}
	}
	if !verdict.OK {
		return &kit.WaitError{Reason: verdict.Reason, Message: verdict.Message}
	}
	i.MarkBundle(chosen)
	return &kit.WaitError{Reason: v1alpha1.ReasonPreparing, Message: "the disk will be cloned from CRCBundle " + chosen.Name}
}

// bundleKey reads the boot key first and looks at the volume then: both are
// made together, so that a key of another volume cannot pass.
func (p *Provider) bundleKey(ctx context.Context, i *v1alpha1.ClusterInstance) ([]byte, error) {
	name := v1alpha1.BootKeySecretName(i.Bundle())
	secret, err := index.FindSecret(ctx, p.Kube, guestcluster.BundleNamespace, name)
	if err != nil {
		return nil, err
	}
	if err := p.sourceStands(ctx, i); err != nil {
		return nil, err
	}
	key, problem := keyIn(secret)
	if problem == "" {
		return key, nil
	}
	return nil, bundleChanged(i, fmt.Sprintf("Secret %s/%s %s", guestcluster.BundleNamespace, name, problem))
}

func bundleChanged(i *v1alpha1.ClusterInstance, what string) error {
	advice := fmt.Sprintf("If CRCBundle %[1]s is not recreated automatically, ask a cluster administrator to run: kubectl delete crcbundle %[1]s", i.Bundle())
	if i.Standalone() { // nobody else makes its bundle
		advice = fmt.Sprintf("Recreate this instance when CRCBundle %[1]s is Ready; ask a cluster administrator to create it if it does not exist, and to run kubectl delete crcbundle %[1]s first if it reports BundleLost", i.Bundle())
	}
	return &kit.RefusedError{Reason: v1alpha1.ReasonBundleChanged, Message: what + " after the instance chose it. " + advice}
}

// keepSource guards an attempt that has its identity but perhaps no disk yet:
// the key of one bundle does not open the disk of another.
func (p *Provider) keepSource(ctx context.Context, i *v1alpha1.ClusterInstance) error {
	if i.Bundle() == "" {
		return nil
	}
	_, err := p.Dynamic.Resource(topology.DataVolumes).Namespace(i.Namespace).Get(ctx, i.DerivedName(), metav1.GetOptions{})
	if err == nil {
		return nil
	}
	if !catalog.ObjectNotFound(err) {
		return fmt.Errorf("read DataVolume %s: %w", i.DerivedName(), err)
	}
	return p.sourceStands(ctx, i)
}

// sourceStands says, from live objects, that the recorded bundle can still be cloned.
func (p *Provider) sourceStands(ctx context.Context, i *v1alpha1.ClusterInstance) error {
	chosen := i.ChosenBundle()
	bundle, err := p.Client.GuestclusterV1alpha1().CRCBundles().Get(ctx, chosen.Name, metav1.GetOptions{})
	if err != nil && !catalog.ObjectNotFound(err) {
		return fmt.Errorf("read CRCBundle %s: %w", chosen.Name, err)
	}
	if err != nil {
		bundle = nil
	}
	claim, err := p.Kube.CoreV1().PersistentVolumeClaims(guestcluster.BundleNamespace).Get(ctx, chosen.Name, metav1.GetOptions{})
	if err != nil && !apierrors.IsNotFound(err) {
		return fmt.Errorf("read golden volume %s: %w", chosen.Name, err)
	}
	volume := types.UID("")
	if err == nil && claim.DeletionTimestamp == nil {
		volume = claim.UID
	}
	if lost := plan.CloneSourceLost(*chosen, bundle, volume); lost != "" {
		return bundleChanged(i, lost)
	}
	return nil
}
