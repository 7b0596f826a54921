package manifests

import (
	"fmt"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
)

// growing stays within the limit for aliases, but takes 6 MB when it is converted to JSON.
var growing = "x: [&a " + strings.Repeat("<", 50_000) + strings.Repeat(",*a", 20) + "]\n"

func TestAliasesInManyFilesAddUp(t *testing.T) {
	text := "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\n" + growing
	_, _, err := Read(&corev1.ConfigMap{Data: map[string]string{"a.yaml": text, "b.yaml": text}})
	if !strings.HasPrefix(fmt.Sprint(err), "manifest b.yaml: the YAML exceeds a limit") {
		t.Errorf("got %v", err)
	}
}

func TestFilesThatMultiplyInMemoryAreRefused(t *testing.T) {
	const valid = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\n"
	aliases := "a: &a " + strings.Repeat("sesame", 2000) + "\nb: [" + strings.Repeat("*a,", 200) + "]\n"
	lists := func(depth int) string {
		return strings.Repeat("{kind: List, items: [", depth) + strings.Repeat("]}", depth)
	}
	longType := "{apiVersion: v1, kind: " + strings.Repeat("A", 500) + "List, items: [{metadata: {name: a}}]}"
	// The cause is empty for a file that is accepted.
	for name, tt := range map[string]struct{ file, text, cause string }{
		"a few aliases":             {"b.yaml", valid + "data: {a: &a b, c: *a}", ""},
		"a repeated key":            {"b.yaml", valid + "data: {a: b, a: c}", ""},
		"many aliases":              {"b.yaml", valid + "---\n" + valid + aliases, "document 2: the YAML exceeds a limit: its aliases"},
		"a file of unknown intent":  {"b", aliases + valid, ""},
		"a manifest without suffix": {"b", valid + aliases, "aliases expand"},
		"a changelog":               {"CHANGELOG", strings.Repeat("fix: a fault\n", 250), ""},
		"a script":                  {"apply.sh", "#!/bin/sh\nset -e\n# Apply all.\ncd x && kubectl apply -f *.yaml\n", ""},
		"a backup with five Lists":  {"b.bak", lists(5), ""},
		"aliases in many documents": {"b.yaml", strings.Repeat(valid+growing+"---\n", 3), "together grow"},
		"four nested Lists":         {"b.yaml", lists(4), ""},
		"five nested Lists":         {"b.yaml", lists(5), "Lists are nested"},
		"a List with a long type":   {"b.yaml", longType, "more than 400 bytes"},
	} {
		_, _, err := Read(&corev1.ConfigMap{Data: map[string]string{"a.yaml": valid, tt.file: tt.text}})
		message := fmt.Sprint(err)
		explained := strings.HasPrefix(message, "manifest "+tt.file+": ") && strings.Contains(message, tt.cause)
		if explained != (tt.cause != "") || tt.cause == "" && err != nil || strings.Contains(message, "sesame") {
			t.Errorf("%s: got %v, want %q", name, err, tt.cause)
		}
	}
}
