package hostsoftware

import (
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
