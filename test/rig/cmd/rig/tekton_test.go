//go:build linux

package main

import (
	"os"
	"testing"
	"time"

	"opdev.io/guestcluster/test/rig/confine"
)

// kubectlAfterRestart reports the statuses from before the restart, and fails the first two requests to a webhook.
const kubectlAfterRestart = `#!/bin/sh
case $* in
*jsonpath*) echo True ;;
*--dry-run=server*)
  echo >>"$0.requests"
  [ "$(wc -l <"$0.requests")" -gt 2 ] || { echo failed calling webhook >&2; exit 1; }
  touch "$0.admitted" ;;
esac
`

func TestRestartedRigWaitsForTektonsWebhook(t *testing.T) {
	r := &rig{state: confine.State(t.TempDir()), started: time.Now()}
	if err := writeIn(r.state.Path("bin"), "kubectl", []byte(kubectlAfterRestart)); err != nil {
		t.Fatal(err)
	}
	if err := os.Chmod(r.state.Path("bin", "kubectl"), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.Mkdir(r.state.Path("config"), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := r.installTekton(t.Context(), nil); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(r.state.Path("bin", "kubectl.admitted")); err != nil {
		t.Errorf("Tekton counts as installed, but its webhook has admitted nothing: %v", err)
	}
}
