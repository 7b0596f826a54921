package redact

import (
	"regexp"
	"slices"
	"strings"
)

// maxPEMLines holds an RSA key of 8192 bits. An end that is further from a header may belong to something else.
const maxPEMLines = 110

// keyCharacter also matches a slash, a plus or a line break that is escaped, as in JSON.
const keyCharacter = `([A-Za-z0-9+/]|\\+[/nru])`

var (
	// pemBlock has no five dashes inside, so that a header alone does not take the end of the next block.
	pemBlock = regexp.MustCompile(`-----BEGIN [A-Z0-9 ]+-----(-{0,4}[^-])*-*-----END [A-Z0-9 ]+-----`)
	// pemRemnant matches what is left of a block that was cut, or that an error or a diff only quotes.
	pemRemnant = regexp.MustCompile(`(?m)-----BEGIN [A-Z0-9 ]*PRIVATE KEY.*(\n *[A-Za-z0-9+/=]+\r?$)*|` +
		`-----BEGIN [A-Z0-9 ]+-----.*|(Proc-Type|DEK-Info): [\w,-]+|` +
		`[A-Za-z0-9+/=]+(\\+[rn]| )*-----END [A-Z0-9 ]*PRIVATE KEY[A-Z ]*-----`)
	// keyLine matches what a line of a private key has between a log's prefix and suffix, except for its last line.
	keyLine    = regexp.MustCompile(`-----(BEGIN|END) [A-Z0-9 ]*PRIVATE KEY[A-Z ]*-----|` + keyCharacter + `{64,}`)
	base64Word = regexp.MustCompile(keyCharacter + `+=*`)
	// frameOrWord matches a stack frame first, so that its words are not judged separately.
	frameOrWord = regexp.MustCompile(stackFrame.String() + `|` + keyCharacter + `{8,}=*`)
	// readable matches a number, or a name in one case or in camel case.
	readable = regexp.MustCompile(`^[a-z0-9/]*([A-Z]{1,4}[a-z]{2,}/?)*[A-Z0-9]*=?$`)
)

func removePEMBlocks(text string) string {
	return pemBlock.ReplaceAllStringFunc(text, func(block string) string {
		if strings.Count(block, "\n") > maxPEMLines {
			return block
		}
		return Mark
	})
}

// removePEMParts removes what is left of blocks that lack their header or their end. It must follow removeSecrets,
// because it can take the word that identifies another credential.
func removePEMParts(text string) string {
	if !strings.Contains(text, "-----BEGIN ") && !strings.Contains(text, "PRIVATE KEY") {
		return text
	}
	lines := strings.Split(text, "\n")
	nearKey := make([]bool, len(lines))
	for i, line := range lines {
		if strings.Contains(line, "PRIVATE KEY") {
			for near := max(i-maxPEMLines, 0); near <= min(i+maxPEMLines, len(lines)-1); near++ {
				nearKey[near] = true
			}
		}
	}

	kept := slices.Clone(lines)
	for i, line := range lines {
		if !nearKey[i] && !hasBase64Run(line, 64) {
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
	for i, line := range kept {
		if nearKey[i] {
			kept[i] = frameOrWord.ReplaceAllStringFunc(line, removeUnreadable)
		}
	}
	return pemRemnant.ReplaceAllString(strings.Join(kept, "\n"), Mark)
}

// removeUnreadable judges a word near a private key, whose lines a log can wrap, escape or mix with other lines.
func removeUnreadable(word string) string {
	if isFrame := strings.Contains(word, "."); isFrame || readable.MatchString(word) || !isEncoded(word) {
		return word
	}
	return Mark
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
