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
tier=$1 target=test-$1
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
last_lines() { count_tests "$results/finished"; }
source hack/stages.sh
run_stages unit rig install`

// checkout is a folder with the scripts under test, and a go command that only prints a line.
type checkout struct {
	*testing.T
	dir string
}

func newCheckout(t *testing.T) checkout {
	t.Parallel()
	c := checkout{t, t.TempDir()}
	c.write("tier.sh", tier)
	c.write("bin/go", "#!/bin/sh\necho go")
	c.copy("hack/stages.sh")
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

func TestEachRunStartsAfresh(t *testing.T) {
	c := newCheckout(t)
	for _, variables := range []string{"", "", "AFRESH=1"} {
		c.expect(0, variables+all, every, "\n3 passed, 0 failed, 0 skipped\n$")
	}
}

func TestTheRemainingStagesArePrinted(t *testing.T) {
	c := newCheckout(t)
	c.expect(1, "DURING_unit=false DURING_install=false"+all, every, `make test-all STAGES="unit install"\n$`)
	c.expect(0, `STAGES="unit install"`+all, "unit install", "\n2 passed, 0 failed, 0 skipped\n$")
	c.expect(143, `DURING_rig='kill $$'`+all+" || exit", "unit rig", `make test-all STAGES="rig install"\n`)
}

func TestAReleaseStopsAtTheFirstFailure(t *testing.T) {
	c := newCheckout(t)
	c.expect(1, "DURING_rig=false bash tier.sh release", "unit rig", `make test-release STAGES="rig install"\n$`)
	c.expect(0, "bash tier.sh release", every, `\ninstall +0m\d\ds .* ok.*\ntotal `)
}

// A compile error, a crash or a timeout fails a stage without a result for any failed test.
func TestAFailedStageCountsAtLeastOneFailure(t *testing.T) {
	c := newCheckout(t)
	c.expect(1, "DURING_rig=false"+all, every, "\n3 passed, 1 failed, 0 skipped\n")
	c.expect(1, `DURING_rig='sed -i s/pass/fail/ $results/rig.json; false'`+all, every, "\n2 passed, 1 failed, 0 skipped\n")
}

func TestAFailedPreparationFailsItsStage(t *testing.T) {
	newCheckout(t).expect(1, "BEFORE_rig=false"+all, "unit install", "failed in: rig\n")
}

func TestUnusualStarts(t *testing.T) {
	c := newCheckout(t)
	c.expect(2, "STAGES=rigs"+all, "", "unknown stage 'rigs': choose from install rig unit")
	c.expect(2, "SHOW=all"+all, "", "use SHOW=tests")
}

func TestStagesMayBeOnSeveralLines(t *testing.T) {
	c := newCheckout(t)
	c.copy("Makefile")
	c.write("test/rig/rig.mk", "rig-hosts:")
	c.write("hack/test.sh", "#!/bin/bash\n"+tier)
	c.write("hack/faults.sh", "#!/bin/bash\n"+all)
	const stages = `STAGES=$'unit\ninstall\n'`
	for _, command := range []string{stages + all, "make test-all " + stages, "make faults " + stages} {
		c.expect(0, command, "unit install")
	}
}

func TestAnUnknownStageDoesNotStartTheRig(t *testing.T) {
	c := newCheckout(t)
	c.copy("Makefile", "hack/test.sh", "hack/test-env.sh")
	c.write("test/rig/rig.mk", "rig-hosts: ; @echo ran rig")
	for _, target := range []string{"test", "test-e2e", "test-release", "test-all", "test-compat"} {
		c.expect(2, "make STAGES='hosts instal' "+target, "", "unknown stage 'instal'")
		c.expect(2, "STAGES=' ' make "+target, "", "unknown stage ''")
	}
}

// Go's cache of test results ignores files outside a test's module, and files that other programs read for the test.
func TestNoCachedResultDecidesARelease(t *testing.T) {
	for _, tier := range []string{"release", "all"} {
		out, err := exec.CommandContext(t.Context(), "env", "SHOW=tests", "STAGES=", "../../hack/test.sh", tier).Output()
		if err != nil || len(out) == 0 {
			t.Fatalf("tier %s lists no tests: %v", tier, err)
		}
		for line := range strings.Lines(string(out)) {
			if !strings.Contains(line, "\t-count=1") {
				t.Errorf("tier %s may reuse a result: %s", tier, line)
			}
		}
	}
}

func TestOnlyADevelopersRunLeavesOutTheTestsThatNeedUserNamespaces(t *testing.T) {
	c := newCheckout(t)
	c.copy("hack/test.sh", "hack/test-env.sh")
	const names = "TestAnyUserCanEnterACell TestResetAgainstARandomOwner TestVolumesWithoutRoom " +
		"TestARefusalInAPodNamesAMissingKubeconfig"
	for name, tt := range map[string]struct {
		unshare, command string
		leftOut          bool
	}{
		"with user namespaces": {"true", "hack/test.sh", false},
		"without them":         {"false", "hack/test.sh", true},
		"in CI":                {"false", "CI=true hack/test.sh", false},
		"before a release":     {"false", "hack/test.sh release", false},
		"in the weekly run":    {"false", "hack/test.sh all", false},
	} {
		c.write("bin/unshare", "#!/bin/sh\n"+tt.unshare)
		out := c.sh(0, "SHOW=tests STAGES=unit "+tt.command)
		skipped := strings.Contains(out, "-skip\t^"+strings.ReplaceAll(names, " ", "$|^")+"$\t")
		if skipped != tt.leftOut || strings.Contains(out, names) != tt.leftOut {
			t.Errorf("%s: %s", name, out)
		}
	}
}
