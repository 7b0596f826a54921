package egress

import (
	"errors"
	"fmt"
	"net/netip"
	"net/url"
	"regexp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/validation"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// maxTrustedCA holds a system's whole trust store, and fits in the identity Secret beside the largest pull secret.
const maxTrustedCA = 384 << 10

// Resolve validates and normalizes a template's settings. ca is the ConfigMap of
// trustedCARef, nil without one. An error starts with the name of the field.
func Resolve(t *v1alpha1.ClusterTemplate, ca *corev1.ConfigMap) (c Config, err error) {
	if t.Proxy != nil {
		c.Proxy = *t.Proxy
		if err := c.checkProxy(); err != nil {
			return Config{}, fmt.Errorf("template.proxy: %w", err)
		}
	}
	if c.Mirrors, err = mergeMirrors(t.ImageMirrors); err != nil {
		return Config{}, fmt.Errorf("template.imageMirrors: %w", err)
	}
	if ca != nil {
		if c.TrustedCA, err = trustedCA(ca); err != nil {
			return Config{}, fmt.Errorf("template.trustedCARef: ConfigMap %s: %w", ca.Name, err)
		}
	}
	return c, nil
}

// checkProxy rejects what would degrade OpenShift's network operator
// (openshift/cluster-network-operator, pkg/controller/proxyconfig/validation.go).
func (c Config) checkProxy() error {
	for _, text := range []string{c.Proxy.HTTPProxy, c.Proxy.HTTPSProxy} {
		if u, err := url.Parse(text); text != "" && (err != nil || u.Hostname() == "") {
			return fmt.Errorf("%q is not a URL; write it as http://proxy.example.com:3128", text)
		}
	}
	if strings.HasPrefix(c.Proxy.HTTPProxy, "https:") {
		return errors.New("httpProxy must start with http://")
	}
	exceptions := c.NoProxy()
	switch {
	case exceptions == "" || exceptions == "*":
		return nil
	case !c.HasProxy():
		return errors.New("noProxy has no effect alone; set httpProxy or httpsProxy")
	}
	for entry := range strings.SplitSeq(exceptions, ",") {
		_, addressErr := netip.ParseAddr(entry)
		_, prefixErr := netip.ParsePrefix(entry)
		domain := strings.TrimSuffix(strings.TrimPrefix(entry, "."), ".")
		if addressErr != nil && prefixErr != nil && len(validation.IsDNS1123Subdomain(domain)) > 0 {
			return fmt.Errorf("noProxy entry %q is not a domain, address or CIDR; write it as .example.com or 10.0.0.0/8, without a port", entry)
		}
	}
	return nil
}

// Mirrors returns the Mirrors of Resolve, or nothing if they are invalid.
func Mirrors(t *v1alpha1.ClusterTemplate) []v1alpha1.ImageMirror {
	mirrors, _ := mergeMirrors(t.ImageMirrors) // Resolve reports the error.
	return mirrors
}

// mergeMirrors returns one entry for each source, in the given order.
func mergeMirrors(given []v1alpha1.ImageMirror) ([]v1alpha1.ImageMirror, error) {
	var merged []v1alpha1.ImageMirror
	for _, entry := range given {
		source, err := location(entry.Source)
		if err != nil {
			return nil, err
		}
		n := slices.IndexFunc(merged, func(m v1alpha1.ImageMirror) bool { return m.Source == source })
		if n < 0 {
			n, merged = len(merged), append(merged, v1alpha1.ImageMirror{Source: source})
		}
		for _, mirror := range entry.Mirrors {
			if mirror, err = location(mirror); err != nil {
				return nil, err
			}
			if !slices.Contains(merged[n].Mirrors, mirror) {
				merged[n].Mirrors = append(merged[n].Mirrors, mirror)
			}
		}
	}
	return merged, nil
}

var locationPattern = regexp.MustCompile(`^([^/:]+)(:[0-9]{1,5})?(/[a-z0-9]+(([._]|__|-+)[a-z0-9]+)*)*$`)

func location(given v1alpha1.ImageLocation) (v1alpha1.ImageLocation, error) {
	text := strings.TrimRight(strings.TrimPrefix(strings.TrimSpace(string(given)), "https://"), "/")
	switch parts := locationPattern.FindStringSubmatch(text); {
	case strings.Contains(text, "@"):
		return "", errors.New("an entry contains @; remove the digest or the credentials")
	case strings.HasPrefix(text, "http://"):
		return "", fmt.Errorf("%q does not use TLS; serve it with https, and add its CA to trustedCARef", given)
	case parts == nil || len(validation.IsDNS1123Subdomain(parts[1])) > 0 || !strings.ContainsAny(parts[1]+parts[2], ".:"):
		return "", fmt.Errorf("%q is not a registry or repository; write it as mirror.example.com:5000/path, "+
			"with its host, in lower case and without tag or wildcard", given)
	}
	return v1alpha1.ImageLocation(text), nil
}

func trustedCA(configMap *corev1.ConfigMap) ([]byte, error) {
	store, err := parseConfigMap(configMap)
	if err != nil {
		return nil, err
	}
	bundle, err := store.encode()
	switch {
	case err != nil:
		return nil, err
	case len(bundle) == 0:
		return nil, errors.New("it holds no certificate; add one in PEM or DER format")
	case len(bundle) > maxTrustedCA:
		return nil, fmt.Errorf("its certificates take %d bytes, and the limit is %d; leave out the public CAs", len(bundle), maxTrustedCA)
	}
	return bundle, nil
}
