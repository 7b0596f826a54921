package bootstrap

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/runtime/serializer"
	"k8s.io/client-go/rest"
)

const requestTimeout = 15 * time.Second

// NewClient returns a JSON client with a timeout for each request and no rate limit.
func NewClient(config *rest.Config) (*rest.RESTClient, error) {
	scheme := runtime.NewScheme()
	metav1.AddToGroupVersion(scheme, schema.GroupVersion{Version: "v1"}) // for Status
	config = rest.CopyConfig(config)
	config.NegotiatedSerializer = serializer.NewCodecFactory(scheme).WithoutConversion()
	config.Timeout, config.QPS, config.WarningHandler = cmp.Or(config.Timeout, requestTimeout), -1, rest.NoWarnings{}
	return rest.UnversionedRESTClientFor(config)
}

// client returns the client for the writes that follow bootstrap-success.
func (e *engine) client() rest.Interface {
	if e.Endpoint != nil && (e.TearDownEarly || e.state.leaving()) {
		return e.Endpoint
	}
	return e.Temporary
}

func send(ctx context.Context, request *rest.Request) ([]byte, error) {
	result := request.MaxRetries(0).Do(ctx)
	body, err := result.Raw()
	if err != nil {
		return nil, result.Error() // with the server's message
	}
	return body, nil
}

func sendJSON(ctx context.Context, request *rest.Request, body []byte) ([]byte, error) {
	return send(ctx, request.SetHeader("Content-Type", runtime.ContentTypeJSON).Body(body))
}

func get[T any](ctx context.Context, client rest.Interface, path ...string) (T, error) {
	return Read[T](ctx, client.Get().AbsPath(path...))
}

// Read sends a request once and decodes the response.
func Read[T any](ctx context.Context, request *rest.Request) (object T, err error) {
	body, err := send(ctx, request)
	if err == nil {
		err = json.Unmarshal(body, &object)
	}
	return object, err
}

func isReady(ctx context.Context, client rest.Interface) bool {
	_, err := send(ctx, client.Get().AbsPath("/readyz"))
	return err == nil
}

func reachable(ctx context.Context, client rest.Interface) error {
	_, err := send(ctx, client.Get().AbsPath("/version"))
	if _, answered := errors.AsType[*apierrors.StatusError](err); err == nil || answered {
		return nil
	}
	return fmt.Errorf("get /version: %w", err)
}

// terminated matches text, because a tunnel reports a refusal without an errno.
func terminated(ctx context.Context, client rest.Interface) error {
	err := reachable(ctx, client)
	if err == nil {
		return errors.New("the temporary API server still answers")
	}
	if strings.Contains(strings.ToLower(err.Error()), "connection refused") {
		return nil
	}
	return err
}
