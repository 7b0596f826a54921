package secrets

import (
	"encoding/base64"
	"fmt"
	"strings"
	"testing"
)

// logins has an entry for each key, whose user is the key without its colons.
func logins(keys ...string) []byte {
	var entries []string
	for _, key := range keys {
		auth := base64.StdEncoding.EncodeToString([]byte(strings.ReplaceAll(key, ":", "") + ":pass:word"))
		entries = append(entries, fmt.Sprintf(`%q: {"auth": %q}`, key, auth))
	}
	return []byte(`{"auths": {"store.test": {"credsStore": "x"}, ` + strings.Join(entries, ", ") + "}}")
}

func TestLogin(t *testing.T) {
	config := logins("quay.io", "quay.io/team", "quay.io/team/crc", "mirror.test:5000", "https://index.docker.io/v1/")
	for image, want := range map[string]string{
		"quay.io/other/crc:1":         "quay.io",
		"quay.io/teammate/crc":        "quay.io",
		"quay.io/team/disk:1":         "quay.io/team",
		"quay.io/team/crc:1@sha256:0": "quay.io/team/crc",
		"mirror.test:5000/crc:1":      "mirror.test5000",
		"team/crc:1":                  "https//index.docker.io/v1/",
		"docker.io/team/crc":          "https//index.docker.io/v1/",
		"mirror.test/crc":             "",
		"quay.io.example.com/crc":     "",
		"store.test/crc":              "",
	} {
		user, password := Login(config, image)
		if user != want || (password == "pass:word") != (want != "") {
			t.Errorf("%s: got %q and %q, want user %q", image, user, password, want)
		}
	}
}

// A login goes to no other registry than its own.
func FuzzLogin(f *testing.F) {
	f.Add("quay.io/team/crc:1", logins("quay.io"))
	f.Add("quay.io@example.com/crc", []byte(`{"auths": {"": {"auth": "Og=="}}}`))
	f.Fuzz(func(t *testing.T, image string, config []byte) {
		Login(config, image)
		if user, _ := Login(logins("quay.io"), image); user != "" && !strings.HasPrefix(image, "quay.io/") {
			t.Errorf("%q gets the login of quay.io", image)
		}
	})
}
