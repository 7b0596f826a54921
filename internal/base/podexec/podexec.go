// Package podexec runs a command through pods/exec, with whichever protocol reaches the API server.
package podexec

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/remotecommand"
	"k8s.io/client-go/util/exec"
	"k8s.io/streaming/pkg/httpstream"
)

// stream tries a WebSocket, which needs the verb get, and then SPDY, which needs only create.
// It tries the second only if the first did not connect, so the command runs at most once.
// A command that fails returns an exec.CodeExitError, and a missing permission is Forbidden.
func stream(ctx context.Context, config *rest.Config, request *url.URL, streams remotecommand.StreamOptions) error {
	webSocket, err := remotecommand.NewWebSocketExecutor(config, http.MethodGet, request.String())
	if err != nil {
		return err
	}
	err = webSocket.StreamWithContext(ctx, streams)
	refused, notUpgraded := errors.AsType[*httpstream.UpgradeFailureError](err)
	if !notUpgraded && !httpstream.IsHTTPSProxyError(err) {
		return err
	}
	spdy, err := remotecommand.NewSPDYExecutor(config, http.MethodPost, request)
	if err != nil {
		return err
	}
	err = spdy.StreamWithContext(ctx, streams)
	if _, exited := errors.AsType[exec.CodeExitError](err); err != nil && !exited && notUpgraded && apierrors.IsForbidden(refused.Cause) {
		return fmt.Errorf("%w; with SPDY: %w", refused.Cause, err) // SPDY reports a status only as text
	}
	return err
}
