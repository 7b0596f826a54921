package builds

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

func TestVersionsAreTheModules(t *testing.T) {
	for module, version := range map[string]string{
		"kube/go.mod k8s.io/kubernetes": KubeVersion, "kubevirt/go.mod kubevirt.io/kubevirt": KubeVirtVersion,
		"clusterapi/go.mod " + ClusterAPIModule: ClusterAPIVersion, "olm/go.mod " + registryModule: OPMVersion,
		"operatorsdk/go.mod " + operatorSDKModule: OperatorSDKVersion,
	} {
		file, name, _ := strings.Cut(module, " ")
		text, err := os.ReadFile("../third_party/" + file)
		if err != nil {
			t.Fatal(err)
		}
		match := regexp.MustCompile(regexp.QuoteMeta(name) + ` (v\S+)`).FindSubmatch(text)
		if match == nil || string(match[1]) != version {
			t.Errorf("third_party/%s has %q, not %q", file, match, version)
		}
	}
}

func TestAllBuildsHaveTheSameFlags(t *testing.T) {
	for file, want := range map[string]string{
		"Makefile": "GOFLAGS := " + GoFlags + "\n", "hack/test-env.sh": "GOFLAGS:-" + GoFlags + "}", "DEVELOPMENT.md": `GOFLAGS="` + GoFlags + `"`,
		"hack/release.sh": `GOFLAGS="` + GoFlags + `"`, "hack/publish.sh": `GOFLAGS="` + GoFlags + `"`,
	} {
		text, err := os.ReadFile("../../../" + file)
		if err != nil || !strings.Contains(string(text), want) {
			t.Errorf("%s lacks %q: %v", file, want, err)
		}
	}
}

func TestKeyFollowsFlagsAndFiles(t *testing.T) {
	builder, err := New()
	if err != nil {
		t.Fatal(err)
	}
	keys := map[string]bool{}
	changed := Etcd
	changed.Flags = []string{"-ldflags=-w"}
	for _, p := range []Program{Etcd, changed, Kube} {
		key, err := builder.key(p)
		if err != nil {
			t.Fatal(err)
		}
		keys[key] = true
	}
	if len(keys) != 3 {
		t.Errorf("got %d different keys for three builds", len(keys))
	}
}
