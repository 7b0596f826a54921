//go:build integration && linux

package ci

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// machine runs scripts with stubs, which record their calls, in place of the programs that would change something.
type machine struct {
	t   *testing.T
	dir string
}

func newMachine(t *testing.T) machine {
	m := machine{t, t.TempDir()}
	m.write("calls", "")
	for _, program := range []string{"docker", "kind", "ko", "kubectl", "make", "sudo"} {
		m.stub(program, "")
	}
	return m
}

func (m machine) path(name string) string { return filepath.Join(m.dir, name) }

func (m machine) write(name, text string) {
	must(m.t, os.MkdirAll(filepath.Dir(m.path(name)), 0o755))
	must(m.t, os.WriteFile(m.path(name), []byte(text), 0o755))
}

// stub writes a program that fails if its call matches the pattern FAILING, and otherwise runs the body.
func (m machine) stub(program, body string) {
	m.write("bin/"+program, `#!/bin/bash
echo "`+program+` $*" >>"$HOME/calls"
[[ ! $FAILING || "`+program+` $*" != $FAILING ]] || exit 7
`+body)
}

func (m machine) run(command *exec.Cmd, env ...string) (string, error) {
	command.Env = append([]string{"HOME=" + m.dir, "TMPDIR=" + m.dir, "PATH=" + m.path("bin") + ":" + os.Getenv("PATH")}, env...)
	out, err := command.CombinedOutput()
	return string(out), err
}

// expect checks the calls so far against a pattern.
func (m machine) expect(pattern string) {
	m.t.Helper()
	if calls := read(m.t, m.path("calls")); !regexp.MustCompile("(?s)" + pattern).MatchString(calls) {
		m.t.Errorf("the calls do not match %s:\n%s", pattern, calls)
	}
}

func TestDocBlock(t *testing.T) {
	m := newMachine(t)
	m.write("page.md", strings.ReplaceAll("## Install it\n~sh\nother\n~\n## Install\n~yaml\na: b\n~\n### Here\n~sh\none\n## two\n~\n~sh\nlater\n~\n"+
		"## Empty\n## Open\n~sh\nunclosed\n", "~", "```"))
	if out, err := m.run(exec.Command("./doc-block.sh", m.path("page.md"), "Install")); err != nil || out != "one\n## two\n" {
		t.Errorf("got %q and %v", out, err)
	}
	for _, heading := range []string{"Empty", "Open", "Missing"} {
		if out, err := m.run(exec.Command("./doc-block.sh", m.path("page.md"), heading)); err == nil || !strings.Contains(out, "has no sh block") {
			t.Errorf("%s: got %q and %v", heading, out, err)
		}
	}
}

// newKindMachine has clusters that report the versions of the images that they were created from.
func newKindMachine(t *testing.T) machine {
	m := newMachine(t)
	m.stub("go", "echo amd64")
	m.stub("kind", `case $1 in
get) echo "$CLUSTERS" ;;
create) echo "$*" >"$HOME/management" ;;
esac`)
	m.stub("make", `[ "$1" != quickstart-pods ] || cp examples/quickstart-pods/300-pool.yaml "$HOME/guest"`)
	m.stub("kubectl", `case $* in
version) cluster=management ;;
*"-- kubectl version") cluster=${GUEST:-guest} ;;
*) exit 0 ;;
esac
sed -nE 's|.*kindest/node:(v[0-9.]+).*|Server Version: \1|p' "$HOME/$cluster"`)
	return m
}

func TestReadmeScript(t *testing.T) {
	const deletion = "kind delete cluster --name guestcluster\n$"
	pinned := regexp.QuoteMeta(find(t, "README.md", `--image (kindest/node:\S+)`))
	pool := read(t, root, "examples/quickstart-pods/300-pool.yaml")
	for name, c := range map[string]struct {
		env           []string
		output, calls string
	}{
		"it runs both blocks and deletes the cluster": {
			nil, "test-readme: passed", "kind create cluster --image " + pinned + " --name guestcluster\n.*make deploy\n.*docker build .*--load docker-daemon:app:dev.*" + deletion},
		"it replaces both images": {
			[]string{"NODE_IMAGE=kindest/node:v1.29.2", "GUEST_IMAGE=kindest/node:v1.33.1"}, "test-readme: passed", "--image kindest/node:v1.29.2 "},
		"a guest of another version fails": {
			[]string{"GUEST_IMAGE=kindest/node:v1.33.1", "GUEST=management"}, "the cluster from kindest/node:v1.33.1 reports", deletion},
		"a failed installation shows the state and starts no job": {
			[]string{"FAILING=make deploy"}, "test-readme: failed", "make deploy\nkubectl get pods[^\n]*\nkubectl logs[^\n]*\n" + deletion},
		"a failed job fails": {
			[]string{"FAILING=kubectl guestcluster run*--load*"}, "test-readme: failed", deletion},
		"it keeps the user's cluster": {
			[]string{"CLUSTERS=kind\nguestcluster"}, "would delete it", "^kind get clusters\n$"},
		"it refuses another image": {
			[]string{"NODE_IMAGE=debian:12"}, "not one of kind's node images", "^$"},
	} {
		t.Run(name, func(t *testing.T) {
			m := newKindMachine(t)
			out, err := m.run(exec.Command("./test-readme.sh"), c.env...)
			if !strings.Contains(out, c.output) || (err == nil) != (c.output == "test-readme: passed") {
				t.Errorf("got %v, want %q in:\n%s", err, c.output, out)
			}
			m.expect(c.calls)
			if left, _ := filepath.Glob(m.path("tmp.*")); len(left) > 0 || read(t, root, "examples/quickstart-pods/300-pool.yaml") != pool {
				t.Errorf("the checkout's pool has changed, or the copy remains: %v", left)
			}
		})
	}
}

