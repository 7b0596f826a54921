//go:build (integration || e2e) && linux

package install

import (
	"os"
	"path/filepath"
	"testing"
)

func TestDeployOmitsThePolicyWithoutItsAPI(t *testing.T) {
	// This kubectl answers discovery as Kubernetes 1.29 does, and fails otherwise.
	kubectl := filepath.Join(t.TempDir(), "kubectl")
	must(t, os.WriteFile(kubectl, []byte(`#!/bin/sh
[ "$1" = get ] && echo '{"resources":[{"name":"validatingwebhookconfigurations"}]}'
`), 0o755))
	inRepository(t, "-i", "PATH="+onlyPrograms(t, kubectl, "bash")).run("bash hack/apply-policy.sh", "needs Kubernetes 1.30")
}
