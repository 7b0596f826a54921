package compat

import (
	"cmp"
	"os"
	"path/filepath"
	"regexp"
	"strings"
)

var (
	// pflagUsage matches an entry of pflag's usage text: shorthand, name, type and description.
	pflagUsage = regexp.MustCompile(`(?m)^  (?:(-\w), |    )(--[\w-]+)(?:\[=true\|false\])? ?(\S*) +(.*)$`)
	// helpSection matches a heading of cobra's help text and the indented lines below it.
	helpSection = regexp.MustCompile(`(?m)^(\S.*):\n((?:  .*\n)+)`)
)

// readPluginFlags returns the flags of each command that the plugin's help lists, including inherited ones.
func readPluginFlags(tree string) (map[string]members, error) {
	return readCommands(tree, "kubectl-guestcluster")
}

func readBootstrapFlags(tree string) (map[string]members, error) {
	return readCommands(tree, "cluster-bootstrap", "start")
}

// readCommands builds a program, and reads the help of a command and of all commands below it.
func readCommands(tree, name string, command ...string) (map[string]members, error) {
	folder, err := os.MkdirTemp("", name)
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(folder)
	program := filepath.Join(folder, name)
	if _, err := Output(tree, "go", "build", "-ldflags=-s -w", "-o", program, "./cmd/"+name); err != nil {
		return nil, err
	}
	found := map[string]members{}
	for queue := []string{strings.Join(command, " ")}; len(queue) > 0; queue = queue[1:] {
		help, err := Output(tree, append([]string{program}, strings.Fields(queue[0]+" --help")...)...)
		if err != nil {
			return nil, err
		}
		found[cmp.Or(queue[0], name)] = parseFlags(help)
		for _, below := range parseCommands(help) {
			queue = append(queue, strings.TrimSpace(queue[0]+" "+below))
		}
	}
	return found, nil
}

func parseFlags(help string) members {
	flags := members{}
	for _, entry := range pflagUsage.FindAllStringSubmatch(help, -1) {
		flag := member{Type: entry[3], Required: strings.Contains(entry[4], "(required)")}
		if value := flagDefault.FindStringSubmatch(entry[4]); value != nil {
			flag.Default = value[1]
		}
		flags[entry[2]] = flag
		if entry[1] != "" {
			flags[entry[1]] = member{Default: entry[2]}
		}
	}
	return flags
}

// parseCommands skips cobra's own command help.
func parseCommands(help string) (names []string) {
	_, sections, _ := strings.Cut(help, "Usage:\n")
	for _, section := range helpSection.FindAllStringSubmatch(sections, -1) {
		if heading := section[1]; heading == "Examples" || heading == "Aliases" || strings.HasSuffix(heading, "Flags") {
			continue
		}
		for line := range strings.Lines(section[2]) {
			if name := strings.Fields(line)[0]; name != "help" {
				names = append(names, name)
			}
		}
	}
	return names
}
