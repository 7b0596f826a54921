// Package podlog removes the values of Secrets from the log of a step.
// See docs/adr/0064-a-failure-keeps-the-end-of-its-log.md.
package podlog

import (
	"cmp"
	"encoding/base64"
	"slices"
	"strings"

	"opdev.io/guestcluster/internal/base/printable"
	"opdev.io/guestcluster/pkg/redact"
)

// shortestSecret keeps values such as "true" or a port from garbling the log.
const shortestSecret = 6

// Hide removes the parts of the secrets, and whatever has the form of a credential.
// Known values go first, or a pattern could take a part of one and leave the rest. The exception
// is a value such as "password", by which a pattern finds another credential.
func Hide(text string, secrets []string) string {
	var early, late []string
	for _, line := range secretParts(secrets) {
		if redact.Text(line+"=x") == line+"="+redact.Mark {
			late = append(late, line, redact.Mark)
		} else {
			early = append(early, line, redact.Mark)
		}
	}
	return strings.NewReplacer(late...).Replace(redact.Text(strings.NewReplacer(early...).Replace(text)))
}

// secretParts returns what may be a credential, the longest first: each value in base64, its lines, and the credentials in those.
func secretParts(secrets []string) (parts []string) {
	for _, secret := range secrets {
		if len(secret) >= shortestSecret {
			parts = append(parts, base64.StdEncoding.EncodeToString([]byte(secret)))
		}
		text := strings.TrimSpace(printable.Text(secret))
		for line := range strings.Lines(text) {
			line = strings.TrimSpace(line)
			yamlKeyOrPEMFrame := strings.HasSuffix(line, ":") || strings.HasPrefix(line, "-----")
			if line == text || !yamlKeyOrPEMFrame {
				parts = append(append(parts, line), credentialsIn(line)...)
			}
		}
	}
	parts = slices.DeleteFunc(parts, func(part string) bool { return len(part) < shortestSecret })
	slices.SortFunc(parts, func(a, b string) int { return cmp.Or(len(b)-len(a), strings.Compare(a, b)) })
	return slices.Compact(parts)
}

// credentialsIn returns what redact.Text removes from a line. A step that parses a file can print those without their keys.
func credentialsIn(line string) (found []string) {
	kept := strings.Split(redact.Text(line), redact.Mark)
	rest := strings.TrimPrefix(line, kept[0])
	for n := 1; n < len(kept); n++ {
		var removed string
		if n == len(kept)-1 {
			removed = strings.TrimSuffix(rest, kept[n])
		} else {
			removed, rest, _ = strings.Cut(rest, kept[n])
		}
		removed = strings.Trim(removed, `"'\`)
		_, afterUser, _ := strings.Cut(removed, ":")
		found = append(found, removed, afterUser)
	}
	return found
}
