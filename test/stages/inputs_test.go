//go:build integration && linux

package stages

import (
	"fmt"
	"os/exec"
	"strings"
	"testing"
)

// moduleTier has stages that test the packages of module.
const moduleTier = `set -uo pipefail
tier=all
slow=('TestSlow*')
stage_library() { go_test -count=1 ./library; }
reads_library() { tested; }
stage_tagged() { except slow -tags e2e -parallel 2 ./library; }
reads_tagged() { tested; }
stage_user() { go_test ./user/...; }
reads_user() { tested && built ./cmd/tool && shipped config; }
stage_nested() { (cd nested && go_test ./...); }
reads_nested() { tested; }
last_lines() { :; }
source hack/stages.sh
run_stages library tagged user nested`

var module = map[string]string{
	"hack/tier.sh":            moduleTier,
	"bin/gotestsum":           "#!/bin/bash\nwhile [ $1 != --jsonfile ]; do shift; done\necho ran $(basename $2 .json)\necho '\"Test\":' >$2",
	"go.mod":                  "module m\ngo 1.24\n",
	"go.sum":                  "",
	"library/a.go":            "package library\nimport _ \"embed\"\n//go:embed script.sh\nvar script string\n",
	"library/a_windows.go":    "package library\n",
	"library/script.sh":       "",
	"library/README.md":       "",
	"library/a_test.go":       "package library\nimport \"testing\"\nfunc TestSlowly(t *testing.T) {}\n",
	"library/e2e_test.go":     "//go:build e2e\n\npackage library\n",
	"library/testdata/a/b.md": "",
	"user/a.go":               "package user\n",
	"user/a_test.go":          "package user_test\nimport (_ \"embed\"; _ \"m/helper\")\n//go:embed golden.txt\nvar golden string\n",
	"user/golden.txt":         "",
	"user/testdata/ä b":       "",
	"helper/a.go":             "package helper\nimport _ \"m/library\"\n",
	"helper/a_test.go":        "package helper\n",
	"helper/testdata/a":       "",
	"cmd/tool/main.go":        "package main\n",
	"cmd/tool/main_test.go":   "package main\n",
	"config/a.yaml":           "",
	"config/README.md":        "",
	"nested/go.mod":           "module nested\ngo 1.24\n",
	"nested/a_test.go":        "package nested\n",
}

// newModule has the real go command, but runs no test.
func newModule(t *testing.T) checkout {
	c := newCheckout(t)
	for name, text := range module {
		c.write(name, text)
	}
	goCommand, err := exec.LookPath("go")
	c.must(err)
	cache, err := exec.Command(goCommand, "env", "GOCACHE").Output()
	c.must(err)
	const script = "#!/bin/sh\n[ $1 != tool ] || exec echo gotestsum\n[ $1 != version ] || exec echo go\nGOCACHE=%q GOPATH=%q exec %q \"$@\""
	c.write("bin/go", fmt.Sprintf(script, strings.TrimSpace(string(cache)), t.TempDir(), goCommand))
	c.sh(0, "rm a.go; bash hack/tier.sh")
	return c
}

func TestAChangeRepeatsOnlyTheStagesThatReadIt(t *testing.T) {
	c := newModule(t)
	for _, tt := range []struct{ change, want string }{
		{"echo >>library/a_test.go", "library tagged"},
		{"echo >>library/e2e_test.go", "tagged"},
		{"echo >>library/testdata/a/b.md", "library tagged"},
		{"echo >>library/a.go", "library tagged user"},
		{"echo >>library/a_windows.go", "library tagged user"},
		{"echo >>library/script.sh", "library tagged user"},
		{"echo package library >library/new.go", "library tagged user"},
		{"echo >>library/a.go; bash hack/tier.sh >/dev/null; rm library/new.go", "library tagged user"},
		{"echo >>user/a_test.go", "user"},
		{"echo >>user/golden.txt", "user"},
		{"echo >>'user/testdata/ä b'", "user"},
		{"mkdir user/new; echo package new >user/new/a_test.go", "user"},
		{"echo >>helper/a.go", "user"},
		{"echo >>cmd/tool/main.go", "user"},
		{"touch config/b.yaml", "user"},
		{"echo >>go.mod", "library tagged user"},
		{"echo >>go.sum", "library tagged user"},
		{"echo >>nested/a_test.go", "nested"},
		{"echo >>nested/go.mod", "nested"},
		{"echo >>hack/tier.sh", "library tagged user nested"},
		{"echo >>hack/inputs.sh", "library tagged user nested"},
		{"echo | tee -a helper/a_test.go helper/testdata/a cmd/tool/main_test.go library/README.md config/README.md", ""},
	} {
		c.expect(0, tt.change+"; bash hack/tier.sh", tt.want, "all 4 stages have passed")
	}
}

func TestEveryFileCountsIfTheInputsAreUnknown(t *testing.T) {
	for name, change := range map[string]string{
		"a broken import":              `echo 'import _ "m/missing"' >>helper/a.go`,
		"a declared folder that moved": "mv config settings",
	} {
		t.Run(name, func(t *testing.T) {
			c := newModule(t)
			c.expect(0, change+"; bash hack/tier.sh", "user", "cannot list the inputs of stage user")
			c.expect(0, "echo >>README.md; bash hack/tier.sh", "user")
		})
	}
}

func TestShowRunsNothing(t *testing.T) {
	c := newModule(t)
	c.expect(0, "SHOW=tests STAGES=tagged bash hack/tier.sh", "", "^tagged\t.*\t-skip\t\\^TestSlow\t-tags\te2e\t-parallel\t2\t./library\n$")
	if inputs := c.sh(0, "SHOW=inputs AFRESH=1 STAGES=nested bash hack/tier.sh"); !strings.HasSuffix(inputs, "nested\thack/tier.sh\nnested\tnested/a_test.go\nnested\tnested/go.mod\n") {
		t.Errorf("the inputs are:\n%s", inputs)
	}
	c.expect(0, "bash hack/tier.sh", "")
	c.expect(1, "sed -i s/Slowly/Fast/ library/a_test.go; bash hack/tier.sh", "library", `TestSlow\* matches no test`)
}
