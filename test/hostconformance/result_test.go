package main

import "testing"

func TestOnlyListedTestsThatRanCountAsPassed(t *testing.T) {
	const report = `[{"SpecReports": [
		{"State": "passed"},
		{"ContainerHierarchyTexts": ["DNS"], "LeafNodeText": "unlisted", "State": "passed"},
		{"ContainerHierarchyTexts": ["DNS"], "LeafNodeText": "a", "State": "passed"},
		{"ContainerHierarchyTexts": ["DNS"], "LeafNodeText": "b", "State": "skipped"},
		{"ContainerHierarchyTexts": ["DNS"], "LeafNodeText": "c", "State": "failed", "Failure": {"Message": "no answer\ndetails"}}]}]`
	const want = `skipped: DNS b
failed: DNS c
    no answer
not in the report: DNS d
conformance: 1 passed, 3 failed`
	got, err := evaluate([]string{"DNS a", "DNS b", "DNS c", "DNS d"}, []byte(report))
	if err != nil || got.String() != want {
		t.Errorf("got (error %v)\n%s\nwant\n%s", err, got, want)
	}
}
