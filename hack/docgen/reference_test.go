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
			"`spec.maxSize` . 1 to 500 .* Required",
			"`spec.template.imageMirrors...mirrors` . list of string",
			"`spec.template.\\*` .* As `spec.template` of .ClusterPool",
			"## SSHMachine\n",
		},
		"tasks.md":    {"`images` . required", "### release-cluster"},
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
