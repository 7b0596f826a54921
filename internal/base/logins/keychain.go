package logins

import "github.com/google/go-containerregistry/pkg/authn"

// Keychain is go-containerregistry's default keychain, except that the longest matching path wins.
type Keychain struct{}

// Resolve implements authn.Keychain.
func (Keychain) Resolve(target authn.Resource) (authn.Authenticator, error) {
	// If the file is malformed, nothing matches, and the default keychain reports the mistake.
	config, _ := Load()
	key, found := config.Match(target.String())
	if !found || config.CredHelpers[target.RegistryStr()] != "" {
		return authn.DefaultKeychain.Resolve(target)
	}
	// A credential store or DOCKER_AUTH_CONFIG takes precedence over the password in the file.
	stored, err := authn.DefaultKeychain.Resolve(exactKey(key))
	if err != nil || stored != authn.Anonymous {
		return stored, err
	}
	if config.Auths[key].Password == "" {
		return authn.DefaultKeychain.Resolve(target)
	}
	return authn.FromConfig(config.Auths[key]), nil
}

// exactKey makes the default keychain look up one entry.
type exactKey string

func (k exactKey) String() string      { return string(k) }
func (k exactKey) RegistryStr() string { return string(k) }
