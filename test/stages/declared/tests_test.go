//go:build integration && linux

package declared

import (
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const root = "../../.."

var testFunction = regexp.MustCompile(`(?m)^func ((?:Test|Fuzz)\w*)\(\w+ \*testing\.[TF]\)`)

// outsideStages has the command that runs a file's tests, and the file in which that command stands.
var outsideStages = map[string]struct{ command, file string }{
	"test/conformance/kubevirt_test.go":  {"$(ALL_TAGS) -timeout 40m ./test/conformance", "Makefile"},
	"test/capispecs/suite/suite_test.go": {`"suite", "go", "test", "-c"`, "test/capispecs/specs_test.go"},
	"test/stages/declared/tests_test.go": {"./test/stages/declared", "hack/verify.sh"},
}

func TestAStageRunsEveryTest(t *testing.T) {
	runs := map[string][]goTest{} // by file
	for _, fields := range show(t) {
		run := goTest{dir: fields[1], args: fields[2:]}
		for _, file := range run.files(t) {
			runs[file] = append(runs[file], run)
		}
	}
	for _, file := range checkoutFiles(t) {
		if other, ok := outsideStages[file]; ok {
			if !strings.Contains(read(t, other.file), other.command) {
				t.Errorf("%s no longer runs %s", other.file, file)
			}
			continue
		}
		if !strings.HasSuffix(file, "_test.go") || strings.Contains(file, "/testdata/") {
			continue
		}
		for _, match := range testFunction.FindAllStringSubmatch(read(t, file), -1) {
			if !slices.ContainsFunc(runs[file], func(run goTest) bool { return run.selects(match[1]) }) {
				t.Errorf("%s: no stage runs %s: check its build tags, and the packages and patterns in hack/test.sh", file, match[1])
			}
		}
	}
}

// goTest is one call of go test.
type goTest struct {
	dir  string
	args []string
}

func (g goTest) flag(name string) string {
	if i := slices.Index(g.args, name); i >= 0 {
		return g.args[i+1]
	}
	return ""
}

func (g goTest) selects(test string) bool {
	skip := g.flag("-skip")
	skipped := skip != "" && regexp.MustCompile(skip).MatchString(test)
	return !skipped && regexp.MustCompile(g.flag("-run")).MatchString(test)
}

// files returns the test files that the call compiles.
func (g goTest) files(t *testing.T) (files []string) {
	const format = `{{range .TestGoFiles}}{{$.Dir}}/{{.}}{{"\n"}}{{end}}{{range .XTestGoFiles}}{{$.Dir}}/{{.}}{{"\n"}}{{end}}`
	packages := slices.DeleteFunc(slices.Clone(g.args), func(arg string) bool { return !strings.HasPrefix(arg, "./") })
	top, err := filepath.Abs(root)
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range lines(t, append([]string{"go", "list", "-C", g.dir, "-find", "-tags=" + g.flag("-tags"), "-f", format}, packages...)...) {
		files = append(files, strings.TrimPrefix(file, top+"/"))
	}
	return files
}

// show returns the fields of each line that hack/test.sh prints for tier all. The first is the stage.
func show(t *testing.T) (rows [][]string) {
	for _, line := range lines(t, "env", "STAGES=", "SHOW=tests", "hack/test.sh", "all") {
		rows = append(rows, strings.Split(line, "\t"))
	}
	return rows
}

// checkoutFiles are sorted.
func checkoutFiles(t *testing.T) []string {
	deleted := lines(t, "git", "ls-files", "--deleted")
	files := lines(t, "git", "-c", "core.quotePath=false", "ls-files", "--cached", "--others", "--exclude-standard")
	slices.Sort(files)
	return slices.DeleteFunc(files, func(file string) bool { return slices.Contains(deleted, file) })
}

// lines runs a command in the checkout. A complaint of hack/test.sh is a failure.
func lines(t *testing.T, command ...string) []string {
	t.Helper()
	var stderr strings.Builder
	cmd := exec.CommandContext(t.Context(), command[0], command[1:]...)
	cmd.Dir, cmd.Stderr = root, &stderr
	out, err := cmd.Output()
	if err != nil || strings.Contains("\n"+stderr.String(), "\ntest: ") {
		t.Fatalf("%s: %v\n%s", cmd, err, &stderr)
	}
	return strings.FieldsFunc(string(out), func(r rune) bool { return r == '\n' })
}

func read(t *testing.T, file string) string {
	t.Helper()
	text, err := os.ReadFile(path.Join(root, file))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
