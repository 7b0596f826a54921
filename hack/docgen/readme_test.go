package main

import (
	"regexp"
	"strings"
	"testing"
)

// test/install runs the quickstart's commands.
func TestReadmeQuotesTheQuickstart(t *testing.T) {
	pages := readFiles(t, ".md", "README.md", "docs/quickstart.md")
	quickstart := pages["docs/quickstart.md"]
	first := regexp.MustCompile("(?s)```sh\n.*?```").FindString(quickstart)
	if first == "" || !strings.Contains(pages["README.md"], first) {
		t.Errorf("README.md lacks the first commands of docs/quickstart.md:\n%s", first)
	}
	for _, line := range regexp.MustCompile(`(?m)^.*(guestcluster-quickstart|guest\.kubeconfig)[^#\n]*`).FindAllString(pages["README.md"], -1) {
		if !strings.Contains(line, "`") && !strings.Contains(quickstart, strings.TrimSpace(line)+"\n") {
			t.Errorf("docs/quickstart.md lacks this command of README.md: %s", line)
		}
	}
}
