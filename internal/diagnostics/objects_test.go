package diagnostics

import (
	"encoding/json"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"

	"opdev.io/guestcluster/pkg/redact"
)

func FuzzRedactedYAML(f *testing.F) {
	for _, seed := range []string{`password: "a b"`, `a\":`, "line\n\ttoken=x\n", "\x7f\u0085\x1b[0m", "true", ""} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, message string) {
		message = strings.ToValidUTF8(message, "?")
		compact, _ := json.Marshal(corev1.Event{Message: message, Reason: "Failed"})
		document, err := redactedYAML(compact)
		if err != nil {
			t.Fatal(err)
		}
		var got corev1.Event
		if err := yaml.Unmarshal(document, &got); err != nil || got.Message != redact.Text(message) || got.Reason != "Failed" {
			t.Errorf("%q became %q (%v):\n%s", message, got.Message, err, document)
		}
	})
}
