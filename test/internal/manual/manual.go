// Package manual reads commands from the README and the manual, so that tests run what users read.
package manual

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

// Blocks returns the code blocks in one language under a second-level heading. The test fails if there are none.
func Blocks(t *testing.T, file, heading, language string) (blocks []string) {
	t.Helper()
	page, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	_, section, _ := strings.Cut(string(page), "\n## "+heading+"\n")
	section, _, _ = strings.Cut(section, "\n## ")
	for _, match := range regexp.MustCompile("(?s)```"+language+"\n(.*?)```").FindAllStringSubmatch(section, -1) {
		blocks = append(blocks, match[1])
	}
	if len(blocks) == 0 {
		t.Fatalf("%s has no %s block under %q", file, language, heading)
	}
	return blocks
}
