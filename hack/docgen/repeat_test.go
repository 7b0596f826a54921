package main

import (
	"path"
	"regexp"
	"strings"
	"testing"
)

var (
	namedRun     = regexp.MustCompile(`(?m)^kind: (Pipeline|Task|Custom)Run\nmetadata:\s*\{?name:`)
	generatedRun = regexp.MustCompile(`(?m)^kind: (Pipeline|Task|Custom)Run\nmetadata:\s*\{?generateName:`)
	creation     = regexp.MustCompile("(kubectl|oc|ko) (apply|create|replace) [^`|\n]*")
	filePath     = regexp.MustCompile(`[\w/.-]+(\.yaml|/)`)
)

// Applying a finished run again starts nothing. And Tekton Results keeps deleted TaskRuns, which a
// recreated run of the same name takes for its own.
func TestNoExampleShowsAnEarlierVerdict(t *testing.T) {
	for name, text := range readFiles(t, ".yaml", "examples") {
		if namedRun.MatchString(text) {
			t.Errorf("%s has a run with a fixed name: use generateName", name)
		}
		// A second kubectl create would fail for the other objects, and run their old version.
		if generatedRun.MatchString(text) && strings.Contains(text, "\n---\n") {
			t.Errorf("%s has a run beside other objects: move it to examples/runs", name)
		}
	}
}

func TestCommandsKeepTheNameOfTheirRun(t *testing.T) {
	examples := readFiles(t, ".yaml", "examples")
	hasRun := func(argument string) bool {
		for name, text := range examples {
			if (name == argument || path.Base(name) == argument || path.Dir(name)+"/" == argument) && generatedRun.MatchString(text) {
				return true
			}
		}
		return false
	}
	if !hasRun("examples/runs/ci-pipeline.yaml") {
		t.Fatal("the test does not recognize a run")
	}
	for name, page := range readFiles(t, ".md", "README.md", "DEVELOPMENT.md", "docs", "examples") {
		for line := range strings.Lines(page) {
			for _, command := range creation.FindAllString(line, -1) {
				files := command
				if strings.Contains(command+" ", "-f - ") {
					files = line
				}
				keepsName := strings.Contains(command, " create ") && strings.Contains(line, "=$(")
				for _, file := range filePath.FindAllString(files, -1) {
					if hasRun(file) && !keepsName {
						t.Errorf("%s: %s: write run=$(kubectl create -f %s -o name), and wait for that run", name, strings.TrimSpace(command), file)
					}
				}
			}
		}
	}
}
