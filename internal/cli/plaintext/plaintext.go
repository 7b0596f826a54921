// Package plaintext prepares text from a cluster for a terminal.
package plaintext

import (
	"regexp"

	"opdev.io/guestcluster/internal/base/printable"
	"opdev.io/guestcluster/internal/base/shellword"
)

var needsNoQuotes = regexp.MustCompile(`^[\w./=:-]+$`)

// Line returns text as one line without control characters or escape sequences.
func Line(text string) string { return printable.Line(text) }

// Shorten limits text to width characters.
func Shorten(text string, width int) string {
	if runes := []rune(text); len(runes) > width {
		return string(runes[:max(width-3, 0)]) + "..."
	}
	return text
}

// Quote returns text as one word of a POSIX shell command.
func Quote(text string) string {
	if text = Line(text); needsNoQuotes.MatchString(text) {
		return text
	}
	return shellword.Quote(text)
}
