package formcluster

import (
	"context"
	"errors"

	"opdev.io/guestcluster/internal/bootstrap"
	"opdev.io/guestcluster/pkg/steps/step"
)

func (p *provisioner) pendingManifests() bootstrap.Manifests {
	return bootstrap.Manifests{Pending: p.manifests, Apply: true, Strict: true}
}

// applyManifests retries the objects that wait for another, such as their CRD or a webhook's pods.
func (p *provisioner) applyManifests(ctx context.Context) error {
	manifests := p.pendingManifests()
	err := p.poll(ctx, func(ctx context.Context) error { return classify(manifests.Try(ctx, p.api)) })
	return p.withPodProblem(ctx, err)
}

// classify gives the errors of package bootstrap their exit code.
func classify(err error) error {
	switch {
	case errors.Is(err, bootstrap.ErrRejected):
		return step.UserError("%w", err)
	case errors.Is(err, bootstrap.ErrTimeout):
		return step.TimeoutError("%w", err)
	}
	return err
}
