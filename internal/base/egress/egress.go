// Package egress carries a template's proxy, trusted CA and image mirrors from
// the controller to the steps, through the instance's identity Secret.
package egress

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// Keys of the identity Secret. Each is absent when the template does not set it.
const (
	httpProxyKey  = "http-proxy"
	httpsProxyKey = "https-proxy"
	noProxyKey    = "no-proxy"
	mirrorsKey    = "image-mirrors.json"
	// TrustedCAKey is also the key that OpenShift reads in a ConfigMap of trusted certificates.
	TrustedCAKey = "ca-bundle.crt"
)

// ServiceDomains end the names of Services, which no proxy outside their cluster can resolve.
const ServiceDomains = ".svc,.cluster.local"

// Config says how a guest cluster reaches other networks. Zero fields are not configured.
type Config struct {
	Proxy v1alpha1.Proxy
	// TrustedCA holds PEM certificates and nothing else.
	TrustedCA []byte
	Mirrors   []v1alpha1.ImageMirror
}

// HasProxy reports whether a proxy URL is set.
func (c Config) HasProxy() bool { return c.Proxy.HTTPProxy != "" || c.Proxy.HTTPSProxy != "" }

// NoProxy returns the template's exceptions followed by more, without spaces or duplicates.
func (c Config) NoProxy(more ...string) string {
	var all []string
	for _, entry := range slices.Concat(strings.Fields(strings.ReplaceAll(c.Proxy.NoProxy, ",", " ")), more) {
		if entry == "*" {
			return entry // OpenShift and curl accept it only alone
		}
		// OpenShift rejects *.example.com, which means the same as .example.com.
		if entry = strings.ToLower(strings.TrimPrefix(entry, "*")); entry != "" && !slices.Contains(all, entry) {
			all = append(all, entry)
		}
	}
	return strings.Join(all, ",")
}

// Data returns the keys for the identity Secret.
func (c Config) Data() map[string][]byte {
	data := map[string][]byte{}
	for key, value := range map[string]string{
		httpProxyKey: c.Proxy.HTTPProxy, httpsProxyKey: c.Proxy.HTTPSProxy, noProxyKey: c.NoProxy(), TrustedCAKey: string(c.TrustedCA),
	} {
		if value != "" {
			data[key] = []byte(value)
		}
	}
	if len(c.Mirrors) > 0 {
		data[mirrorsKey], _ = json.Marshal(c.Mirrors) // strings always encode
	}
	return data
}

// Size is the number of bytes that Data adds to the identity Secret.
func (c Config) Size() (size int) {
	for _, value := range c.Data() {
		size += len(value)
	}
	return size
}

// FromData is the inverse of Data.
func FromData(data map[string][]byte) (Config, error) {
	c := Config{
		Proxy:     v1alpha1.Proxy{HTTPProxy: string(data[httpProxyKey]), HTTPSProxy: string(data[httpsProxyKey]), NoProxy: string(data[noProxyKey])},
		TrustedCA: data[TrustedCAKey],
	}
	if text := data[mirrorsKey]; len(text) > 0 {
		if err := json.Unmarshal(text, &c.Mirrors); err != nil {
			return Config{}, fmt.Errorf("decode %s: %w", mirrorsKey, err)
		}
	}
	return c, nil
}

// Load reads the directory at which the identity Secret is mounted.
func Load(dir string) (Config, error) {
	data := map[string][]byte{}
	for _, key := range []string{httpProxyKey, httpsProxyKey, noProxyKey, mirrorsKey, TrustedCAKey} {
		value, err := os.ReadFile(filepath.Join(dir, key))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return Config{}, err
		}
		data[key] = value
	}
	return FromData(data)
}
