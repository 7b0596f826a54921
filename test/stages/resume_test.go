//go:build integration && linux

package stages

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// tier has three stages of one test each. Stage NAME also runs the commands in $DURING_NAME.
const tier = `set -uo pipefail
tier=$1
play() {
  echo "ran $stage"
  echo '{"Action":"pass","Package":"opdev.io/guestcluster/p","Test":"TestIt","Elapsed":1}' >"$results/$stage.json"
  local during=DURING_$stage
  eval "${!during:-}"
}
stage_unit() { play; }
stage_rig() { play; }
stage_install() { play; }
prepare_rig() { eval "${BEFORE_rig:-}"; }
reads_unit() { files '.*'; }
reads_install() { files docs/install.md && shipped '[^/]*' | grep -v svg && tree=HEAD files a.go; }
last_lines() { count_tests "$results/finished"; }
source hack/stages.sh
run_stages unit rig install`

// checkout is a repository with the scripts under test, and a go command that only prints a line.
type checkout struct {
	*testing.T
	dir string
}

func newCheckout(t *testing.T) checkout {
	t.Parallel()
	c := checkout{t, t.TempDir()}
	files := map[string]string{"tier.sh": tier, "bin/go": "#!/bin/sh\necho go", ".gitignore": "/bin/", "a.go": "a", "README.md": "a", "docs/install.md": "a"}
	for name, text := range files {
		c.write(name, text)
	}
	c.copy("hack/stages.sh", "hack/inputs.sh", "hack/records.sh")
	c.sh(0, "git init -q; git config user.name a; git config user.email a@example.com; git add .; git commit -qm a")
	return c
}

func (c checkout) write(name, text string) {
	c.must(os.MkdirAll(filepath.Dir(filepath.Join(c.dir, name)), 0o755))
	c.must(os.WriteFile(filepath.Join(c.dir, name), []byte(text), 0o755))
}

// copy takes files from this repository.
func (c checkout) copy(names ...string) {
	for _, name := range names {
		text, err := os.ReadFile("../../" + name)
		c.must(err)
		c.write(name, string(text))
	}
}

func (c checkout) must(err error) {
	c.Helper()
	if err != nil {
		c.Fatal(err)
	}
}

func (c checkout) sh(status int, script string) string {
	c.Helper()
	cmd := exec.CommandContext(c.Context(), "bash", "-ec", script)
	cmd.Dir, cmd.Env = c.dir, []string{"PATH=" + c.dir + "/bin:" + os.Getenv("PATH"), "TMPDIR=" + c.TempDir()}
	out, _ := cmd.CombinedOutput()
	if got := cmd.ProcessState.ExitCode(); got != status {
		c.Fatalf("%s: status %d, want %d:\n%s", script, got, status, out)
	}
	return string(out)
}

// expect runs a script, and checks which stages ran and that the output matches the patterns.
func (c checkout) expect(status int, script, stages string, patterns ...string) {
	c.Helper()
	out := c.sh(status, script)
	var ran []string
	for _, match := range regexp.MustCompile(`(?m)^ran (\w+)$`).FindAllStringSubmatch(out, -1) {
		ran = append(ran, match[1])
	}
	if diff := cmp.Diff(stages, strings.Join(ran, " ")); diff != "" {
		c.Errorf("%s ran other stages: %s\n%s", script, diff, out)
	}
	for _, pattern := range patterns {
		if !regexp.MustCompile(pattern).MatchString(out) {
			c.Errorf("%s: %s is missing in:\n%s", script, pattern, out)
		}
	}
}

const (
	all   = " bash tier.sh all"
	every = "unit rig install"
)

