package hostsoftware

import (
	"encoding/base64"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/pelletier/go-toml/v2"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// sentLogins returns the login of each table that has one, as containerd would decode the files.
// The keys are the registry and the table's URL. A header outside the tables would be the source's, and fails the test.
func sentLogins(t *testing.T, mirrors []v1alpha1.ImageMirror, imageRepository string, find FindLogin) map[string]string {
	t.Helper()
	files, logins, err := RegistryLogins(mirrors, imageRepository, find)
	if err != nil {
		t.Fatal(err)
	}
	sent := map[string]string{}
	for registry, text := range AddLogins(files, logins) {
		var file struct {
			Header map[string]string
			Host   map[string]struct{ Header map[string]string }
		}
		err := toml.Unmarshal([]byte(text), &file)
		if err != nil || file.Header != nil {
			t.Fatalf("%v:\n%s", err, text)
		}
		if strings.Contains(files[registry], "Basic") {
			t.Fatalf("the job has a login:\n%s", files[registry])
		}
		for url, table := range file.Host {
			login, _ := base64.StdEncoding.DecodeString(strings.TrimPrefix(table.Header["Authorization"], "Basic "))
			if len(login) > 0 {
				sent[registry+" "+url] = string(login)
			}
		}
	}
	return sent
}

func mirrored(source v1alpha1.ImageLocation, mirrors ...v1alpha1.ImageLocation) []v1alpha1.ImageMirror {
	return []v1alpha1.ImageMirror{{Source: source, Mirrors: mirrors}}
}

func TestEachTableGetsItsOwnLogin(t *testing.T) {
	logins := map[string]string{
		"docker.io": "source:1", "a.io/hub": "hub:\"2\n", "a.io/q/one": "one:3", "a.io/q/two": "two:4",
		"a.io/v2/own": "own:5", "b.io/k8s": "k8s:6", "company": "company:7",
	}
	for name, tt := range map[string]struct {
		mirrors         []v1alpha1.ImageMirror
		imageRepository string
		want            map[string]string
	}{
		"neither the source nor another mirror gets it": {
			mirrored("docker.io", "c.io", "a.io/hub", "d.io"), "c.io/k8s",
			map[string]string{"docker.io https://a.io/v2/hub": "hub:\"2\n"}},
		"two repositories share a server": {
			append(mirrored("quay.io/one", "a.io/q/one"), mirrored("quay.io/two", "a.io/q/two")...), "",
			map[string]string{"quay.io https://a.io/v2/q": "one:3", "quay.io https://a.io/v2/q/": "two:4"}},
		"the mirror has the prefix of the API": {
			mirrored("quay.io", "a.io/v2/hub"), "",
			map[string]string{"quay.io https://a.io/v2/hub": "hub:\"2\n"}},
		"the login has that prefix too": {
			mirrored("quay.io", "a.io/v2/own"), "",
			map[string]string{"quay.io https://a.io/v2/v2/own": "own:5", "quay.io https://a.io/v2/own": "own:5"}},
		"the imageRepository has a mirror": {
			mirrored("b.io", "a.io/hub"), "b.io/k8s",
			map[string]string{"b.io https://a.io/v2/hub": "hub:\"2\n", "b.io https://b.io/v2": "k8s:6"}},
		"the imageRepository is on Docker Hub": {
			nil, "company", map[string]string{"docker.io https://registry-1.docker.io/v2": "company:7"}},
	} {
		got := sentLogins(t, tt.mirrors, tt.imageRepository, func(location string) string { return logins[location] })
		diff := cmp.Diff(tt.want, got)
		if diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}

func TestALoginGoesOnlyToItsServer(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	pick := func(from ...string) string { return from[random.IntN(len(from))] }
	server := func() string { return pick("a.io", "a.io:5000", "b.a.io", "c.io") }
	// Each login names the location for which it was found.
	find := func(location string) string { return location + "/:password" }
	for range 500 {
		var mirrors []v1alpha1.ImageMirror
		for range 1 + random.IntN(5) {
			repository := pick("", "/one", "/two")
			mirror := server() + pick("", "/hub", "/v2", "/v2/hub") + repository
			mirrors = append(mirrors, mirrored(v1alpha1.ImageLocation(server()+repository), v1alpha1.ImageLocation(mirror))...)
		}
		sent := sentLogins(t, mirrors, server()+"/k8s", find)
		if len(sent) == 0 {
			t.Fatalf("%v has no login", mirrors)
		}
		for table, login := range sent {
			owner, _, _ := strings.Cut(login, "/")
			if !strings.Contains(table, fmt.Sprintf(" https://%s/", owner)) {
				t.Fatalf("%s has the login %s", table, login)
			}
		}
	}
}
