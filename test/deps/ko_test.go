package deps

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"sigs.k8s.io/yaml"
)

// kubectl guestcluster check compares step images, so neither the commit nor the use of make may change that image.
func TestKoStampsOnlyTheController(t *testing.T) {
	type build struct {
		Main    string
		Ldflags []string
	}
	type config struct {
		DefaultFlags, DefaultLdflags []string
		Builds                       []build
	}
	var got config
	text, err := os.ReadFile("../../.ko.yaml")
	if err != nil {
		t.Fatal(err)
	}
	if err := yaml.Unmarshal(text, &got); err != nil {
		t.Fatal(err)
	}
	makefile, err := os.ReadFile("../../Makefile")
	if err != nil {
		t.Fatal(err)
	}
	goFlags := regexp.MustCompile(`export GOFLAGS := (.*)`).FindSubmatch(makefile)
	setVersion := regexp.MustCompile(`-X \S+\.version=`).Find(makefile)
	if goFlags == nil || setVersion == nil {
		t.Fatal("the Makefile lacks GOFLAGS or the linker's flag for the version")
	}

	passedByKo := func(flag string) bool { return flag == "-trimpath" || strings.HasPrefix(flag, "-ldflags=") }
	want := config{
		DefaultFlags:   slices.DeleteFunc(strings.Fields(string(goFlags[1])), passedByKo),
		DefaultLdflags: []string{"-s", "-w"},
		// ko always defines the values of .Git, but fails on a value of .Env that is not set.
		Builds: []build{{"./cmd/controller", []string{"-s", "-w", string(setVersion) + "{{.Git.FullCommit}}"}}},
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf(".ko.yaml (-want +got):\n%s", diff)
	}
}
