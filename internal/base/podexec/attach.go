package podexec

import (
	"context"
	"fmt"
	"net/url"
	"strconv"
	"strings"

	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/remotecommand"
)

// Stream runs a command at most once, and passes its streams through. A command that fails returns an exec.CodeExitError.
// A connection that closes before the command's status arrives can look like success.
func Stream(ctx context.Context, config *rest.Config, endpoint *url.URL, container string, args []string, streams remotecommand.StreamOptions) error {
	request := *endpoint
	request.RawQuery = url.Values{
		"container": {container}, "command": args, "tty": {strconv.FormatBool(streams.Tty)},
		"stdin": {strconv.FormatBool(streams.Stdin != nil)}, "stdout": {"true"}, "stderr": {strconv.FormatBool(streams.Stderr != nil)},
	}.Encode()
	err := stream(ctx, config, &request, streams)
	if err != nil && strings.HasPrefix(err.Error(), "error reading from error stream") { // client-go has no type for it
		return fmt.Errorf("%w: %w", ErrCut, err)
	}
	return err
}
