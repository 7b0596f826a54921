package main

import (
	"regexp"
	"strings"
	"testing"
)

func TestReferenceRows(t *testing.T) {
	t.Chdir("../..")
	for name, rows := range map[string][]string{
		"api.md": {
			"### ClusterPool spec\n\n(.+\n)*. `maxSize` . 1 to 500 . The maximum .* Required",
			"`imageMirrors...mirrors` . list of string . Mirrors are tried",
			"`template` . object, as .ClusterPool `spec.template`..#clusterpool-spectemplate",
			"### ClusterPool spec.template.pod\n",
			"`pullSecretRef` . reference . Names a Secret",
			"## SSHMachine\n",
		},
		"tasks.md": {
			"`images` . required",
			"### release-cluster",
			"Pipelines\n[^#]*`instance` . required",
			"### boot-vm\n[^#]*Common params: `instance`.* Common results: `failure`",
			"### check-hosts\n[^#]*`timeout` . `90s`",
		},
		"commands.md": {"## run\n", "--hold-on-failure"},
	} {
		var page strings.Builder
		if err := pages[name](&page); err != nil {
			t.Fatal(err)
		}
		for _, row := range rows {
			if !regexp.MustCompile(row).MatchString(page.String()) {
				t.Errorf("%s has no match for %q", name, row)
			}
		}
	}
}
