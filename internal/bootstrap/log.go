package bootstrap

import (
	"context"
	"fmt"
	"io"
	"strings"

	"k8s.io/client-go/rest"

	"opdev.io/guestcluster/internal/base/manifest"
	"opdev.io/guestcluster/internal/base/sleep"
)

// LogReadiness names the checks of /readyz that fail, whenever they change. It returns when ctx ends.
func LogReadiness(ctx context.Context, client rest.Interface, log io.Writer) {
	var last string
	for sleep.For(ctx, maxInterval) {
		// DoRaw keeps the plain-text body, which Do would drop. An unreachable server is reported by the bootstrap's stages.
		body, err := client.Get().AbsPath("/readyz").MaxRetries(0).DoRaw(ctx)
		failed := failedChecks(string(body))
		switch {
		case err == nil && last != "":
			fmt.Fprintln(log, "The temporary API server is ready")
		case failed != "" && failed != last:
			fmt.Fprintf(log, "The temporary API server is not ready: /readyz fails for %s\n", failed)
		default:
			continue
		}
		last = failed
	}
}

func failedChecks(readyz string) string {
	var failed []string
	for line := range strings.Lines(readyz) {
		if check, ok := strings.CutPrefix(line, "[-]"); ok {
			name, _, _ := strings.Cut(check, " ")
			failed = append(failed, name)
		}
	}
	return strings.Join(failed, ", ")
}

// objectKey is the context key under which a request carries the manifest that it sends.
type objectKey struct{}

type warningLog struct{ rest.WarningHandler }

// LogWarnings returns a handler that prints each warning of the API server once, with the manifest that caused it.
func LogWarnings(log io.Writer) rest.WarningHandlerWithContext {
	return warningLog{rest.NewWarningWriter(log, rest.WarningWriterOptions{Deduplicate: true})}
}

func (w warningLog) HandleWarningHeaderWithContext(ctx context.Context, code int, agent, text string) {
	if o, ok := ctx.Value(objectKey{}).(manifest.Object); ok {
		text = fmt.Sprintf("manifest %s: %s %s: %s", o.File, o.Kind, o.Name, text)
	}
	w.HandleWarningHeader(code, agent, text)
}
