package main

import (
	"slices"
	"strings"
	"testing"
)

func TestListHasDistinctConformanceTests(t *testing.T) {
	tests, err := selectTests(testList, "")
	if err != nil || len(tests) < 100 {
		t.Fatalf("%d tests, want 100 or more: %v", len(tests), err)
	}
	for i, name := range tests {
		if !strings.Contains(name, "[Conformance]") || slices.Index(tests, name) != i {
			t.Errorf("listed twice, or not a conformance test: %s", name)
		}
	}
}

func TestSelectTests(t *testing.T) {
	const list = "\ufeffDNS one\r\n\r\nJob two\r\nDNS three"
	if got, err := selectTests(list, "^DNS"); !slices.Equal(got, []string{"DNS one", "DNS three"}) {
		t.Errorf("selected %q: %v", got, err)
	}
	for focus, want := range map[string]string{"Pod": "no test matches", "(": "not a regular expression"} {
		if _, err := selectTests(list, focus); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("focus %q: %v, want %q", focus, err, want)
		}
	}
}
