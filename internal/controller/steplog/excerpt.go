package steplog

import (
	"cmp"
	"slices"
	"strings"

	"opdev.io/guestcluster/internal/base/printable"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/redact"
)

const (
	// keptBytes is the limit of FailureStatus.LogTail.
	keptBytes = 4096
	keptLines = 40
	lineBytes = 1000
	// shortestSecret keeps values such as "true" or a port from garbling the log.
	shortestSecret = 6

	cutShort = "[the rest of the log was too long to read]"
)

// excerpt returns the last lines of a log without credentials. Escape codes are removed first, because
// they can split a credential. Lines are cut last, because a part of one is not recognized.
func excerpt(log string, secrets []string) string {
	if len(log) >= readBytes {
		log = log[:strings.LastIndexByte(log, '\n')+1] + cutShort
	}
	lines := strings.Split(strings.TrimRight(hide(printable.Text(log), secrets), " \t\n"), "\n")
	var kept []string
	room := keptBytes
	for _, line := range slices.Backward(lines) {
		if len(line) > lineBytes {
			line = v1alpha1.Truncate(line, lineBytes) + "..."
		}
		if room -= len(line) + 1; room < 0 || len(kept) == keptLines {
			break
		}
		kept = append(kept, line)
	}
	slices.Reverse(kept)
	return strings.Join(kept, "\n")
}

// hide removes each line of the secrets, and whatever has the form of a credential.
// Known values go first, or a pattern could take a part of one and leave the rest. The exception
// is a value such as "password", by which a pattern finds another credential.
func hide(text string, secrets []string) string {
	var early, late []string
	for _, line := range secretLines(secrets) {
		if redact.Text(line+"=x") == line+"="+redact.Mark {
			late = append(late, line, redact.Mark)
		} else {
			early = append(early, line, redact.Mark)
		}
	}
	return strings.NewReplacer(late...).Replace(redact.Text(strings.NewReplacer(early...).Replace(text)))
}

// secretLines returns the lines that may be credentials, the longest first.
func secretLines(secrets []string) (lines []string) {
	for _, secret := range secrets {
		text := strings.TrimSpace(printable.Text(secret))
		for line := range strings.Lines(text) {
			line = strings.TrimSpace(line)
			yamlKeyOrPEMFrame := strings.HasSuffix(line, ":") || strings.HasPrefix(line, "-----")
			if len(line) >= shortestSecret && (line == text || !yamlKeyOrPEMFrame) {
				lines = append(lines, line)
			}
		}
	}
	slices.SortFunc(lines, func(a, b string) int { return cmp.Or(len(b)-len(a), strings.Compare(a, b)) })
	return lines
}
