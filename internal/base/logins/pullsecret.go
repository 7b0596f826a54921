package logins

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/distribution/reference"
	"github.com/google/go-containerregistry/pkg/authn"
)

// FromPullSecret returns the entries of a .dockerconfigjson that have a user name. It leaves out malformed entries,
// so that a mistake in one of them does not hide the others.
func FromPullSecret(pullSecret []byte) Config {
	var stored struct {
		Auths map[string]json.RawMessage `json:"auths"`
	}
	_ = json.Unmarshal(pullSecret, &stored) // The code that reads the Secret reports malformed JSON.
	config := Config{Auths: map[string]authn.AuthConfig{}}
	for key, entry := range stored.Auths {
		var login authn.AuthConfig
		err := json.Unmarshal(entry, &login)
		if err == nil && login.Username != "" {
			config.Auths[key] = login
		}
	}
	return config
}

// ForImage returns the login for an image, which is empty if no entry applies.
func (c Config) ForImage(image string) authn.AuthConfig {
	repository, err := reference.ParseNormalizedNamed(image)
	if err != nil {
		return authn.AuthConfig{}
	}
	key, found := c.Match(repository.Name())
	if found {
		return c.Auths[key]
	}
	// Docker and podman use a key that is written as a URL for its whole registry, whatever its path is.
	for _, key := range slices.Sorted(maps.Keys(c.Auths)) {
		host, _, _ := strings.Cut(normalize(key), "/")
		if strings.Contains(key, "://") && host == normalize(reference.Domain(repository)) {
			return c.Auths[key]
		}
	}
	return authn.AuthConfig{}
}
