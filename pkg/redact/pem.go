package redact

import (
	"regexp"
	"slices"
	"strings"
)

// maxPEMLines holds an RSA key of 8192 bits. An end that is further from a header may belong to something else.
const maxPEMLines = 110

var (
	// pemBlock has no five dashes inside, so that a header alone does not take the end of the next block.
	pemBlock = regexp.MustCompile(`-----BEGIN [A-Z0-9 ]+-----(-{0,4}[^-])*-*-----END [A-Z0-9 ]+-----`)
	// pemRemnant matches what is left of a block that was cut, or that an error or a diff only quotes.
	pemRemnant = regexp.MustCompile(`(?m)-----BEGIN [A-Z0-9 ]*PRIVATE KEY.*(\n *[A-Za-z0-9+/=]+\r?$)*|` +
		`-----BEGIN [A-Z0-9 ]+-----.*|(Proc-Type|DEK-Info): [\w,-]+|` +
		`[A-Za-z0-9+/=]+(\\+[rn]| )*-----END [A-Z0-9 ]*PRIVATE KEY[A-Z ]*-----`)
	// keyLine matches what a line of a private key has between a log's prefix and suffix, except for its last line.
	keyLine    = regexp.MustCompile(`-----(BEGIN|END) [A-Z0-9 ]*PRIVATE KEY[A-Z ]*-----|[A-Za-z0-9+/]{64,}`)
	base64Word = regexp.MustCompile(`[A-Za-z0-9+/]+=*`)
)

// removePEM removes PEM blocks. Of one that lacks its header or its end, it leaves the full lines to removeLong.
func removePEM(text string) string {
	if !strings.Contains(text, "-----BEGIN ") && !strings.Contains(text, "-----END ") {
		return text
	}
	text = pemBlock.ReplaceAllStringFunc(text, func(block string) string {
		if strings.Count(block, "\n") > maxPEMLines {
			return block
		}
		return Mark
	})

	lines := strings.Split(text, "\n")
	kept := slices.Clone(lines)
	for i, line := range lines {
		if !strings.Contains(line, "PRIVATE KEY") && !hasBase64Run(line, 64) {
			continue
		}
		neighbor := i + 1
		if strings.Contains(line, "-----END ") {
			neighbor = i - 1
		}
		if 0 <= neighbor && neighbor < len(lines) {
			kept[neighbor] = removeShortLine(kept[neighbor], line)
		}
	}
	return pemRemnant.ReplaceAllString(strings.Join(kept, "\n"), Mark)
}

// removeShortLine removes the word that is in the place where a neighbor has its part of a key. A key's last line can
// look like any word, but a log puts the same punctuation around it as around the other lines.
func removeShortLine(line, neighbor string) string {
	key := keyLine.FindStringIndex(neighbor)
	if key == nil || !isEncoded(neighbor[key[0]:key[1]]) {
		return line
	}
	before, after := neighbor[:key[0]], neighbor[key[1]:]
	place := len(base64Word.FindAllString(before, -1))
	words := base64Word.FindAllStringIndex(line, place+1)
	if len(words) <= place {
		return line
	}

	start, end := words[place][0], words[place][1]
	samePrefix := punctuation(line[:start]) == punctuation(before)
	// The suffix may be incomplete, because a log can end within a line.
	if samePrefix && strings.HasPrefix(punctuation(after), punctuation(line[end:])) {
		return line[:start] + Mark + line[end:]
	}
	return line
}

func punctuation(text string) string { return base64Word.ReplaceAllString(text, "") }
