package compat

import "strings"

// readMakeTargets returns the targets that make help lists.
func readMakeTargets(tree string) (map[string]members, error) {
	help, err := Output(tree, "env", "MAKEFLAGS=", "make", "--no-print-directory", "help")
	if err != nil {
		return nil, err
	}
	found := map[string]members{}
	for line := range strings.Lines(help) {
		if words := strings.Fields(line); len(words) > 0 {
			found[words[0]] = nil
		}
	}
	return found, nil
}
