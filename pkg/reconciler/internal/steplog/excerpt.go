package steplog

import (
	"slices"
	"strings"

	"opdev.io/guestcluster/internal/base/podlog"
	"opdev.io/guestcluster/internal/base/printable"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

const (
	// keptBytes is the limit of FailureStatus.LogTail.
	keptBytes = 4096
	keptLines = 40
	lineBytes = 1000

	cutShort = "[the rest of the log was too long to read]"
)

// excerpt returns the last lines of a log without credentials. Escape codes are removed first, because
// they can split a credential. Lines are cut last, because a part of one is not recognized.
func excerpt(log string, secrets []string) string {
	if len(log) >= readBytes {
		log = log[:strings.LastIndexByte(log, '\n')+1] + cutShort
	}
	lines := strings.Split(strings.TrimRight(podlog.Hide(printable.Text(log), secrets), " \t\n"), "\n")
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
