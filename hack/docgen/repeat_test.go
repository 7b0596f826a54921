package main

import (
	"path"
	"regexp"
	"strings"
	"testing"
)

var (
	namedRun = regexp.MustCompile(`(?m)^kind: (Pipeline|Task)Run\nmetadata:\s*\{?name:`)
	creation = regexp.MustCompile("(kubectl|oc|ko) (apply|create|replace) [^`|\n]*")
	filePath = regexp.MustCompile(`[\w/.-]+(\.yaml|/)`)
)

// Applying or creating a finished run again starts nothing. And Tekton Results keeps deleted TaskRuns, which a
// recreated run of the same name takes for its own, unless the deletion waited for them.
func TestNoCommandShowsAnEarlierVerdict(t *testing.T) {
	examples := readFiles(t, ".yaml", "examples")
	hasRun := func(argument string) bool {
		for name, text := range examples {
			if (name == argument || path.Base(name) == argument || path.Dir(name)+"/" == argument) && namedRun.MatchString(text) {
				return true
			}
		}
		return false
	}
	if !hasRun("examples/ci-pipeline.yaml") {
		t.Fatal("the test does not recognize a run")
	}
	for name, page := range readFiles(t, ".md", "README.md", "DEVELOPMENT.md", "docs", "examples") {
		for line := range strings.Lines(page) {
			for _, command := range creation.FindAllString(line, -1) {
				files := command
				if strings.Contains(command+" ", "-f - ") {
					files = line
				}
				for _, file := range filePath.FindAllString(files, -1) {
					if hasRun(file) && !strings.Contains(command, "replace --force --cascade=foreground") {
						t.Errorf("%s: %s can report the verdict of an earlier run of %s", name, strings.TrimSpace(command), file)
					}
				}
			}
		}
	}
}

// The command that repeats a run deletes all objects of its file.
func TestRepeatingARunWarnsOfItsVolume(t *testing.T) {
	_, section, _ := strings.Cut(readFiles(t, ".md", "docs")["docs/leases.md"], "### Repeat a run")
	section, _, _ = strings.Cut(section, "\n#")
	for name, text := range readFiles(t, ".yaml", "examples") {
		if namedRun.MatchString(text) && strings.Contains(text, "\nkind: PersistentVolumeClaim\n") && !strings.Contains(section, name) {
			t.Errorf("docs/leases.md does not say how to repeat the run of %s and keep its volume", name)
		}
	}
}
