package logins

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-containerregistry/pkg/authn"
	"github.com/google/go-containerregistry/pkg/name"
	"pgregory.net/rapid"
)

// isolate hides the logins of whoever runs the test, and returns the new home directory.
func isolate(t *testing.T) string {
	for _, variable := range []string{
		"DOCKER_CONFIG", "DOCKER_AUTH_CONFIG", "REGISTRY_AUTH_FILE", "XDG_RUNTIME_DIR", "XDG_CONFIG_HOME",
	} {
		t.Setenv(variable, "")
	}
	home := t.TempDir()
	t.Setenv("HOME", home)
	return home
}

func write(t *testing.T, file, text string) {
	t.Helper()
	err := os.MkdirAll(filepath.Dir(file), 0o700)
	if err == nil {
		err = os.WriteFile(file, []byte(text), 0o700)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// auths returns entries in which the name of the user is the key.
func auths(keys ...string) string {
	var entries []string
	for _, key := range keys {
		entries = append(entries, fmt.Sprintf(`%q: {"username": %[1]q, "password": "secret"}`, key))
	}
	return `"auths": {` + strings.Join(entries, ", ") + "}"
}

func wantUser(t *testing.T, image, want string) {
	t.Helper()
	repository, err := name.NewRepository(image)
	if err != nil {
		t.Fatal(err)
	}
	authenticator, err := Keychain{}.Resolve(repository)
	if err != nil {
		t.Fatal(err)
	}
	login, err := authenticator.Authorization()
	if err != nil || login.Username != want {
		t.Errorf("%s gets the login of %q, want %q: %v", image, login.Username, want, err)
	}
}

func TestTheLongestPathWins(t *testing.T) {
	home := isolate(t)
	t.Setenv("DOCKER_CONFIG", home)
	write(t, filepath.Join(home, "config.json"), "{"+auths(
		"quay.io", "https://quay.io", "quay.io/team", "quay.io/team/sub/", "quay.io/team/sub/app", "quay.io:8443/team",
		"docker.io", "docker.io/team", "https://old.test/v1/", "old.test/team", "https://url.test:443/team", "one.test/a",
	)+"}")
	for image, want := range map[string]string{
		"quay.io/team/app":       "quay.io/team",
		"quay.io/team/sub/other": "quay.io/team/sub/",
		"quay.io/team/sub/app":   "quay.io/team/sub/app",
		"quay.io/teamwork/app":   "quay.io",
		"quay.io:8443/team/app":  "quay.io:8443/team",
		"quay.io:5000/team/app":  "",
		"quay.io.test/team/app":  "",
		"docker.io/team/app":     "docker.io/team",
		"docker.io/other/app":    "docker.io",
		"old.test/other/app":     "https://old.test/v1/",
		"url.test/team/app":      "https://url.test:443/team",
		"one.test/b/app":         "one.test/a", // Docker uses any entry of the host.
	} {
		wantUser(t, image, want)
	}
}

func TestEachPlaceOfTheFileIsRead(t *testing.T) {
	for _, place := range []struct{ variable, value, file string }{
		{"DOCKER_CONFIG", "docker", "docker/config.json"},
		{"REGISTRY_AUTH_FILE", "auth.json", "auth.json"},
		{"XDG_RUNTIME_DIR", "run", "run/containers/auth.json"},
		{"XDG_CONFIG_HOME", "config", "config/containers/auth.json"},
		{"HOME", "", ".config/containers/auth.json"},
	} {
		home := isolate(t)
		t.Setenv(place.variable, filepath.Join(home, place.value))
		write(t, filepath.Join(home, place.file), "{"+auths("quay.io", "quay.io/team")+"}")
		wantUser(t, "quay.io/team/app", "quay.io/team")
	}
}

func TestCredentialHelpersTakePrecedence(t *testing.T) {
	home := isolate(t)
	t.Setenv("DOCKER_CONFIG", home)
	t.Setenv("PATH", home)
	write(t, filepath.Join(home, "docker-credential-test"), `#!/bin/sh
read -r key
[ "$key" = quay.io ] || { echo credentials not found in native keychain; exit 1; }
echo '{"Username": "helper", "Secret": "secret"}'`)
	for config, want := range map[string]string{
		`"credHelpers": {"quay.io": "test"}, ` + auths("https://quay.io"): "helper",
		`"credsStore": "test", "auths": {"quay.io": {}}`:                  "helper",
		`"credsStore": "test", "auths": {"https://quay.io": {}}`:          "helper",
		`"credsStore": "test", ` + auths("quay.io"):                       "helper",
		`"credsStore": "test", ` + auths("quay.io/team"):                  "quay.io/team",
	} {
		write(t, filepath.Join(home, "config.json"), "{"+config+"}")
		wantUser(t, "quay.io/team/app", want)
	}
}

func TestMatchAgreesWithAWalkUpThePath(t *testing.T) {
	address := rapid.StringMatching(`(a|aa)(:1)?(/(b|bb)){0,3}`)
	rapid.Check(t, func(t *rapid.T) {
		config := Config{Auths: rapid.MapOf(address, rapid.Just(authn.AuthConfig{})).Draw(t, "auths")}
		target := address.Draw(t, "target")
		want := target
		for _, has := config.Auths[want]; !has && want != ""; _, has = config.Auths[want] {
			want = want[:max(strings.LastIndex(want, "/"), 0)]
		}
		got, found := config.Match(target)
		if got != want || found != (want != "") {
			t.Fatalf("got %q, want %q", got, want)
		}
	})
}
