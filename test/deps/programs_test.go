package deps

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	runsProgram   = regexp.MustCompile(`exec\.(?:Command\(|LookPath\(|CommandContext\([^,]+, )"([^"]+)"`)
	usualPrograms = []string{"bash", "go", "make", "sh", "sleep"}
	// behindAFlag are files that run another program only with -update.
	behindAFlag = []string{"pkg/steps/bundle/qcow2/qcow2_test.go"}
)

// A machine that runs make test has the other programs, so nothing else would notice a missing tag.
// Compiling Kubernetes and installing packages are refused by builds.RequireTag.
func TestUntaggedTestsRunOnlyUsualPrograms(t *testing.T) {
	const files = `{{range .TestGoFiles}}{{$.ImportPath}}/{{.}} {{end}}{{range .XTestGoFiles}}{{$.ImportPath}}/{{.}} {{end}}`
	out, err := exec.Command("go", "list", "-find", "-tags=", "-f", files, module+"...").Output()
	if err != nil || len(out) == 0 {
		t.Fatalf("go list printed %q: %v", out, err)
	}
	for file := range strings.FieldsSeq(strings.ReplaceAll(string(out), module, "")) {
		text, err := os.ReadFile(filepath.Join("..", "..", file))
		if err != nil {
			t.Fatal(err)
		}
		for _, match := range runsProgram.FindAllStringSubmatch(string(text), -1) {
			if !slices.Contains(usualPrograms, filepath.Base(match[1])) && !slices.Contains(behindAFlag, file) {
				t.Errorf("%s runs %s: move that test to a file with //go:build integration", file, match[1])
			}
		}
	}
}
