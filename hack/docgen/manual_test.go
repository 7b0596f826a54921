package main

import (
	"io/fs"
	"maps"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var repository = os.DirFS("../..")

// readFiles returns the text of the files with an extension below some paths.
func readFiles(t *testing.T, extension string, roots ...string) map[string]string {
	t.Helper()
	files := map[string]string{}
	for _, root := range roots {
		err := fs.WalkDir(repository, root, func(name string, _ fs.DirEntry, err error) error {
			if err != nil || path.Ext(name) != extension {
				return err
			}
			data, err := fs.ReadFile(repository, name)
			files[name] = string(data)
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	return files
}

var (
	link      = regexp.MustCompile(`\]\(([^):#\s]*)#([^):\s]+)\)`)
	mention   = regexp.MustCompile(`[\s("](docs/[a-z0-9/-]+\.md)#?([a-z0-9-]*)`)
	heading   = regexp.MustCompile(`(?m)^#+ (.*)`)
	notAnchor = regexp.MustCompile(`[^\w -]`)
	snippet   = regexp.MustCompile("(?s)```yaml\n(.*?)```")
	command   = regexp.MustCompile("kubectl guestcluster ([a-z][^`|>#)&;\n]*)")
)

func exists(file, anchor string) bool {
	if _, err := fs.Stat(repository, file); err != nil || anchor == "" {
		return err == nil
	}
	page, _ := fs.ReadFile(repository, file)
	return slices.ContainsFunc(heading.FindAllStringSubmatch(string(page), -1), func(match []string) bool {
		return strings.ReplaceAll(notAnchor.ReplaceAllString(strings.ToLower(match[1]), ""), " ", "-") == anchor
	})
}

// test/deps checks the links that have no anchor.
func TestAnchorsResolve(t *testing.T) {
	for name, page := range readFiles(t, ".md", "README.md", "DEVELOPMENT.md", "docs", "examples", "pipelines", "test") {
		for _, match := range link.FindAllStringSubmatch(page, -1) {
			file := name
			if match[1] != "" {
				file = path.Join(path.Dir(name), match[1])
			}
			if !exists(file, match[2]) {
				t.Errorf("%s has the broken link %s", name, match[0])
			}
		}
	}
}

func TestMessagesNameExistingPages(t *testing.T) {
	for _, extension := range []string{".go", ".yaml", ".sh"} {
		for name, text := range readFiles(t, extension, "cmd", "config", "examples", "hack", "internal", "pkg", "tasks") {
			for _, match := range mention.FindAllStringSubmatch(text, -1) {
				if !exists(match[1], match[2]) {
					t.Errorf("%s refers to%s, which does not exist", name, match[0])
				}
			}
		}
	}
}

// excerpt reports whether a file has the lines of a snippet in order, apart from comments and indentation.
func excerpt(snippet, file string) bool {
	significant := func(text string) (lines []string) {
		for line := range strings.Lines(text) {
			if line, _, _ = strings.Cut(" "+line, " #"); strings.TrimSpace(line) != "" {
				lines = append(lines, strings.TrimSpace(line))
			}
		}
		return lines
	}
	missing := significant(snippet)
	for _, line := range significant(file) {
		if len(missing) > 0 && missing[0] == line {
			missing = missing[1:]
		}
	}
	return len(missing) == 0
}

func TestSnippetsComeFromExamples(t *testing.T) {
	examples := readFiles(t, ".yaml", "examples", "config")
	maps.Copy(examples, readFiles(t, ".yml", "examples"))
	for name, page := range readFiles(t, ".md", "README.md", "docs") {
		for _, match := range snippet.FindAllStringSubmatch(page, -1) {
			found := false
			for _, example := range examples {
				found = found || excerpt(match[1], example)
			}
			if !found {
				t.Errorf("%s has a snippet that is in no example:\n%.200s", name, match[1])
			}
		}
	}
}

func TestDocumentedCommandsExist(t *testing.T) {
	for name, page := range readFiles(t, ".md", "README.md", "docs") {
		for _, match := range command.FindAllStringSubmatch(page, -1) {
			line, _, _ := strings.Cut(match[1]+" ", " -- ")
			found, args, err := newRoot().Find(strings.Fields(line))
			if err != nil {
				t.Errorf("%s: %s: %v", name, match[0], err)
				continue
			}
			found.InitDefaultHelpFlag()
			for _, arg := range args {
				arg, _, _ = strings.Cut(arg, "=")
				if flag, long := strings.CutPrefix(arg, "--"); long && found.Flag(flag) == nil {
					t.Errorf("%s: %s: unknown flag %s", name, match[0], arg)
				}
			}
		}
	}
}
