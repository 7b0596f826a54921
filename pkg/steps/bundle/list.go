package bundle

import (
	"regexp"
	"slices"
	"strings"

	"opdev.io/guestcluster/pkg/steps/step"
)

var (
	// taggedLine is written by sha256sum --tag, BSD's sha256 and openssl dgst.
	taggedLine = regexp.MustCompile(`^SHA(?:2-)?256 ?\((.+)\) ?= (\S+)$`)
	plainLine  = regexp.MustCompile(`^([^#\s]+)\s+\*?(.+)$`)
	// anySum matches a checksum of any algorithm, from MD5 up.
	anySum = regexp.MustCompile(`(?i)(^|= )[0-9a-f]{32,}(\s|$)`)
)

// isList distinguishes a list of checksums, even one that is of no use for the file, from other text.
func isList(text, file string) bool {
	if isPage([]byte(text)) {
		return false
	}
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		sum, name := parseLine(line)
		if name == file || sumPattern.MatchString(sum) || anySum.MatchString(line) {
			return true
		}
	}
	return false
}

// find returns a file's checksum from a list, or from a text that is only a
// checksum. A line with the file's plain name wins over lines with a path to it.
func find(list, url, file string) (string, error) {
	if sum := strings.ToLower(strings.TrimSpace(list)); sumPattern.MatchString(sum) {
		return sum, nil
	}
	var sums, byPath []string
	for line := range strings.Lines(list) {
		switch sum, name := parseLine(strings.TrimSpace(line)); {
		case name == file:
			sums = append(sums, sum)
		case strings.HasSuffix(name, "/"+file), strings.HasSuffix(name, `\`+file):
			byPath = append(byPath, sum)
		}
	}
	if len(sums) == 0 {
		sums = byPath
	}
	switch sums = slices.Compact(sums); {
	case len(sums) == 0:
		return "", step.UserError("%s: no line for %s: set its sha256", url, file)
	case len(sums) > 1 || !sumPattern.MatchString(sums[0]):
		return "", step.UserError("%s: the checksum of %s is malformed or ambiguous", url, file)
	}
	return sums[0], nil
}

func parseLine(line string) (sum, name string) {
	if m := taggedLine.FindStringSubmatch(line); m != nil {
		name, sum = m[1], m[2]
	} else if m := plainLine.FindStringSubmatch(line); m != nil {
		sum, name = m[1], m[2]
	}
	return strings.ToLower(sum), name
}
