package deps

import (
	"go/scanner"
	"go/token"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// terms maps wording that users must not see to what Kubernetes calls it.
var terms = map[*regexp.Regexp]string{
	words(`anew`):     "recreate, again",
	words(`rights`):   "permissions",
	words(`boot key`): "bundle SSH key",
	words(`hand(s|ed)?( it| them)? (out|over)`):           "bind, publish",
	words(`(gives?|given|gave)( it| \w+ cluster)? back`):  "release",
	words(`make another|(is|are|was|be|being|just) made`): "create",
	words(`a person|somebody|nobody|anybody`):             "user, administrator",
	words(`stand-ins?`):                                   "simulator",
	words(`mend(s|ed)?`):                                  "fix",
	words(`ails`):                                         "is degraded",
}

func words(pattern string) *regexp.Regexp {
	return regexp.MustCompile(`(?i)\b(` + strings.ReplaceAll(pattern, " ", `\s+`) + `)\b`)
}

func checkTerms(t *testing.T, file, text string) {
	t.Helper()
	for term, instead := range terms {
		for _, found := range term.FindAllString(text, -1) {
			t.Errorf("%s has %q; use: %s", file, found, instead)
		}
	}
}

func TestMessagesUseKubernetesTerms(t *testing.T) {
	for _, folder := range []string{"cmd", "internal", "pkg"} {
		for name, source := range sources(t, folder) {
			var s scanner.Scanner
			s.Init(token.NewFileSet().AddFile(name, -1, len(source)), []byte(source), nil, 0)
			for _, kind, text := s.Scan(); kind != token.EOF; _, kind, text = s.Scan() {
				if kind == token.STRING && strings.Contains(text, " ") {
					checkTerms(t, name, text)
				}
			}
		}
	}
}

func TestDescriptionsUseKubernetesTerms(t *testing.T) {
	comment := regexp.MustCompile(`(?m)(^|\s)#.*`)
	for _, pattern := range []string{"config/300-*", "config/monitoring/*", "tasks/*", "tasks/lessee/*", "pipelines/*"} {
		files, err := filepath.Glob(filepath.Join("..", "..", pattern+".yaml"))
		if err != nil || len(files) == 0 {
			t.Fatalf("no manifests match %s: %v", pattern, err)
		}
		for _, file := range files {
			text, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			checkTerms(t, file, comment.ReplaceAllString(string(text), ""))
		}
	}
}
