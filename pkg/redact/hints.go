package redact

import (
	"slices"
	"strings"
)

// A hint is a cheap test of the lower-cased text that every match of a pattern passes.
// Running all patterns on every line is too slow for a cluster's logs.
type hint func(lower string) bool

func containsAny(words ...string) hint {
	return func(lower string) bool {
		return slices.ContainsFunc(words, func(word string) bool { return strings.Contains(lower, word) })
	}
}

// hasDashedGroups finds the three dashes of xxxxx-xxxxx-xxxxx-xxxxx.
func hasDashedGroups(text string) bool {
	for i := range len(text) - 12 {
		if text[i] == '-' && text[i+6] == '-' && text[i+12] == '-' {
			return true
		}
	}
	return false
}

// hasBase64Run finds that many consecutive base64 characters.
func hasBase64Run(text string, length int) bool {
	run := 0
	for i := 0; i < len(text) && run < length; i++ {
		switch c := text[i]; {
		case 'a' <= c && c <= 'z', 'A' <= c && c <= 'Z', '0' <= c && c <= '9', c == '+', c == '/':
			run++
		default:
			run = 0
		}
	}
	return run == length
}

// fold lower-cases text, including the long s that (?i) treats as an s.
func fold(text string) string { return strings.ReplaceAll(strings.ToLower(text), "ſ", "s") }
