package savedtext

import (
	"encoding/binary"
	"strings"
	"testing"
	"unicode/utf16"
	"unicode/utf8"
)

func FuzzNormalize(f *testing.F) {
	for _, seed := range []string{"", "x", "key: välue\n\n𝄞\n"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if !utf8.ValidString(text) || strings.ContainsAny(text, "\r\ufeff") {
			Normalize([]byte(text))
			return
		}
		windows := "\ufeff" + strings.ReplaceAll(text, "\n", "\r\n")
		little, _ := binary.Append(nil, binary.LittleEndian, utf16.Encode([]rune(windows)))
		big, _ := binary.Append(nil, binary.BigEndian, utf16.Encode([]rune(windows)))
		joined := strings.ReplaceAll(text, "\n", "\n\ufeff")
		for _, saved := range []string{text, windows, joined, string(little), string(big)} {
			if got := string(Normalize([]byte(saved))); got != text {
				t.Errorf("Normalize(%q) = %q, want %q", saved, got, text)
			}
		}
	})
}
