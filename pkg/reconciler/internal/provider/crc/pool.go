package crc

import (
	"context"
	"errors"
	"fmt"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/internal/kit"
	"opdev.io/guestcluster/pkg/reconciler/internal/provider"
)

// CheckPool says whether the bundle that the pool needs can be cloned.
func (p *Provider) CheckPool(_ context.Context, pool *v1alpha1.ClusterPool) (v1alpha1.Verdict, error) {
	name := pool.Spec.Template.Bundle(pool.Spec.Type)
	if name == "" {
		return provider.Allowed(), nil
	}
	found, err := p.Bundles.Get(name)
	if err != nil && !apierrors.IsNotFound(err) {
		return v1alpha1.Verdict{}, fmt.Errorf("get CRCBundle %s: %w", name, err)
	}
	if err != nil {
		found = nil
	}
	template := &pool.Spec.Template
	return plan.WithBundleAge(plan.BundleUsable(template, found), template, found, p.Clock.Now()), nil
}

// PreparePool creates the bundle that the pool waits for, or retries a stalled one. Nobody here ever deletes it.
func (p *Provider) PreparePool(ctx context.Context, pool *v1alpha1.ClusterPool, allowed *v1alpha1.Verdict) (after time.Duration, err error) {
	name := pool.Spec.Template.Bundle(pool.Spec.Type)
	if allowed.OK || (allowed.Reason != v1alpha1.ReasonBundleNotReady && allowed.Reason != v1alpha1.ReasonBundleFailed) || name == "" {
		return 0, nil
	}
	switch found, getErr := p.Bundles.Get(name); {
	case apierrors.IsNotFound(getErr):
		after, err = plan.UnseenPause, p.createBundle(ctx, pool)
	case getErr != nil:
		return 0, getErr
	case found.ReadyReason() == v1alpha1.ReasonBundleExpired:
		return 0, p.passOverride(ctx, pool, found)
	default:
		after, err = p.retryBundle(ctx, pool, found)
	}
	if wait, ok := errors.AsType[*kit.WaitError](err); ok {
		allowed.Reason, allowed.Message, err = wait.Reason, wait.Message, nil
	}
	return after, err
}

// passOverride lets a bundle that was refused as expired be prepared for a pool that accepts it.
func (p *Provider) passOverride(ctx context.Context, pool *v1alpha1.ClusterPool, b *v1alpha1.CRCBundle) error {
	if !pool.Spec.Template.AllowExpiredBundle || b.Spec.AllowExpiredBundle || !plan.CreatedByPool(b) {
		return nil
	}
	patch := fmt.Appendf(nil, `{"metadata":{"resourceVersion":%q},"spec":{"allowExpiredBundle":true}}`, b.ResourceVersion)
	_, err := p.Client.GuestclusterV1alpha1().CRCBundles().Patch(ctx, b.Name, types.MergePatchType, patch, metav1.PatchOptions{})
	if err != nil && !apierrors.IsConflict(err) && !apierrors.IsNotFound(err) {
		return fmt.Errorf("set allowExpiredBundle on CRCBundle %s: %w", b.Name, err)
	}
	return nil
}

// PoolInputs reads the pull secret and identifies the disk.
func (p *Provider) PoolInputs(ctx context.Context, pool *v1alpha1.ClusterPool) (*plan.PoolInputs, error) {
	pullSecret, err := p.PullSecret(ctx, pool.Namespace, &pool.Spec.Template)
	if err != nil {
		return nil, err
	}
	in := &plan.PoolInputs{PullSecret: pullSecret}
	return in, p.readDiskInputs(ctx, pool, in)
}

// readDiskInputs notes the disk of crc instances and what opens it.
func (p *Provider) readDiskInputs(ctx context.Context, pool *v1alpha1.ClusterPool, in *plan.PoolInputs) error {
	if name := pool.Spec.Template.Bundle(pool.Spec.Type); name != "" {
		bundle, err := p.Bundles.Get(name)
		if err != nil {
			return fmt.Errorf("get CRCBundle %s: %w", name, err)
		}
		in.Bundle = bundle.Status.SHA256
		return nil
	}
	key, err := p.diskImageKey(ctx, pool.Namespace, pool.Spec.Template.BundleSSHKeyRef)
	in.BootKey = key.Stored
	return err
}
