// Package appsroutes names the hosts at which a guest's own Routes are exposed.
// The steps read them from the identity Secret, so Pipelines need no params for them.
package appsroutes

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// Hosts is zero without template.appsRoutes.
type Hosts struct {
	Console, OAuth string
	// Domain contains both and all new Routes. It is set only for appsRoutes All.
	Domain string
}

// For derives the hosts from the hash and the domain of an instance's API host.
func For(i *v1alpha1.ClusterInstance, apiHost string) (Hosts, error) {
	mode := i.Spec.Template.AppsRoutes
	if mode == "" {
		return Hosts{}, nil
	}
	label, domain, _ := strings.Cut(apiHost, ".")
	if apiHost != i.Hostname(domain) {
		return Hosts{}, errors.New("the API is not exposed by a Route: set template.exposure.type to Route")
	}
	suffix := label[strings.LastIndex(label, "-"):] + "." + domain
	h := Hosts{Console: "console" + suffix, OAuth: "oauth" + suffix}
	longest := len(h.Console)
	if mode == v1alpha1.AppsRoutesAll {
		apps := "apps" + suffix
		h = Hosts{Console: "console-openshift-console." + apps, OAuth: "oauth-openshift." + apps, Domain: apps}
		longest = validation.DNS1123LabelMaxLength + len("."+apps)
	}
	if excess := longest - validation.DNS1123SubdomainMaxLength; excess > 0 {
		return Hosts{}, fmt.Errorf("the ingress domain has %d characters and %s allows %d: set a shorter ingress-domain in the ConfigMap config-controller", len(domain), mode, len(domain)-excess)
	}
	return h, nil
}

// Enabled reports whether any host is exposed.
func (h Hosts) Enabled() bool { return h.Console != "" }

// ConsoleURL is the address of the web console.
func (h Hosts) ConsoleURL() string { return "https://" + h.Console }

// Issuer is the address of the OAuth server.
func (h Hosts) Issuer() string { return "https://" + h.OAuth }

// Patterns lists the hosts as a certificate names them.
func (h Hosts) Patterns() []string {
	switch {
	case h.Domain != "":
		return []string{"*." + h.Domain}
	case h.Enabled():
		return []string{h.Console, h.OAuth}
	}
	return nil
}

func (h *Hosts) fields() map[string]*string {
	return map[string]*string{"console-host": &h.Console, "oauth-host": &h.OAuth, "apps-domain": &h.Domain}
}

// Data returns the keys for the identity Secret.
func (h Hosts) Data() map[string][]byte {
	data := map[string][]byte{}
	for key, value := range h.fields() {
		if *value != "" {
			data[key] = []byte(*value)
		}
	}
	return data
}

// Load reads the hosts from a mounted identity Secret.
func Load(dir string) (h Hosts, err error) {
	for key, value := range h.fields() {
		raw, err := os.ReadFile(filepath.Join(dir, key))
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return Hosts{}, err
		}
		if *value = strings.TrimSpace(string(raw)); len(validation.IsDNS1123Subdomain(*value)) > 0 {
			return Hosts{}, fmt.Errorf("%s is not a host name", key)
		}
	}
	return h, nil
}
