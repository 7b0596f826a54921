package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

const testHome = "https://github.test/Owner/Repo"

// TestMain lets the test binary serve as the tool, which takes long to link.
func TestMain(m *testing.M) {
	if filepath.Base(os.Args[0]) == "release" {
		main()
		return
	}
	m.Run()
}

// newDist returns a small release for testHome, which has a file of each kind.
func newDist(t *testing.T, version string) release {
	r := release{version: version, out: t.TempDir(), url: testHome + "/releases/download/" + version, assets: t.TempDir()}
	for _, name := range []string{"release.yaml", "check-crds.sh", "plugin.tar.gz", "helm/chart.tgz", "olm/resources.yaml", "examples/crc/pool.yaml",
		"examples/pod/pool.yaml", "sbom/steps.spdx.json",
		"clusterctl/infrastructure-guestcluster/" + version + "/metadata.yaml"} {
		must(t, r.write(name, []byte(name)))
	}
	for name, text := range map[string]string{
		"commit.txt":                  taggedCommit + "\n",
		"images.txt":                  "registry.test:5000/a/controller:" + version + "@sha256:01\n",
		"cluster-bootstrap-image.txt": "registry.test:5000/a/cluster-bootstrap@sha256:02\n",
		"tekton-bundle.txt":           "registry.test:5000/a/tasks@sha256:03\n",
		"olm/catalog.yaml":            "image: " + bundleImage + "\n",
	} {
		must(t, r.write(name, []byte(text)))
	}
	must(t, writeYAML(r, krewFile, krewPlugin{Spec: krewSpec{Version: version, Platforms: []krewPlatform{{URI: r.url + "/plugin.tar.gz"}}}}))
	must(t, r.writeChecksums())
	return r
}

// publishStubs stand for the programs that publish. gh prints its flags and copies its files to UPLOADS.
var publishStubs = map[string]string{
	"gh": `for arg; do if [ -f "$arg" ]; then cp "$arg" "$UPLOADS"; else printf '%s ' "$arg"; fi; done`,
	"go": `while [ "$1" != -o ]; do shift; done; ln -s "$TOOL" "$2"`,
	"helm": `echo "helm $*" >&2; [ "$FAILING" != helm ] || exit 1
		[ "$FAILING" = digest ] || echo "Digest: sha256:04" >&2`,
	"podman": `echo "podman $*"; [ "$FAILING" != "$1 $2" ] || exit 1
		for last; do :; done
		[ ! -f "$last/catalog.yaml" ] || cat "$last/catalog.yaml"
		while [ $# -gt 0 ] && [ "$1" != --digestfile ]; do shift; done
		case $last in docker://*/bundle:*) printf sha256:05 >"$2" ;; docker://*) printf sha256:06 >"$2" ;; esac`,
}

// publish runs the script with stubs, in a clean checkout of the release's tag.
func (r release) publish(t *testing.T, settings ...string) (string, error) {
	return r.runPublish(t, exec.Command("../publish.sh"), settings...)
}

func (r release) runPublish(t *testing.T, script *exec.Cmd, settings ...string) (string, error) {
	tools := t.TempDir()
	for name, body := range publishStubs {
		must(t, os.WriteFile(filepath.Join(tools, name), []byte("#!/bin/sh\n"+body+"\n"), 0o755))
	}
	tool, err := os.Executable()
	must(t, err)
	own := []string{"PATH=" + tools + ":" + os.Getenv("PATH"), "TOOL=" + tool, "UPLOADS=" + r.assets,
		"VERSION=" + r.version, "DIST=" + r.out, "REPOSITORY_URL=" + testHome + ".git"}
	script.Env = slices.Concat(os.Environ(), newCheckout(t, r.version, ""), own, settings)
	out, err := script.CombinedOutput()
	return string(out), err
}

func TestPublishedFilesCanBeUsed(t *testing.T) {
	r := newDist(t, "v1.2.3")
	must(t, r.write("registry.json", []byte("a login")))
	if out, err := r.publish(t); err != nil || !strings.HasSuffix(out, "release create v1.2.3 --repo github.test/Owner/Repo --verify-tag --title v1.2.3 --generate-notes ") {
		t.Fatalf("got %v: %s", err, out)
	}
	user := exec.Command("sh", "-ec", `echo *; sha256sum --strict --check checksums.txt | wc -l
		tar -xzf guestcluster_v1.2.3.tar.gz; cd guestcluster_v1.2.3; sha256sum --strict --quiet --check checksums.txt; test -x check-crds.sh; echo *`)
	user.Dir, user.Env = r.assets, append(os.Environ(), "LC_ALL=C")
	const want = "chart.tgz check-crds.sh checksums.txt cluster-bootstrap-image.txt commit.txt guestcluster.yaml " +
		"guestcluster_v1.2.3.tar.gz images.txt metadata.yaml plugin.tar.gz release.yaml steps.spdx.json " +
		"tekton-bundle.txt 12 check-crds.sh checksums.txt cluster-bootstrap-image.txt clusterctl commit.txt examples " +
		"helm images.txt krew olm plugin.tar.gz release.yaml sbom tekton-bundle.txt"
	if out, err := user.CombinedOutput(); err != nil || strings.Join(strings.Fields(string(out)), " ") != want {
		t.Errorf("got %v:\n%s\nwant:\n%s", err, out, want)
	}
}

func TestCandidateIsAPrerelease(t *testing.T) {
	if out, err := newDist(t, "v1.2.3-rc.1").publish(t); err != nil || !strings.Contains(out, "--prerelease") {
		t.Errorf("got %v: %s", err, out)
	}
}

func TestPublishRefusesWrongSettings(t *testing.T) {
	r := newDist(t, "v1.2.3")
	for setting, want := range map[string]string{
		"VERSION=":                             "VERSION is not set",
		"VERSION=v1.2.4":                       `has version "v1.2.3"`,
		"REPOSITORY_URL=Owner/Repo":            "not the URL of a GitHub repository",
		"REPOSITORY_URL=" + testHome + "-fork": "without DOWNLOAD_URL",
		"DIST=" + t.TempDir():                  "run make release first",
	} {
		if out, err := r.publish(t, setting); err == nil || !strings.Contains(out, want) || strings.Contains(out, "release create") {
			t.Errorf("%s: got %v, want %q in: %s", setting, err, want, out)
		}
	}
}

func TestChangedOrAmbiguousFilesAreNotPublished(t *testing.T) {
	r := newDist(t, "v1.2.3")
	must(t, r.write("release.yaml", nil))
	if err := r.writeAssets(); err == nil || !strings.Contains(err.Error(), "release.yaml does not match") {
		t.Errorf("got %v", err)
	}
	must(t, os.Remove(filepath.Join(r.out, checksumsFile)))
	must(t, r.write("metadata.yaml", nil))
	must(t, r.writeChecksums())
	if err := r.writeAssets(); err == nil || !strings.Contains(err.Error(), "would have one name") {
		t.Errorf("got %v", err)
	}
}
