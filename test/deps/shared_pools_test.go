package deps

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestExamplesOfSharedPoolsSetLimits(t *testing.T) {
	files, _ := filepath.Glob("../../examples/*/*.yaml")
	shared := 0
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for document := range strings.SplitSeq(string(text), "\n---\n") {
			if !strings.Contains(document, "\n  allowedNamespaces:") {
				continue
			}
			shared++
			// The API server refuses an empty list of values, but deleting the last of matchLabels opens the pool.
			if !strings.Contains(document, "\n  allowedNamespaces:\n    matchExpressions:\n") {
				t.Errorf("%s: a shared pool does not list its namespaces in matchExpressions", file)
			}
			for _, field := range []string{"maxPerNamespace", "maxTTL"} {
				if !strings.Contains(document, "\n    "+field+": ") {
					t.Errorf("%s: a shared pool lacks lease.%s", file, field)
				}
			}
		}
	}
	if shared == 0 {
		t.Error("no example shares a pool")
	}
}
