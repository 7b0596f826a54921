package secrets

import (
	"bytes"
	"encoding/base64"
	"encoding/json"

	corev1 "k8s.io/api/core/v1"

	"opdev.io/guestcluster/internal/base/savedtext"
	"opdev.io/guestcluster/pkg/plan"
)

// PullSecret returns a .dockerconfigjson in which each registry has auth or credsStore.
// One that is stored in that form keeps its bytes, which are part of a pool's inputsHash.
func PullSecret(secret *corev1.Secret) Input {
	return find(secret, parsePullSecret, corev1.DockerConfigJsonKey, corev1.DockerConfigKey)
}

func parsePullSecret(key string, stored []byte) Input {
	value := stored
	if plan.PullSecretProblem(value) != "" {
		value = normalizeConfig(stored)
	}
	if problem := plan.PullSecretProblem(value); problem != "" {
		return Input{Problem: "has no pull secret under key " + key + ": " + problem}
	}
	return Input{Value: value, Stored: stored}
}

type dockerConfig struct {
	Auths map[string]login `json:"auths"`
}

type login struct {
	Auth          string `json:"auth,omitempty"`
	Username      string `json:"username,omitempty"`
	Password      string `json:"password,omitempty"`
	Email         string `json:"email,omitempty"`
	IdentityToken string `json:"identitytoken,omitempty"`
	CredsStore    string `json:"credsStore,omitempty"`
}

// normalizeConfig returns the decoded text if it is in no known format.
func normalizeConfig(stored []byte) []byte {
	text := bytes.TrimSpace(savedtext.Normalize(stored))
	if decoded, err := base64.StdEncoding.DecodeString(string(text)); err == nil { // data pasted into stringData
		text = savedtext.Normalize(decoded)
	}
	var config dockerConfig
	err := json.Unmarshal(text, &config)
	if err == nil && config.Auths == nil { // a .dockercfg has the registries at the top level
		err = json.Unmarshal(text, &config.Auths)
	}
	if err != nil {
		return text
	}
	for registry, l := range config.Auths {
		config.Auths[registry] = l.withAuth()
	}
	normalized, err := json.Marshal(config)
	if err != nil {
		return text
	}
	return normalized
}

// withAuth converts what the kubelet accepts to the padded auth that OpenShift needs.
func (l login) withAuth() login {
	if l.Auth == "" && l.Username != "" && l.Password != "" {
		l.Auth = base64.StdEncoding.EncodeToString([]byte(l.Username + ":" + l.Password))
	} else if plain, err := base64.RawStdEncoding.DecodeString(l.Auth); err == nil {
		l.Auth = base64.StdEncoding.EncodeToString(plain)
	}
	l.Username, l.Password = "", ""
	return l
}
