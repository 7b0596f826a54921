package main

import (
	"regexp"
	"strings"
	"testing"
)

func TestReadmeQuotesThePageOfTypeCRC(t *testing.T) {
	pages := readFiles(t, ".md", "README.md", "docs/pools/crc.md")
	block := regexp.MustCompile("(?s)### OpenShift pools\n.*?```sh\n( *kubectl guestcluster .*?) *```").FindStringSubmatch(pages["README.md"])
	if block == nil {
		t.Fatal("README.md has no commands for OpenShift pools")
	}
	for line := range strings.Lines(block[1]) {
		if !strings.Contains(pages["docs/pools/crc.md"], strings.TrimLeft(line, " ")) {
			t.Errorf("docs/pools/crc.md lacks this command of README.md: %s", line)
		}
	}
}

func TestWarningPrecedesTheCommands(t *testing.T) {
	enablesPods := regexp.MustCompile(`(make|-f) quickstart-pods|init .*--type pod`)
	for name, page := range readFiles(t, ".md", "README.md", "docs/start/quickstart.md", "docs/pools/pod.md") {
		command := enablesPods.FindStringIndex(page)
		if command == nil || !strings.Contains(strings.ToLower(page[:command[0]]), "trusted jobs only") {
			t.Errorf("%s has no warning before a command that enables type pod", name)
		}
	}
}
