// Package podlog removes the values of Secrets from the log of a step.
// See docs/adr/0064-a-failure-keeps-the-end-of-its-log.md.
package podlog

import (
	"cmp"
	"encoding/base64"
	"regexp"
	"slices"
	"strings"

	"opdev.io/guestcluster/internal/base/printable"
	"opdev.io/guestcluster/pkg/redact"
)

// shortestSecret keeps values such as "true" or a port from garbling the log.
const shortestSecret = 6

var (
	// longWord matches what may be a key or a token anywhere in a line.
	longWord = regexp.MustCompile(`[-_+/A-Za-z0-9]{16,}`)
	// afterKey captures the value of a key whose name suggests a credential. It is too broad to apply to a log itself.
	afterKey = regexp.MustCompile(`(?i)(?:(?:pass|pwd|secret|token|key)[\w-]*["']?\s*[:=]|password\s)\s*["']?([^\s"',]+)`)
)

// Hide applies the Filter of some secrets to one text.
func Hide(text string, secrets []string) string { return Filter(secrets)(text) }

// Filter returns a function that removes the parts of the secrets, and whatever has the form of a credential.
// Known values go first, or a pattern could take a part of one and leave the rest. The exception
// is a value such as "password", by which a pattern finds another credential.
func Filter(secrets []string) func(string) string {
	var early, late []string
	for _, line := range secretParts(secrets) {
		if redact.Text(line+"=x") == line+"="+redact.Mark {
			late = append(late, line, redact.Mark)
		} else {
			early = append(early, line, redact.Mark)
		}
	}
	before, after := strings.NewReplacer(early...), strings.NewReplacer(late...)
	return func(text string) string { return after.Replace(redact.Text(before.Replace(text))) }
}

// secretParts returns what may be a credential, the longest first: the lines of each value and the credentials
// in those, and all of that in base64.
func secretParts(secrets []string) (parts []string) {
	var encoded []string
	for _, secret := range secrets {
		if len(secret) >= shortestSecret {
			encoded = append(encoded, base64.StdEncoding.EncodeToString([]byte(secret)))
		}
		text := strings.TrimSpace(printable.Text(strings.TrimPrefix(secret, "\ufeff")))
		for line := range strings.Lines(text) {
			line = strings.TrimSpace(line)
			if line != text && strings.HasPrefix(line, "-----") {
				continue // The frame of a PEM block is how a pattern finds another one.
			}
			parts = append(append(parts, credentialsIn(line)...), likelyCredentialsIn(line)...)
			yamlKey := line != text && strings.HasSuffix(line, ":")
			if !yamlKey {
				parts = append(parts, line)
			}
		}
	}
	parts = slices.DeleteFunc(parts, func(part string) bool { return len(part) < shortestSecret })
	for _, part := range parts {
		encoded = append(encoded, base64.StdEncoding.EncodeToString([]byte(part)))
	}
	parts = append(parts, encoded...)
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
		// The first digits of what may be an ID are kept in a log, but in a Secret they are part of a credential.
		before := kept[n-1]
		removed = before[len(strings.TrimRight(before, "0123456789abcdef")):] + strings.Trim(removed, `"'\`)
		_, afterUser, _ := strings.Cut(removed, ":")
		// A pull secret has USER:PASSWORD in base64.
		login, _ := base64.StdEncoding.DecodeString(removed)
		_, password, _ := strings.Cut(string(login), ":")
		found = append(found, removed, afterUser, password)
	}
	return found
}

// likelyCredentialsIn returns the words that are suspect only because the line is from a Secret.
func likelyCredentialsIn(line string) []string {
	found := longWord.FindAllString(line, -1)
	for _, match := range afterKey.FindAllStringSubmatch(line, -1) {
		found = append(found, match[1])
	}
	return found
}
