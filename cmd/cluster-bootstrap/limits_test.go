package main

import (
	"strings"
	"testing"
)

func TestYAMLOverALimitIsRefused(t *testing.T) {
	aliases := "x: [&a " + strings.Repeat("a", 5000) + strings.Repeat(", *a", 200) + "]"
	const cause = ": the YAML exceeds a limit: its aliases expand"
	for want, tt := range map[string]struct {
		files files
		flags string
	}{
		"manifests/a: document 1":  {files: files{"manifests/a": object("ConfigMap", "a") + aliases}},
		"manifests/.a: document 1": {files: files{"manifests/.a": object("ConfigMap", "a") + aliases}},
		"install-config":           {files: files{clusterConfig: installConfig("{controlPlane: {replicas: 1}, " + aliases + "}")}},
		loopbackKubeconfig:         {files: files{loopbackKubeconfig: aliases}},
		"bootstrap-manifests/b: document 1": {
			files: files{"bootstrap-manifests/b": object("Pod", "b") + aliases}, flags: "--strict"},
	} {
		t.Run(want, func(t *testing.T) { newNode(t, tt.files).start(1, want+cause, strings.Fields(tt.flags)...) })
	}
}
