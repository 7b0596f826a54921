package ci

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/util/version"
	"sigs.k8s.io/yaml"
)

const root = "../.."

type step struct {
	Uses string            `json:"uses"`
	Run  string            `json:"run"`
	Env  map[string]string `json:"env"`
}

type workflow struct {
	Permissions map[string]string `json:"permissions"`
	Jobs        map[string]struct {
		Uses        string            `json:"uses"`
		If          string            `json:"if"`
		Needs       string            `json:"needs"`
		Env         map[string]string `json:"env"`
		Permissions map[string]string `json:"permissions"`
		Timeout     int               `json:"timeout-minutes"`
		Steps       []step            `json:"steps"`
		Strategy    struct {
			Matrix struct {
				Target  []string `json:"target"`
				Stages  []string `json:"stages"`
				Include []struct {
					Kubernetes string `json:"kubernetes"`
					Image      string `json:"image"`
					Guest      bool   `json:"guest"`
				} `json:"include"`
			} `json:"matrix"`
		} `json:"strategy"`
	} `json:"jobs"`
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func read(t *testing.T, path ...string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(path...))
	must(t, err)
	return string(text)
}

// find returns what the pattern's group matches first in a file of the checkout.
func find(t *testing.T, file, pattern string) string {
	t.Helper()
	match := regexp.MustCompile(pattern).FindStringSubmatch(read(t, root, file))
	if match == nil {
		t.Fatalf("%s has nothing that matches %s", file, pattern)
	}
	return match[1]
}

// actionlint checks the syntax, in make verify.
func TestWorkflowsOnlyCallMakeTargets(t *testing.T) {
	files, _ := filepath.Glob(root + "/.github/workflows/*")
	if len(files) == 0 {
		t.Fatal("found no workflow")
	}
	makefile := read(t, root, "Makefile")
	for _, file := range files {
		var w workflow
		must(t, yaml.Unmarshal([]byte(read(t, file)), &w))
		if len(w.Permissions) != 1 || w.Permissions["contents"] != "read" {
			t.Errorf("%s gives each job the permissions %v", file, w.Permissions)
		}
		for name, job := range w.Jobs {
			if job.Uses == "" && job.Timeout == 0 {
				t.Errorf("%s: job %s has no timeout", file, name)
			}
			for _, s := range job.Steps {
				target, isMake := strings.CutPrefix(s.Run, "make ")
				if !isMake {
					if s.Run != "" {
						t.Errorf("%s: move this into a make target: %s", file, s.Run)
					}
					continue
				}
				inner := strings.ReplaceAll(s.Env["TARGETS"], "${{ matrix.target }}", strings.Join(job.Strategy.Matrix.Target, " "))
				for _, target := range append(strings.Fields(inner), target) {
					isVariable := strings.Contains(target, "=")
					if !isVariable && !strings.Contains(makefile, "\n"+target+":") {
						t.Errorf("%s: %q is not a make target", file, target)
					}
				}
			}
		}
	}
}

func TestReadmeRunsOnEverySupportedKubernetes(t *testing.T) {
	var w workflow
	must(t, yaml.Unmarshal([]byte(read(t, root, ".github/workflows/readme.yml")), &w))
	oldest := version.MustParse(find(t, "config/500-controller.yaml", `KUBERNETES_MIN_VERSION\s+value: (\S+)`))
	oldestGuest := version.MustParse(find(t, "internal/host/kubeadm/cluster.go", `OldestVersion = "(.*)"`))
	pinned, unchanged := find(t, "README.md", `--image (kindest/node:\S+)`), false
	for i, entry := range w.Jobs["kind"].Strategy.Matrix.Include {
		minor := oldest.Minor() + uint(i)
		want := fmt.Sprintf("1.%d", minor)
		if image := cmp.Or(entry.Image, pinned); entry.Kubernetes != want || !strings.HasPrefix(image, "kindest/node:v"+want+".") {
			t.Errorf("entry %d is Kubernetes %s from %s, want %s", i, entry.Kubernetes, image, want)
		}
		if entry.Image != "" && entry.Guest != (minor >= oldestGuest.Minor()) {
			t.Errorf("Kubernetes %s has guest: %t, but guests start at %s", want, entry.Guest, oldestGuest)
		}
		unchanged = unchanged || entry.Image == ""
	}
	if !unchanged {
		t.Error("no entry runs the README with its own image")
	}
}

func TestTheWeeklyJobsRunEveryStageOnce(t *testing.T) {
	got := strings.Fields(strings.Join(readWorkflow(t, "test-all.yml").Jobs["test-all"].Strategy.Matrix.Stages, " "))
	want := strings.Fields(find(t, "hack/test.sh", `\nall\) stages=\((.*)\)`))
	slices.Sort(got)
	slices.Sort(want)
	if !slices.Equal(got, want) {
		t.Errorf("the jobs run %v, want %v", got, want)
	}
}
