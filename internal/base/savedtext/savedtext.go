// Package savedtext reads text as editors and shells save it.
package savedtext

import (
	"bytes"

	"golang.org/x/text/encoding/unicode"
)

// Normalize decodes UTF-16 that starts with a byte order mark, converts CRLF to LF,
// and removes a byte order mark from the start of each line, where joined files have one.
func Normalize(text []byte) []byte {
	if decoded, err := unicode.UTF16(unicode.LittleEndian, unicode.ExpectBOM).NewDecoder().Bytes(text); err == nil {
		text = decoded
	}
	text = bytes.ReplaceAll(text, []byte("\r\n"), []byte("\n"))
	return bytes.ReplaceAll(bytes.TrimPrefix(text, []byte("\ufeff")), []byte("\n\ufeff"), []byte("\n"))
}
