// Package suggest makes the commands in a message act on the cluster, and as the user, that the plugin's flags select.
//
// Whoever writes a message, in the plugin or in the controller, writes a command for the management cluster
// as "kubectl VERB", "kubectl -n NAMESPACE VERB" or "kubectl guestcluster COMMAND", without connection flags.
// The same holds for "oc guestcluster COMMAND" and "virtctl console -n NAMESPACE".
// A command for a leased cluster starts with "kubectl --kubeconfig FILE" or follows the "--" of run, and is left as it is.
package suggest

import (
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"opdev.io/guestcluster/internal/base/shellword"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// verbs are the commands of kubectl that read a kubeconfig.
const verbs = "annotate|api-resources|api-versions|apply|attach|auth|autoscale|certificate|cluster-info|config|cordon|cp|create|debug|delete|" +
	"describe|diff|drain|edit|events|exec|explain|expose|get|label|logs|patch|port-forward|proxy|replace|rollout|run|scale|set|taint|top|uncordon|wait"

// setupAdvice starts the one command that the controller itself adds to the failure of a setup.
const setupAdvice = "run: kubectl create rolebinding setup-nonroot"

var (
	// commandStart has a group for the plugin's command, one for what follows the word kubectl otherwise, and one for virtctl.
	commandStart = regexp.MustCompile(`(?:^|[^\w/.-])(?:(?:kubectl|oc) guestcluster ([a-z][a-z-]*)` +
		`|kubectl( (?:-n \S+ )?(?:` + verbs + `))\b|virtctl( console -n)\b)`)
	// notForACluster follows the start of a sentence about a command, or of a request for help.
	notForACluster = regexp.MustCompile(`^ (and|or|--help)\b`)
	namesNamespace = regexp.MustCompile(`^[^';]* (-n|-A|--namespace|--all-namespaces)\b`)
	// takesSubjects are the commands whose own --user hides the global one, and would grant a role to that name.
	takesSubjects = regexp.MustCompile(`^ (-n \S+ )?(create (cluster)?rolebinding|set subject)\b`)
	login         = regexp.MustCompile(`^(\w+://)?.*@`)
)

// Target is the cluster, the identity and the namespace that a command line selects. Its zero value changes no text.
type Target struct {
	connection []flag
	namespace  flag
}

type flag struct{ name, value string }

// String returns the flag after a space, or nothing for an empty value.
func (f flag) String() string {
	if f.value == "" {
		return ""
	}
	return " --" + f.name + "=" + shellword.Printable(f.value)
}

// NewTarget reads the parsed values of kubectl's global flags.
func NewTarget(global *pflag.FlagSet) (t Target) {
	global.VisitAll(func(f *pflag.Flag) {
		list, isList := f.Value.(pflag.SliceValue)
		switch value := f.Value.String(); {
		case f.Name == "request-timeout", f.Name == "disable-compression":
		case f.Name == "namespace":
			t.namespace = flag{f.Name, value}
		case isList:
			for _, item := range list.GetSlice() {
				t.connection = append(t.connection, flag{f.Name, item})
			}
		case value == "", f.Value.Type() == "bool" && value == "false":
		default:
			t.connection = append(t.connection, flag{f.Name, withoutSecret(f.Name, value)})
		}
	})
	return t
}

// Flags returns the flags that select the cluster and the identity, each after a space and quoted for a shell.
func (t Target) Flags() string { return t.flagsExcept("") }

func (t Target) flagsExcept(name string) (text string) {
	for _, f := range t.connection {
		if f.name != name {
			text += f.String()
		}
	}
	return text
}

// withoutSecret leaves a placeholder, because without the flag the command would run as the kubeconfig's user.
func withoutSecret(name, value string) string {
	switch name {
	case "token", "password":
		return strings.ToUpper(name)
	case "server", "proxy-url":
		return login.ReplaceAllString(value, "${1}USER:PASSWORD@")
	}
	return value
}

// Rewrite adds the flags to each command for the management cluster. They precede its arguments,
// because nothing marks the end of a command in a sentence, and because a message may be cut short.
func (t Target) Rewrite(text string) string {
	var rewritten strings.Builder
	for line := range strings.Lines(text) {
		// This reason is followed by the words of a setup Task, which works on the leased cluster.
		ours, _, _ := strings.Cut(line, string(v1alpha1.ReasonSetupFailed))
		rest := strings.Replace(line[len(ours):], setupAdvice, t.rewriteLine(setupAdvice), 1)
		rewritten.WriteString(t.rewriteLine(ours) + rest)
	}
	return rewritten.String()
}

func (t Target) rewriteLine(line string) string {
	// From the right, so that each command ends where the previous match began.
	var done string
	for _, match := range slices.Backward(commandStart.FindAllStringSubmatchIndex(line, -1)) {
		at, flags := match[1], ""
		switch arguments := line[at:]; {
		case notForACluster.MatchString(arguments), strings.HasSuffix(line[:match[0]], " --"):
		case match[2] >= 0:
			flags = t.forPlugin(line[match[2]:match[3]], arguments)
		default:
			at = max(match[4], match[6])
			flags = t.forKubectl(line[at:])
		}
		line, done = line[:match[0]], line[match[0]:at]+flags+line[at:]+done
	}
	return line + done
}

// forPlugin also passes on the namespace if the command would take it from the context.
func (t Target) forPlugin(command, arguments string) string {
	if command == "init" || namesNamespace.MatchString(arguments) {
		return t.Flags()
	}
	return t.Flags() + t.namespace.String()
}

// forKubectl adds no namespace: kubectl apply would refuse a file with objects of another.
func (t Target) forKubectl(arguments string) string {
	if takesSubjects.MatchString(arguments) {
		return t.flagsExcept("user")
	}
	return t.Flags()
}
