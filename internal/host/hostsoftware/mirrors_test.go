package hostsoftware

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func TestRegistryHosts(t *testing.T) {
	type locations = []v1alpha1.ImageLocation
	got, err := RegistryHosts([]v1alpha1.ImageMirror{
		{Source: "docker.io", Mirrors: locations{"b.example.com:5000", "a.example.com/hub"}},
		{Source: "quay.io/one", Mirrors: locations{"a.example.com/quay/one"}},
		{Source: "quay.io/two", Mirrors: locations{"a.example.com/quay/two"}},
	})
	const settings = "\ncapabilities = [\"pull\", \"resolve\"]\noverride_path = true\n"
	want := map[string]string{
		"docker.io": `[host."https://b.example.com:5000/v2"]` + settings + `[host."https://a.example.com/v2/hub"]` + settings,
		"quay.io":   `[host."https://a.example.com/v2/quay"]` + settings,
	}
	if diff := cmp.Diff(want, got); err != nil || diff != "" {
		t.Errorf("%v (-want +got):\n%s", err, diff)
	}
	_, err = RegistryHosts([]v1alpha1.ImageMirror{{Source: "quay.io/one", Mirrors: locations{"a.example.com/someone"}}})
	if err == nil || !strings.Contains(err.Error(), "ends in /one") {
		t.Errorf("a renamed repository gives %v", err)
	}
}

func TestMirrorsAreAskedWhereTheyServe(t *testing.T) {
	for mirror, want := range map[v1alpha1.ImageLocation][]string{
		// The first URL is that of a project named v2.
		"harbor.example.com/v2/hub": {"https://harbor.example.com/v2/v2/hub", "https://harbor.example.com/v2/hub"},
		"cache.example.com/v2":      {"https://cache.example.com/v2/v2", "https://cache.example.com/v2"},
		"cache.example.com/v2beta":  {"https://cache.example.com/v2/v2beta"},
		"cache.example.com/a/v2":    {"https://cache.example.com/v2/a/v2"},
		"docker.io/company":         {"https://registry-1.docker.io/v2/company"},
	} {
		files, err := RegistryHosts([]v1alpha1.ImageMirror{{Source: "quay.io", Mirrors: []v1alpha1.ImageLocation{mirror}}})
		got := regexp.MustCompile(`https://[^"]+`).FindAllString(files["quay.io"], -1)
		if err != nil || !slices.Equal(got, want) {
			t.Errorf("%s: got %q, %v; want %q", mirror, got, err, want)
		}
	}
}
