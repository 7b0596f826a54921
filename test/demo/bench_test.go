//go:build integration && linux

package main

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

func TestBenchRefuses(t *testing.T) {
	dir := t.TempDir()
	for settings, want := range map[string]string{
		"COMMIT=no-such-commit": "COMMIT 'no-such-commit' is not in this clone",
		"RIG_STATE=" + dir:      "run make rig-down first",
		"KEEP=" + dir:           "name a new directory",
	} {
		out, status := shell(t, "RIG_STATE="+dir+"/none "+settings+" hack/bench-demo.sh", debianRoot("exit 9", "exit 9"))
		if status != 2 || !strings.Contains(out, want) {
			t.Errorf("%s: status %d, output:\n%s", settings, status, out)
		}
	}
}

func TestBenchStartsFromEmptyCaches(t *testing.T) {
	const demo = `set -e; test -f "$3/Makefile"; test -z "$GOFLAGS$GOGC"
		mkdir "$GOCACHE" "$GOMODCACHE" "$RIG_CACHE"; mkdir -p "$GOMODCACHE/cache/download"
		printf '#!/bin/sh\ntouch "$0-$1"' >"$RIG_CACHE/rig"; chmod +x "$RIG_CACHE/rig"
		echo '[05:00] compiled kube in 5m0s' >"$RIG_CACHE/demo.log"; echo '  310 s  start'`
	dir := t.TempDir()
	out, status := shell(t, "GOFLAGS=-v GOGC=1 RIG_STATE="+dir+"/none KEEP="+dir+"/kept hack/bench-demo.sh", debianRoot(demo, "exit 9"))
	want := regexp.MustCompile(`(?s)compiled kube in 5m0s\n.*Stages:\n  310 s  start\nbench-demo: \w{7} took \d+ s .*kept GOCACHE=`)
	if status != 0 || !want.MatchString(out) {
		t.Errorf("status %d, output:\n%s", status, out)
	}
	if _, err := os.Stat(filepath.Join(dir, "kept/rig/rig-down")); err != nil {
		t.Errorf("the rig was not stopped: %v", err)
	}
}
