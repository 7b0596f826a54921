package secrets

import (
	"encoding/base64"
	"encoding/json"
	"maps"
	"slices"
	"strings"
)

const dockerHub = "docker.io"

// Login returns the user and password that the result of PullSecret has for an image, or empty strings.
// The entry with the longest path that contains the repository applies, as in containers-auth.json(5).
func Login(pullSecret []byte, image string) (user, password string) {
	var config dockerConfig
	if json.Unmarshal(pullSecret, &config) != nil {
		return "", ""
	}
	repository, longest := repositoryOf(image)+"/", 0
	for _, key := range slices.Sorted(maps.Keys(config.Auths)) {
		plain, err := base64.StdEncoding.DecodeString(config.Auths[key].Auth)
		name, secret, complete := strings.Cut(string(plain), ":")
		if err != nil || !complete {
			continue
		}
		if scope := scopeOf(key) + "/"; len(scope) > longest && strings.HasPrefix(repository, scope) {
			user, password, longest = name, secret, len(scope)
		}
	}
	return user, password
}

// repositoryOf removes the tag and the digest of an image, and adds the default registry.
func repositoryOf(image string) string {
	image, _, _ = strings.Cut(image, "@")
	if colon := strings.LastIndex(image, ":"); colon > strings.LastIndex(image, "/") {
		image = image[:colon]
	}
	first, _, nested := strings.Cut(image, "/")
	namesRegistry := strings.ContainsAny(first, ".:") || first == "localhost"
	if !nested || !namesRegistry {
		return dockerHub + "/" + image
	}
	return withoutAlias(image)
}

// scopeOf gives a registry, or a path in one, a single spelling. In a URL such as https://index.docker.io/v1/, only the host counts.
func scopeOf(key string) string {
	_, address, isURL := strings.Cut(key, "://")
	if isURL {
		key, _, _ = strings.Cut(address, "/")
	}
	return withoutAlias(key)
}

func withoutAlias(name string) string {
	host, path, _ := strings.Cut(name, "/")
	if host == "index."+dockerHub || host == "registry-1."+dockerHub {
		host = dockerHub
	}
	return strings.TrimSuffix(host+"/"+path, "/")
}