func TestWhatAChangeRepeats(t *testing.T) {
	for name, tt := range map[string]struct{ change, want string }{
		"nothing":                    {"touch a.go", ""},
		"an ignored file":            {"touch bin/other", ""},
		"a commit of the same files": {"git commit -qm b --allow-empty", ""},
		"another worktree":           {"git worktree add -q bin/tree; cd bin/tree", ""},
		"an uncommitted edit":        {"echo b >a.go", every},
		"an untracked file":          {"touch 'b c.go'", every},
		"a deleted file":             {"rm a.go", every},
		"a mode":                     {"chmod -x a.go", every},
		"a page":                     {"echo b >README.md; git commit -qam b", "unit"},
		"a picture of a page":        {"touch docs/chart.svg", "unit"},
		"a page that a stage runs":   {"echo b >docs/install.md", "unit install"},
		"what a clone has":           {"echo b >a.go; git commit -qam b; echo -n a >a.go", "install"},
		"flags that select tests":    {"export GOFLAGS=-run=X", every},
		"a fresh start":              {"export AFRESH=1", every},
		"a stage by name":            {"export STAGES=rig", "rig"},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCheckout(t)
			c.sh(0, all)
			c.expect(0, tt.change+";"+all, tt.want, "all 3 stages have passed")
		})
	}
}

func TestResumeAfterAFailure(t *testing.T) {
	c := newCheckout(t)
	commit, tree := c.sh(0, "git show -s --format=format:%h"), c.sh(0, "git show -s --format=format:%T")[:12]
	c.expect(1, "DURING_rig=false"+all, every, `rig .* FAILED`, "not yet passed: rig\n", "failed in: rig\n$")
	c.expect(0, all, "rig", `== stages
unit .* ok: 1 passed, 0 failed, 0 skipped; earlier, .* at `+commit+`
rig .* ok: 1 passed, 0 failed, 0 skipped; failed runs with these inputs: 1
install .* earlier, .*
total .*
commit `+commit+`, tree `+tree+`: all 3 stages have passed
3 passed, 0 failed, 0 skipped
$`)
	c.expect(1, "STAGES=unit DURING_unit=false"+all, "unit")
	c.expect(0, all, "unit", `rig .* failed runs with these inputs: 1; earlier`)
}

func TestResumeAfterAKill(t *testing.T) {
	c := newCheckout(t)
	c.expect(0, "STAGES=install"+all, "install", "not yet passed: unit rig\n")
	c.expect(0, "AFRESH=1 DURING_rig='kill -9 $$'"+all+" || true", "unit rig")
	c.expect(0, all, "rig install")
}

func TestChangeDuringAStage(t *testing.T) {
	for name, tt := range map[string]struct {
		change string
		status int
		next   string
	}{
		"an edit":                 {"echo b >a.go", 1, "unit rig"},
		"an edit that was undone": {"echo b >a.go; git checkout -q a.go; touch -d tomorrow a.go", 1, "rig"},
		"a page of another stage": {"echo b >README.md", 1, "unit"},
		"an ignored file":         {"touch bin/other", 0, ""},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCheckout(t)
			c.expect(tt.status, "DURING_rig='"+tt.change+"'"+all, every)
			c.expect(0, all, tt.next)
		})
	}
}

func TestDefaultTierNeitherSkipsNorRecords(t *testing.T) {
	c := newCheckout(t)
	c.expect(0, "bash tier.sh default", every)
	c.expect(0, all, every)
	c.expect(0, "bash tier.sh default", every, "\n3 passed, 0 failed, 0 skipped\n$")
}

func TestAFailedPreparationFailsItsStage(t *testing.T) {
	c := newCheckout(t)
	c.expect(1, "BEFORE_rig=false"+all, "unit install", "not yet passed: rig\n", "failed in: rig\n$")
}

func TestRecordsLeaveTheRepositoryAlone(t *testing.T) {
	c := newCheckout(t)
	c.expect(0, "echo secret >key;"+all, every, "with uncommitted changes")
	c.sh(0, `test "$(git status --porcelain)" = '?? key'`)
	c.sh(1, "git cat-file -e $(git hash-object key)")
}

func TestUnusualStarts(t *testing.T) {
	c := newCheckout(t)
	c.expect(2, "AFRESH=yes"+all, "", "use AFRESH=1")
	c.expect(2, "STAGES=rigs"+all, "", "unknown stage 'rigs': choose from install rig unit")
	c.expect(2, "SHOW=all"+all, "", "use SHOW=tests")
	c.expect(0, "rm -rf .git;"+all, every, "no git checkout")
}
