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
