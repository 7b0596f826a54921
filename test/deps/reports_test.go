package deps

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	reportRow   = regexp.MustCompile(`(?m)^([RT]\d+)\t(.+)\t.+\thttps://.+$`)
	reportID    = regexp.MustCompile(`\b[RT]\d+\b`)
	namedTest   = regexp.MustCompile(`^([a-zA-Z0-9_/]+\.\w+)$`)
	testFunc    = regexp.MustCompile(`(?m)^((?://.*\n)*)func (\w+)\(t \*testing\.T\)`)
	reportsLine = regexp.MustCompile(`(?m)^// Public reports: (.*)\.$`)
)

// Each report of testdata/public-reports.tsv names tests that are there and name it,
// and each report that a test names stands there with the test.
func TestReportsAreCovered(t *testing.T) {
	text, err := os.ReadFile(filepath.Join("testdata", "public-reports.tsv"))
	if err != nil {
		t.Fatal(err)
	}
	claimed := map[string][]string{}
	for _, row := range reportRow.FindAllStringSubmatch(string(text), -1) {
		id, here := row[1], row[2]
		if why, ok := strings.CutPrefix(here, "Does not apply: "); ok && why != "" {
			continue
		}
		for _, name := range strings.Split(here, ", ") {
			named := namedTest.FindStringSubmatch(name)
			if named == nil {
				t.Errorf("report %s: %q is neither a test nor says why the report does not apply", id, name)
				continue
			}
			claimed[named[1]] = append(claimed[named[1]], id)
		}
	}
	if len(claimed) < 100 {
		t.Errorf("the index names only %d tests", len(claimed))
	}
	told := reportsOfTests(t)
	for name, ids := range claimed {
		named, found := told[name]
		if !found {
			t.Errorf("%s covers %v and is not in the tree", name, ids)
		}
		for _, id := range ids {
			if !slices.Contains(named, id) {
				t.Errorf("the comment of %s does not name report %s", name, id)
			}
		}
	}
	for name, ids := range told {
		for _, id := range ids {
			if !slices.Contains(claimed[name], id) {
				t.Errorf("%s names report %s, and testdata/public-reports.tsv has no such row with it", name, id)
			}
		}
	}
}

// reportsOfTests are the reports that the comment of each test function of the
// tree names, by "folder.Function".
func reportsOfTests(t *testing.T) map[string][]string {
	t.Helper()
	root, found := filepath.Join("..", ".."), map[string][]string{}
	err := filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() || !strings.HasSuffix(path, "_test.go") {
			return err
		}
		source, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		folder, err := filepath.Rel(root, filepath.Dir(path))
		for _, f := range testFunc.FindAllStringSubmatch(string(source), -1) {
			name := folder + "." + f[2]
			found[name] = append(found[name], reportID.FindAllString(strings.Join(reportsLine.FindStringSubmatch(f[1]), ""), -1)...)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return found
}
