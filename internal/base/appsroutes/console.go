package appsroutes

import "regexp"

// ConsoleURLKey is the key of the kubeconfig Secret in which a run reports the web console.
const ConsoleURLKey = "consoleURL"

// Paths of the guest API that report the web console and the OAuth server.
const (
	ConsolePath   = "/apis/config.openshift.io/v1/consoles/cluster"
	DiscoveryPath = "/.well-known/oauth-authorization-server"
)

// Console is the response at ConsolePath.
type Console struct{ Status struct{ ConsoleURL string } }

// Discovery is the response at DiscoveryPath.
type Discovery struct{ Issuer string }

var consoleURL = regexp.MustCompile(`^https://[-.a-zA-Z0-9]{1,253}(:[0-9]{1,5})?(/[-./\w]{0,200})?$`)

// ConsoleURL returns the URL in a kubeconfig Secret, or "" unless it is a plain
// https URL: the guest chooses it, and Tekton substitutes it into scripts.
func ConsoleURL(data map[string][]byte) string { return string(consoleURL.Find(data[ConsoleURLKey])) }
