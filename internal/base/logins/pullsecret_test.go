package logins

import (
	"encoding/base64"
	"fmt"
	"strings"
	"testing"
)

// pullSecretWith has two unusable entries, and one for each key, whose user is the key without its colons.
func pullSecretWith(keys ...string) []byte {
	entries := []string{`"store.test": {"credsStore": "x"}`, `"quay.io/broken": {"auth": "?"}`}
	for _, key := range keys {
		auth := base64.StdEncoding.EncodeToString([]byte(strings.ReplaceAll(key, ":", "") + ":pass:word"))
		entries = append(entries, fmt.Sprintf(`%q: {"auth": %q}`, key, auth))
	}
	return []byte(`{"auths": {` + strings.Join(entries, ", ") + "}}")
}

func TestForImage(t *testing.T) {
	config := FromPullSecret(pullSecretWith("quay.io", "quay.io/team", "quay.io/team/crc", "mirror.test:5000",
		"https://index.docker.io/v1/", "https://harbor.test/a", "https://harbor.test/b", "nexus.test/a"))
	digest := "@sha256:" + strings.Repeat("0", 64)
	for image, want := range map[string]string{
		"quay.io/other/crc:1":         "quay.io",
		"quay.io/teammate/crc":        "quay.io",
		"quay.io/broken/crc":          "quay.io",
		"quay.io/team/disk:1":         "quay.io/team",
		"quay.io/team/crc:1" + digest: "quay.io/team/crc",
		"mirror.test:5000/crc:1":      "mirror.test5000",
		"mirror.test:5000/c:1":        "mirror.test5000",
		"team/crc:1":                  "https//index.docker.io/v1/",
		"docker.io/team/crc":          "https//index.docker.io/v1/",
		"harbor.test/b/crc":           "https//harbor.test/b",
		"harbor.test/other/crc":       "https//harbor.test/a",
		"nexus.test/other/crc":        "",
		"mirror.test/crc":             "",
		"quay.io.example.com/crc":     "",
		"store.test/crc":              "",
	} {
		login := config.ForImage(image)
		if login.Username != want || (login.Password == "pass:word") != (want != "") {
			t.Errorf("%s: got %q and %q, want user %q", image, login.Username, login.Password, want)
		}
	}
}

// A login goes to no other registry than its own.
func FuzzForImage(f *testing.F) {
	f.Add("quay.io/team/crc:1", pullSecretWith("quay.io"))
	f.Add("quay.io@example.com/crc", []byte(`{"auths": {"": {"auth": "Og=="}}}`))
	f.Fuzz(func(t *testing.T, image string, pullSecret []byte) {
		FromPullSecret(pullSecret).ForImage(image)
		login := FromPullSecret(pullSecretWith("quay.io")).ForImage(image)
		host, _, _ := strings.Cut(strings.ToLower(image), "/")
		if login.Username != "" && strings.TrimSuffix(host, ":443") != "quay.io" {
			t.Errorf("%q gets the login of quay.io", image)
		}
	})
}