func TestInDebian(t *testing.T) {
	m := newMachine(t)
	m.write("checkout/hack/ci/in-debian.sh", read(t, "in-debian.sh"))
	script := m.path("checkout/hack/ci/in-debian.sh")
	if out, err := m.run(exec.Command(script)); err == nil || !strings.Contains(out, "name the targets") {
		t.Errorf("without targets, got %v: %s", err, out)
	}
	if out, err := m.run(exec.Command(script, "verify", "test"), "FAILING=docker *"); err == nil {
		t.Errorf("the container's failure is lost: %s", out)
	}
	m.expect("^docker run --rm .*--privileged .*/checkout:/source:ro .*/source/hack/ci/debian-entrypoint.sh /sys/fs/cgroup /source /logs verify test\n$")
	m.expect("--env CI .*golang:1.27-bookworm ")
	m.write("checkout/.git", "gitdir: elsewhere")
	if out, err := m.run(exec.Command(script, "verify")); err == nil || !strings.Contains(out, "linked work tree") {
		t.Errorf("in a work tree, got %v: %s", err, out)
	}
}

func TestDebianEntrypoint(t *testing.T) {
	script, err := filepath.Abs("debian-entrypoint.sh")
	must(t, err)
	for failing, status := range map[string]int{"": 0, "make *": 7} {
		m := newMachine(t)
		for name, text := range map[string]string{
			"cgroup/cgroup.controllers": "cpu", "cgroup/cgroup.procs": "1\n7\n", "source/.git/HEAD": "head", "state/log/init.log": "log", "logs/.keep": "", "work/.keep": "",
		} {
			m.write(name, text)
		}
		command := exec.Command(script, m.path("cgroup"), m.path("source"), m.path("logs"), "verify", "test")
		command.Dir = m.path("work")
		out, _ := m.run(command, "FAILING="+failing, "RIG_STATE="+m.path("state"))
		_, err := os.Stat(m.path("logs/init.log"))
		if got := command.ProcessState.ExitCode(); got != status || (err == nil) != (status != 0) {
			t.Errorf("got status %d, want %d and the logs only after a failure: %v\n%s", got, status, err, out)
		}
		if read(t, m.path("cgroup/init/cgroup.procs")) != "1\n7\n" || read(t, m.path("work/.git/HEAD")) != "head" {
			t.Error("the processes were not moved, or the checkout was not copied")
		}
		m.expect("^make --no-print-directory verify test\n$")
	}
}

// GitHub cancels a job at its timeout, and then uploads nothing.
func TestARunThatExceedsItsTimeLimitLeavesItsLogs(t *testing.T) {
	script, err := filepath.Abs("debian-entrypoint.sh")
	must(t, err)
	m := newMachine(t)
	for _, name := range []string{"source/file", "state/log/init.log", "logs/.keep", "work/.keep"} {
		m.write(name, "")
	}
	m.stub("make", "exec sleep 20")
	command := exec.Command(script, m.path("cgroup"), m.path("source"), m.path("logs"), "test-all")
	command.Dir = m.path("work")
	out, failure := m.run(command, "TIME_LIMIT=0.2s", "RIG_STATE="+m.path("state"))
	_, err = os.Stat(m.path("logs/init.log"))
	if failure == nil || err != nil {
		t.Errorf("got %v and %v: %s", failure, err, out)
	}
}

func TestOnlyAHostedRunnerIsPrepared(t *testing.T) {
	m := newMachine(t)
	for _, environment := range []string{"", "self-hosted"} {
		if out, err := m.run(exec.Command("./prepare-runner.sh"), "RUNNER_ENVIRONMENT="+environment); err == nil {
			t.Errorf("%q is accepted: %s", environment, out)
		}
	}
	m.expect("^$")
	_, err := m.run(exec.Command("./prepare-runner.sh"), "RUNNER_ENVIRONMENT=github-hosted")
	must(t, err)
	m.expect("sudo modprobe --all br_netfilter vxlan\n")
}
