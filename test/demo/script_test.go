package main

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"testing"
)

// shell runs a script in the repository, with programs replaced by one-line scripts.
func shell(t *testing.T, script string, programs map[string]string) (output string, status int) {
	t.Helper()
	dir := t.TempDir()
	for name, line := range programs {
		if err := os.WriteFile(filepath.Join(dir, name), []byte("#!/bin/sh\n"+line+"\n"), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.WriteFile(filepath.Join(dir, "os-release"), []byte("ID=debian\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	inotify := filepath.Join(dir, "sys/fs/inotify/max_user_instances")
	err := errors.Join(os.MkdirAll(filepath.Dir(inotify), 0o755), os.WriteFile(inotify, []byte("1024\n"), 0o644))
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), "bash", "-euo", "pipefail", "-c", script)
	cmd.Dir = "../.."
	cmd.Env = append(os.Environ(), "PATH="+dir+":"+os.Getenv("PATH"), "RIG_CACHE="+dir, "OS_RELEASE="+filepath.Join(dir, "os-release"), "PROGRESS_SECONDS=1")
	cmd.Env = append(cmd.Env, "PROC_SYS="+filepath.Join(dir, "sys"), "INOTIFY="+inotify, "KUBERNETES_PROGRAMS=compile")
	out, _ := cmd.CombinedOutput()
	return string(out), cmd.ProcessState.ExitCode()
}

func TestDemoRefusesBeforeCompiling(t *testing.T) {
	for _, tt := range []struct{ system, user, topology, want string }{
		{"Darwin arm64", "0", "crc", `(?s)this is Darwin arm64.*make unit.*quickstart`},
		{"Linux x86_64", "1000", "crc", `(?s)needs root.*make unit.*quickstart`},
		{"Linux x86_64", "0", "hosts", `unknown TOPOLOGY 'hosts'`},
		{"Linux x86_64", "0", "crc microshift", `PRESET 'microshift' is not supported`},
		{"Linux x86_64", "0", "hcp okd", `use TOPOLOGY=crc with PRESET`},
	} {
		programs := debianRoot("exit 9", "exit 9")
		programs["uname"], programs["id"] = "echo "+tt.system, "echo "+tt.user
		out, status := shell(t, "hack/demo.sh "+tt.topology, programs)
		if status != 2 || !regexp.MustCompile(tt.want).MatchString(out) {
			t.Errorf("%+v: status %d, output:\n%s", tt, status, out)
		}
	}
}

func TestStagesShowProgressAndFailures(t *testing.T) {
	out, status := shell(t, `source hack/progress.sh; open_log test
		stage slow sh -c 'echo "[00:35] compiling"; sleep 3'
		stage broken sh -c 'echo the cause; exit 7'
		echo unreachable`, nil)
	want := regexp.MustCompile(`(?s)slow, \d+ s so far: compiling\n +\d+ s  slow\n.*the cause\ntest: failed after \d+ s: broken; see \S+\n$`)
	if status != 7 || !want.MatchString(out) {
		t.Errorf("status %d, output:\n%s", status, out)
	}
}

func TestSilentStageSurvivesTheReadOfBash3(t *testing.T) {
	out, status := shell(t, `BASH_VERSION=3.2.57; read() { builtin read "$@" || return 1; }
		source hack/progress.sh; open_log test
		stage slow sh -c 'sleep 2; seq -f %01000g 300'`, nil)
	if status != 0 {
		t.Errorf("status %d, output:\n%.500s", status, out)
	}
}

func TestCompilerUsesOnlySpareMemory(t *testing.T) {
	const gib24 = `MemTotal: 25165824 kB\nMemFree: 1 kB\n`
	for name, tt := range map[string]struct{ memory, processors, settings, want string }{
		"a large machine":        {gib24 + `max`, "2", "", "off 3072MiB"},
		"no limit on cgroup v1":  {gib24 + `9223372036854771712`, "9", "", "off 2048MiB"},
		"many processors":        {gib24, "10", "", " "},
		"a small machine":        {`MemTotal: 4194304 kB`, "2", "", " "},
		"a small container":      {gib24 + `4294967296`, "2", "", " "},
		"the user's own setting": {gib24, "2", "GOGC=50", "50 "},
	} {
		out, status := shell(t, `GOGC= GOMEMLIMIT= `+tt.settings+` hack/compile.sh sh -c 'echo "$GOGC $GOMEMLIMIT"'`,
			map[string]string{"cat": "printf '" + tt.memory + "'", "nproc": "echo " + tt.processors})
		if runtime.GOOS != "linux" && tt.settings == "" {
			tt.want = " "
		}
		if status != 0 || out != tt.want+"\n" {
			t.Errorf("%s: status %d, output %q, want %q", name, status, out, tt.want)
		}
	}
}

// debianRoot returns programs that pass hack/preflight.sh, with these scripts as make and go.
func debianRoot(makeScript, goScript string) map[string]string {
	return map[string]string{
		"uname": "echo Linux x86_64", "id": "echo 0", "unshare": "true", "nsenter": "exit 1", "apt-get": "exit 9",
		"make": makeScript, "go": goScript,
	}
}
