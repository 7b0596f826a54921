// Package shellword quotes text for a POSIX shell.
package shellword

import "strings"

// Quote returns text as one literal word. It always quotes, so the word is no keyword or assignment either.
func Quote(text string) string { return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'" }
