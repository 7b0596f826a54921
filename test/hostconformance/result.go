package main

import (
	"encoding/json"
	"fmt"
	"strings"
)

// result accounts for every listed test. One that did not run is a failure.
type result struct {
	passed   int
	failures []string
}

// specReport is a test in Ginkgo's JSON report.
type specReport struct {
	ContainerHierarchyTexts []string
	LeafNodeText            string
	State                   string
	Failure                 struct{ Message string }
}

func evaluate(tests []string, report []byte) (result, error) {
	var suites []struct{ SpecReports []specReport }
	if err := json.Unmarshal(report, &suites); err != nil {
		return result{}, fmt.Errorf("parse Ginkgo's report: %w", err)
	}
	specs := map[string]specReport{}
	for _, suite := range suites {
		for _, spec := range suite.SpecReports {
			specs[strings.Join(append(spec.ContainerHierarchyTexts, spec.LeafNodeText), " ")] = spec
		}
	}
	var r result
	for _, name := range tests {
		switch spec, found := specs[name]; {
		case !found:
			r.failures = append(r.failures, "not in the report: "+name)
		case spec.State == "passed":
			r.passed++
		default:
			cause, _, _ := strings.Cut(spec.Failure.Message, "\n")
			r.failures = append(r.failures, strings.TrimSpace(spec.State+": "+name+"\n    "+cause))
		}
	}
	return r, nil
}

func (r result) String() string {
	summary := fmt.Sprintf("conformance: %d passed, %d failed", r.passed, len(r.failures))
	return strings.Join(append(r.failures, summary), "\n")
}
