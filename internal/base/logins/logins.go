// Package logins chooses a login from a Docker or podman configuration. As with podman, the entry with the longest
// matching path wins: for quay.io/team/app, an entry for quay.io/team is used before one for quay.io.
package logins

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/google/go-containerregistry/pkg/authn"
)

// Config is a config.json of Docker, an auth.json of podman, or the content of a pull secret.
type Config struct {
	Auths       map[string]authn.AuthConfig `json:"auths"`
	CredHelpers map[string]string           `json:"credHelpers"`
}

// Load reads the file that go-containerregistry's default keychain reads. Without a file, the Config is empty.
func Load() (Config, error) {
	var config Config
	for _, file := range candidates() {
		raw, err := os.ReadFile(file)
		if err != nil {
			continue
		}
		text := strings.TrimSpace(string(raw))
		err = json.Unmarshal([]byte(cmp.Or(text, "{}")), &config)
		if err != nil {
			return Config{}, fmt.Errorf("read the logins in %s: %w", file, err)
		}
		break
	}
	return config, nil
}

func candidates() []string {
	home, _ := os.UserHomeDir()
	below := func(dir, name string) string {
		if dir == "" {
			return ""
		}
		return filepath.Join(dir, name)
	}
	return []string{
		below(cmp.Or(os.Getenv("DOCKER_CONFIG"), below(home, ".docker")), "config.json"),
		os.Getenv("REGISTRY_AUTH_FILE"),
		below(os.Getenv("XDG_RUNTIME_DIR"), "containers/auth.json"),
		below(cmp.Or(os.Getenv("XDG_CONFIG_HOME"), below(home, ".config")), "containers/auth.json"),
	}
}

// Match returns the key in Auths that applies to an address of the form HOST[:PORT][/PATH].
// The host and the port must be the same, and paths are compared by whole segments.
func (c Config) Match(address string) (key string, found bool) {
	address, longest := normalize(address), 0
	for _, candidate := range slices.Sorted(maps.Keys(c.Auths)) {
		scope := normalize(candidate)
		applies := strings.HasPrefix(address+"/", scope+"/")
		// Of two spellings of one scope, the plain one wins, as it does with Docker and podman.
		better := len(scope) > longest || len(scope) == longest && candidate == scope
		if applies && better {
			key, longest, found = candidate, len(scope), true
		}
	}
	return key, found
}

// normalize removes the differences between the ways in which tools and users write one address.
func normalize(address string) string {
	address = strings.TrimPrefix(strings.TrimPrefix(address, "https://"), "http://")
	host, path, _ := strings.Cut(address, "/")
	host, path = strings.TrimSuffix(strings.ToLower(host), ":443"), strings.Trim(path, "/")
	if host == "index.docker.io" || host == "registry-1.docker.io" {
		host = "docker.io"
	}
	if path == "" || path == "v1" || path == "v2" { // Older clients stored the URL of the registry's API.
		return host
	}
	return host + "/" + path
}
