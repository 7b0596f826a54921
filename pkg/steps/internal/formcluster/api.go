package formcluster

import (
	"context"
	"fmt"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/rest"

	"opdev.io/guestcluster/internal/bootstrap"
)

// guestAPI reaches the new cluster at its external address, as a lessee will. It needs no SSH port forwarding.
type guestAPI struct{ *rest.RESTClient }

func newGuestAPI(config *rest.Config) (*guestAPI, error) {
	client, err := bootstrap.NewClient(config)
	if err != nil {
		return nil, fmt.Errorf("create a client for the guest API: %w", err)
	}
	return &guestAPI{client}, nil
}

func (a *guestAPI) reachable(ctx context.Context) error {
	if err := a.get("/version").Do(ctx).Error(); err != nil {
		return fmt.Errorf("the API server does not answer through its Route: %w; the management cluster's router must reach port 6443 of the host", err)
	}
	return nil
}

func (a *guestAPI) get(path string) *rest.Request { return a.Get().AbsPath(path).MaxRetries(0) }

func (a *guestAPI) apply(ctx context.Context, path string, object []byte) error {
	return a.Patch(types.ApplyPatchType).AbsPath(path).Param("fieldManager", "guestcluster").Param("force", "true").Body(object).Do(ctx).Error()
}

func (a *guestAPI) delete(ctx context.Context, path string) error {
	if err := a.Delete().AbsPath(path).Param("gracePeriodSeconds", "0").Do(ctx).Error(); !apierrors.IsNotFound(err) {
		return err
	}
	return nil
}
