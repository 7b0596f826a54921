package cli

import (
	"encoding/json"
	"io"
	"regexp"
	"strings"

	"github.com/spf13/pflag"

	"opdev.io/guestcluster/internal/base/printable"
	"opdev.io/guestcluster/internal/cli/suggest"
)

// filter is the stdout and stderr of every command that has read the kubeconfig. It removes control characters,
// and adds the connection flags to the commands in each write.
type filter struct {
	to     io.Writer
	target suggest.Target
}

// selectTarget makes all later output name the cluster that the flags select.
func (o *options) selectTarget() {
	flags := pflag.NewFlagSet("", pflag.ContinueOnError)
	o.kube.AddFlags(flags) // keeps the parsed values
	target := suggest.NewTarget(flags)
	o.Out, o.ErrOut = filter{unfiltered(o.Out), target}, filter{unfiltered(o.ErrOut), target}
}

func (f filter) Write(p []byte) (int, error) {
	if _, err := io.WriteString(f.to, f.apply(string(p))); err != nil {
		return 0, err
	}
	return len(p), nil
}

func (f filter) apply(text string) string { return f.target.Rewrite(printable.Text(text)) }

var jsonString = regexp.MustCompile(`"(?:[^"\\]|\\.)*"`)

// applyToJSON adds the flags to the strings of a document, where they need escapes.
func (f filter) applyToJSON(document string) string {
	return jsonString.ReplaceAllStringFunc(document, func(quoted string) string {
		var text string
		if !strings.Contains(quoted, "kubectl") || json.Unmarshal([]byte(quoted), &text) != nil {
			return quoted
		}
		encoded, err := encodeJSON(f.target.Rewrite(text))
		if err != nil {
			return quoted
		}
		return strings.TrimSuffix(encoded, "\n")
	})
}

// filterOf returns a filter without flags for any other writer.
func filterOf(w io.Writer) filter {
	switch w := w.(type) {
	case filter:
		return w
	case printable.Writer:
		return filter{to: w.To}
	}
	return filter{to: w}
}

// withoutFlags is for API objects, and for text that mixes messages with the logs of a leased cluster.
func withoutFlags(w io.Writer) io.Writer { return filter{to: unfiltered(w)} }

// unfiltered is for the plugin's own cursor movements, the output of the user's command, and the kubeconfig.
func unfiltered(w io.Writer) io.Writer { return filterOf(w).to }
