package ci

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"
)

func readWorkflow(t *testing.T, name string) workflow {
	t.Helper()
	var w workflow
	must(t, yaml.Unmarshal([]byte(read(t, root, ".github/workflows", name)), &w))
	return w
}

// outline returns the command, or else the action without its version, of each step on a line of its own.
func outline(steps []step) string {
	var text strings.Builder
	for _, s := range steps {
		action, _, _ := strings.Cut(s.Uses, "@")
		text.WriteString(s.Run + action + "\n")
	}
	return text.String()
}

func TestActionsArePinnedAndUpdated(t *testing.T) {
	pinned := regexp.MustCompile(`^(\./.*|\S+@[0-9a-f]{40} # v\d+\.\d+\.\d+)$`)
	files, _ := filepath.Glob(root + "/.github/workflows/*")
	for _, file := range files {
		for _, match := range regexp.MustCompile(`uses: (.*)`).FindAllStringSubmatch(read(t, file), -1) {
			if !pinned.MatchString(match[1]) {
				t.Errorf("%s: write %s as NAME@COMMIT # VERSION", file, match[1])
			}
		}
	}
	for _, ecosystem := range []string{"github-actions", "gomod"} {
		find(t, ".github/dependabot.yml", `package-ecosystem: (`+ecosystem+`)\n`)
	}
}

func TestTrialBuildsAReleaseAndCannotPublish(t *testing.T) {
	find(t, ".github/workflows/release.yml", `\n  (workflow_dispatch):`)
	jobs := readWorkflow(t, "release.yml").Jobs
	for name, job := range jobs {
		for scope, access := range job.Permissions {
			if access == "write" && job.If != "${{ github.event_name == 'push' }}" {
				t.Errorf("in a trial, job %s may write %s", name, scope)
			}
		}
	}
	trial := jobs["trial"]
	isLocal := strings.HasPrefix(trial.Env["KO_DOCKER_REPO"], "localhost:")
	if !isLocal || !strings.HasSuffix(outline(trial.Steps), "make ci-trial-tag\nmake release\nmake publish-packages\n") {
		t.Errorf("the trial does not push a release and its packages to a registry of its own: %+v", trial)
	}
}

func TestATagWaitsForTheGateAndTheWeeklyResult(t *testing.T) {
	jobs := readWorkflow(t, "release.yml").Jobs
	gate := jobs[jobs["release"].Needs]
	if !slices.Contains(gate.Strategy.Matrix.Target, "test-release") {
		t.Errorf("a release waits only for %v", gate.Strategy.Matrix.Target)
	}
	before := outline(jobs[gate.Needs].Steps)
	if !strings.Contains(before, "make ci-weekly-result\n") {
		t.Errorf("the steps before the gate are:\n%s", before)
	}
}

func TestReleaseIsAttestedBeforeItIsPublished(t *testing.T) {
	job := readWorkflow(t, "release.yml").Jobs["release"]
	const want = "make release\nmake publish-packages\nactions/attest\nmake publish\n"
	got := outline(job.Steps)
	if !strings.HasSuffix(got, want) {
		t.Fatalf("the steps are:\n%swant these at the end:\n%s", got, want)
	}
	if job.Permissions["id-token"] != "write" || job.Permissions["attestations"] != "write" {
		t.Errorf("the permissions %v do not allow an attestation", job.Permissions)
	}
	attested := find(t, ".github/workflows/release.yml", `subject-checksums: (\S+)`)
	written := find(t, "Makefile", `hack/publish.sh packages (\S+)`)
	if attested != written {
		t.Errorf("the workflow attests %s, but make writes %s", attested, written)
	}
}

func TestPublishedReleaseIsInstalledWithoutALogin(t *testing.T) {
	job := readWorkflow(t, "release.yml").Jobs["lease"]
	got := outline(job.Steps)
	hasLogin := strings.Contains(got, "login") || job.Permissions["packages"] != ""
	if job.Needs != "release" || hasLogin || !strings.HasSuffix(got, "make test-published\n") {
		t.Errorf("got %+v", job)
	}
}

func TestEveryCommitIsBuiltForEveryPlatform(t *testing.T) {
	targets := readWorkflow(t, "test.yml").Jobs["test"].Strategy.Matrix.Target
	if !slices.Contains(targets, "cross-build") {
		t.Errorf("the workflow runs only %v", targets)
	}
}

// GitHub's image has a limit so high that the README's command would not change it.
func TestReadmeStartsFromTheUsualInotifyLimit(t *testing.T) {
	got := outline(readWorkflow(t, "readme.yml").Jobs["kind"].Steps)
	if !strings.HasSuffix(got, "make ci-low-inotify\nmake test-readme\n") {
		t.Errorf("the steps are:\n%s", got)
	}
}
