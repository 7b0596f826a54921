package redact

import (
	"strings"
	"testing"
)

func FuzzHintsHideNoMatch(f *testing.F) {
	for _, seed := range []string{
		"-----BEGIN X-----", "BEARER 12345678", "Basic 12345678", "baſic 12345678", "eyJx", "sha256~x", "$2y$10$x", "Passwd=x", "TOKEN=x",
		"apiKey=x", "clientSecret=x", "Auth=abcd", "aaaaa-bbbbb-ccccc-ddddd", "abcdef.0123456789abcdef",
		"certificateKey: " + strings.Repeat("a", 64), strings.Repeat("aZ9+/", 8) + "a",
	} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		for _, secret := range secrets {
			if secret.pattern.MatchString(text) && !secret.hint(fold(text)) {
				t.Errorf("the hint of %s hides %q", secret.pattern, text)
			}
		}
		if long.MatchString(text) != hasBase64Run(text, longRun) {
			t.Errorf("the hint and the pattern of long runs disagree on %q", text)
		}
	})
}
