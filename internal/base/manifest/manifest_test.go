package manifest

import (
	"encoding/json"
	"strings"
	"testing"
)

func asYAML(name string) string {
	return "apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: " + name + "\n"
}

func asJSON(name string) string {
	return "{\n\t\"apiVersion\": \"v1\", \"kind\": \"ConfigMap\", \"metadata\": {\"name\": \"" + name + "\"}\n}"
}

// Each file holds the objects a and b.
var files = map[string]string{
	"documents":           asYAML("a") + "---\n" + asYAML("b"),
	"empty documents":     "# top\n---\n" + asYAML("a") + "--- # next\n---\n" + asYAML("b") + "---\n# end",
	"BOM and CRLF":        strings.ReplaceAll("\ufeff---\n"+asYAML("a")+"---\n\ufeff"+asYAML("b"), "\n", "\r\n"),
	"separator in a text": asYAML("a") + "data:\n  x: |\n    ---\n    kind: y\n---\n" + asYAML("b"),
	"JSON stream":         "\ufeff" + asJSON("a") + "\n" + asJSON("b"),
	"JSON then YAML":      "---\n" + asJSON("a") + "\n# comment\n---\n" + asYAML("b"),
	"nested List":         `{"kind":"List","items":[` + asJSON("a") + `,{"kind":"ConfigMapList","items":[` + asJSON("b") + `]},{"kind":"List","items":[]}]}`,
	"kind ending in List": "{apiVersion: example.com/v1, kind: AllowList, metadata: {name: a}}\n---\n" + asYAML("b"),
}

func TestParseKeepsTheOrder(t *testing.T) {
	for name, text := range files {
		objects, err := Parse(map[string]string{"2": asYAML("c"), "1": text, "0": ""})
		got := ""
		for _, o := range objects {
			got += o.File + o.Name
		}
		if err != nil || got != "1a1b2c" {
			t.Errorf("%s: got %q, %v", name, got, err)
		}
	}
}

func TestParseLocatesTheMistake(t *testing.T) {
	for text, want := range map[string]string{
		asYAML("a") + "---\nkind: [":          "manifest cni.yaml: document 2: yaml: line",
		asYAML("a") + asYAML("b"):             "separate documents",
		asJSON("a") + `{"kind":`:              "document 2",
		"https://example.com/cni.yaml":        "not a YAML or JSON object",
		"apiVersion: v1":                      "kind is missing",
		"kind: Pod":                           `apiVersion ""`,
		asYAML(""):                            "no metadata.name",
		asYAML("../a"):                        "invalid name",
		"kind: List\nitems: [{metadata: {}}]": "item 1: kind is missing",
		"kind: List\nitems: 3":                "items is not a list",
	} {
		if _, err := Parse(map[string]string{"cni.yaml": text}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", text, err, want)
		}
	}
}

func FuzzParse(f *testing.F) {
	for _, text := range files {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		objects, _ := Parse(map[string]string{"file": text})
		for _, o := range objects {
			if !json.Valid(o.JSON) || o.Kind == "" || o.Name == "" || strings.Contains(o.Namespace+o.Name, "/") {
				t.Errorf("accepted %+v", o)
			}
		}
	})
}
