package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// TestFailureKeepsThePreviousRelease runs the script with a compiler that fails, so it pushes nothing.
func TestFailureKeepsThePreviousRelease(t *testing.T) {
	tools := t.TempDir()
	must(t, os.WriteFile(filepath.Join(tools, "go"), []byte("#!/bin/sh\necho disk full; exit 1\n"), 0o755))
	for setting, want := range map[string]string{
		"VERSION=v0.1.0-rc.1":      "disk full",
		"VERSION=v9.8.0":           "- {major: 9, minor: 8, contract: v1",
		"VERSION=":                 "is not a release version",
		"VERSION=0.1.0":            "is not a release version",
		"VERSION=v0.1":             "is not a release version",
		"VERSION=v0.01.0":          "is not a release version",
		"VERSION=v0.1.0+build":     "is not a release version",
		"VERSION=v0.1.0-RC1":       "is not a release version",
		"PLATFORMS=linux/mips":     "unsupported platform",
		"PLATFORMS=darwin/arm64":   "no platform for the images",
		"DOWNLOAD_URL=example.com": "not the HTTP URL",
		"KO_DOCKER_REPO=ko.local":  "not a repository in a registry",
		"REPOSITORY_URL=a/b":       "not the HTTPS URL of a repository",
		"DIST=" + tools:            "exists and is not a release",
	} {
		parent := release{out: t.TempDir()}
		must(t, parent.write("dist/checksums.txt", []byte("previous")))
		must(t, parent.write("dist/tekton-bundle.txt", nil))
		script := exec.Command("../release.sh")
		script.Env = []string{"PATH=" + tools + ":" + os.Getenv("PATH"), "RIG_CACHE=" + t.TempDir(),
			"VERSION=v0.1.0", "KO_DOCKER_REPO=registry.test/a", "DIST=" + parent.out + "/dist/", setting}
		if out, err := script.CombinedOutput(); err == nil || !strings.Contains(string(out), want) {
			t.Errorf("%s: got %v, want %q in:\n%s", setting, err, want, out)
		}
		if left, _ := os.ReadDir(parent.out); len(left) != 1 || string(parent.text(t, "dist/checksums.txt")) != "previous" {
			t.Errorf("%s: the previous release changed, or files remain: %v", setting, left)
		}
	}
}

// The compiler writes programs that record their calls, so nothing is pushed.
func TestSettingsFollowTheRepository(t *testing.T) {
	const compiler = `#!/bin/bash
while [ "$1" != -o ]; do shift; done
[[ $2 == */ ]] || cp "${0%/*}/program" "$2"
`
	const program = `#!/bin/bash
echo "${0##*/} $KO_DOCKER_REPO $*" >>"$RIG_CACHE/calls"
[ "${0##*/}" = ko ] || exit
while [ "$1" != --sbom-dir ]; do shift; done
mkdir -p "$2" && touch "$2/controller-linux-amd64"
echo "commit.txt: $(<"$2/../commit.txt")" >>"$RIG_CACHE/calls"
`
	tools := t.TempDir()
	must(t, os.WriteFile(filepath.Join(tools, "go"), []byte(compiler), 0o755))
	must(t, os.WriteFile(filepath.Join(tools, "program"), []byte(program), 0o755))
	// Without a registry, the script would start the rig.
	must(t, os.WriteFile(filepath.Join(tools, "make"), []byte("#!/bin/sh\nexit 1\n"), 0o755))
	const home = "https://github.com/Owner/Repo"
	for settings, wants := range map[string][]string{
		"REPOSITORY_URL=" + home + ".git": {"ko ghcr.io/owner/repo build", "--image-label org.opencontainers.image.source=" + home + " ",
			"-url " + home + "/releases/download/v0.1.0 -home " + home + " manifests"},
		"REPOSITORY_URL=" + home + " KO_DOCKER_REPO=registry.test/a DOWNLOAD_URL=https://files.test": {"ko registry.test/a build", "-url https://files.test -home " + home},
		"REPOSITORY_URL=https://git.test/a/b/c KO_DOCKER_REPO=registry.test/a":                       {"-url  -home https://git.test/a/b/c manifests"},
		"KO_DOCKER_REPO=registry.test/a": {"version=v0.1.0 --image-label org.opencontainers.image.revision=" + taggedCommit + " --sbom-dir",
			"commit.txt: " + taggedCommit + "\n", "-url  -home  manifests"},
	} {
		cache := release{out: t.TempDir()}
		must(t, cache.write("calls", nil))
		script := exec.Command("../release.sh")
		script.Env = append(strings.Fields(settings), "PATH="+tools+":"+os.Getenv("PATH"), "RIG_CACHE="+cache.out,
			"VERSION=v0.1.0", "PLATFORMS=linux/amd64", "DIST="+cache.out+"/dist")
		script.Env = append(script.Env, newCheckout(t, "v0.1.0", "")...)
		out, _ := script.CombinedOutput()
		for _, want := range wants {
			if calls := string(cache.text(t, "calls")); !strings.Contains(calls, want) {
				t.Errorf("%s: want %q in:\n%s\n%s", settings, want, calls, out)
			}
		}
	}
}

// The compiler writes programs that do nothing, and a ko that only prints a reference, so nothing is pushed.
func TestTheImageOfClusterBootstrapHasNoTag(t *testing.T) {
	const compiler = `#!/bin/bash
while [ "$1" != -o ]; do shift; done
if [[ $2 != */ ]]; then cp "${0%/*}/program" "$2"; fi
for name in tekton-bundle clusterctl-layout; do
  if [[ $* == *hack/$name* ]]; then cp "${0%/*}/program" "$2$name"; fi
done
`
	const program = `#!/bin/bash
[ "${0##*/}" = ko ] || exit 0
while [ "$1" != --sbom-dir ]; do shift; done
mkdir -p "$2" && touch "$2/controller-linux-amd64" "$2/../release.yaml"
for package; do :; done
echo "$KO_DOCKER_REPO/${package##*/}:$VERSION@sha256:02"
`
	tools, dist := t.TempDir(), release{out: filepath.Join(t.TempDir(), "dist")}
	must(t, os.WriteFile(filepath.Join(tools, "go"), []byte(compiler), 0o755))
	must(t, os.WriteFile(filepath.Join(tools, "program"), []byte(program), 0o755))
	script := exec.Command("../release.sh")
	script.Env = append(newCheckout(t, "v0.1.0", ""), "PATH="+tools+":"+os.Getenv("PATH"), "RIG_CACHE="+t.TempDir(),
		"VERSION=v0.1.0", "PLATFORMS=linux/amd64", "KO_DOCKER_REPO=registry.test:5000/a", "DIST="+dist.out)
	if out, err := script.CombinedOutput(); err != nil {
		t.Fatalf("%v:\n%s", err, out)
	}
	const want = "registry.test:5000/a/cluster-bootstrap@sha256:02\n"
	if got := string(dist.text(t, "cluster-bootstrap-image.txt")); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
