package provisionhost

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/runtime/serializer"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/rest"
)

// guestAPI reaches the new cluster at its external address, as a lessee will. It needs no SSH port forwarding.
type guestAPI struct{ *rest.RESTClient }

func newGuestAPI(config *rest.Config) (*guestAPI, error) {
	scheme := runtime.NewScheme()
	metav1.AddToGroupVersion(scheme, schema.GroupVersion{Version: "v1"}) // for Status
	config.NegotiatedSerializer = serializer.NewCodecFactory(scheme).WithoutConversion()
	config.Timeout, config.QPS, config.WarningHandler = 15*time.Second, -1, rest.NoWarnings{}
	client, err := rest.UnversionedRESTClientFor(config)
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
	if err := a.Delete().AbsPath(path).Do(ctx).Error(); !apierrors.IsNotFound(err) {
		return err
	}
	return nil
}

func read[T any](ctx context.Context, request *rest.Request) (object T, err error) {
	result := request.Do(ctx)
	raw, err := result.Raw()
	if err != nil {
		return object, result.Error() // with the server's message
	}
	err = json.Unmarshal(raw, &object)
	return object, err
}
