package main

import (
	_ "embed"
	"fmt"
	"regexp"
	"strings"
)

// testList has one full test name a line.
//
//go:embed tests.txt
var testList string

// selectTests returns the names in list that match a regular expression.
func selectTests(list, focus string) ([]string, error) {
	pattern, err := regexp.Compile(focus)
	if err != nil {
		return nil, fmt.Errorf("the focus is not a regular expression: %w", err)
	}
	var tests []string
	for line := range strings.Lines(strings.TrimPrefix(list, "\ufeff")) {
		if name := strings.TrimSpace(line); name != "" && pattern.MatchString(name) {
			tests = append(tests, name)
		}
	}
	if len(tests) == 0 {
		return nil, fmt.Errorf("no test matches %q: see test/hostconformance/tests.txt", focus)
	}
	return tests, nil
}
