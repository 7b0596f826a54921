package suggest

import (
	"go/scanner"
	"go/token"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// sources returns the Go files of the product's folders, without tests.
func sources(t *testing.T, folders ...string) map[string]string {
	t.Helper()
	root, files := os.DirFS("../../.."), map[string]string{}
	for _, folder := range folders {
		err := fs.WalkDir(root, folder, func(name string, _ fs.DirEntry, err error) error {
			if err != nil || !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go") {
				return err
			}
			text, err := fs.ReadFile(root, name)
			files[name] = string(text)
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	return files
}

func literals(source string) (found []string) {
	var s scanner.Scanner
	s.Init(token.NewFileSet().AddFile("", -1, len(source)), []byte(source), nil, 0)
	for _, kind, text := s.Scan(); kind != token.EOF; _, kind, text = s.Scan() {
		if unquoted, err := strconv.Unquote(text); kind == token.STRING && err == nil {
			found = append(found, unquoted)
		}
	}
	return found
}

// Any message of the controller or of a step can reach the plugin's output.
func TestEverySuggestedCommandGetsTheFlags(t *testing.T) {
	var (
		target  = targetOf(t, "--context=hub")
		program = regexp.MustCompile(`\b(kubectl|oc|tkn|helm|virtctl|clusterctl) \S.*`)
		// selected commands name their cluster.
		selected = regexp.MustCompile(`^\w+ (guestcluster [a-z-]+ --context=hub|--context=hub|([a-z]+-build )?--kubeconfig)`)
		// harmless text reaches no cluster as it stands.
		harmless = regexp.MustCompile(`^(kubectl (guestcluster$|kustomize|logs and|plugin|context to)|helm template|virtctl console\)|oc login)`)
		// A verb may be an argument of Sprintf, or be appended.
		computed = regexp.MustCompile(`(kubectl (?:guestcluster )?)(%s|%\[\d\]s|$)`)
		checked  int
	)
	for name, source := range sources(t, "cmd", "internal", "pkg") {
		if path.Dir(name) == "internal/cli/suggest" {
			continue
		}
		for _, literal := range literals(source) {
			rest := target.Rewrite(computed.ReplaceAllString(literal, "${1}get"))
			for at := program.FindStringIndex(rest); at != nil; at = program.FindStringIndex(rest) {
				command, underRun := rest[at[0]:at[1]], strings.HasSuffix(rest[:at[0]], " -- ")
				accepted := underRun || selected.MatchString(command) || harmless.MatchString(command)
				if !accepted {
					t.Errorf("%s: %q would act on the current context; the package comment has the accepted forms", name, command)
				}
				rest = rest[at[0]+1:]
				checked++
			}
		}
	}
	if checked < 100 {
		t.Errorf("found only %d commands", checked)
	}
}

func TestOutputPassesTheFilter(t *testing.T) {
	// Whether a stream is a terminal may be asked anywhere.
	terminalTest := regexp.MustCompile(`Unfiltered\([\w.]+\)\.\(\*os\.File\)`)
	for way, allowed := range map[string][]string{
		`\bos\.Std(out|err)\b|\b(fmt|log)\.Print|\bprintln\(|(Out|Err)OrStd|\.Print(Err)?(ln)?\(|[cC]ommand\.Print`: nil,
		`\bUnfiltered\(`: {"cmdutil/filter.go", "cmdutil/progress.go", "kubeconfig.go", "nodeexec.go", "run/run.go"},
		`\bWithoutFlags\(`: {"cmdutil/filter.go", "cmdutil/lease.go", "cmdutil/output.go", "describe.go", "init.go",
			"init_kind.go", "kubeconfig.go"},
	} {
		bypass := regexp.MustCompile(way)
		for name, source := range sources(t, "internal/cli") {
			found := bypass.FindString(terminalTest.ReplaceAllString(source, ""))
			if found != "" && !slices.Contains(allowed, strings.TrimPrefix(name, "internal/cli/")) {
				t.Errorf("%s uses %s, so the commands that it prints get no connection flags: write to Out or ErrOut", name, found)
			}
		}
	}
}
