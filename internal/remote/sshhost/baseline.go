package sshhost

import (
	"encoding/json"
	"strconv"
	"strings"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// baseline is the state of a host just before a claim.
type baseline struct {
	Claim v1alpha1.HostClaim `json:"claim"`
	// Roots are Kubernetes' paths, with symbolic links resolved, escaped.
	Roots []string `json:"roots"`
	// Mounts has one escaped mount point per mount, including those that verification ignores.
	Mounts []string `json:"mounts"`
	State  snapshot `json:"state"`
}

func newBaseline(claim v1alpha1.HostClaim, s sections) *baseline {
	b := &baseline{Claim: claim, State: parseSnapshot(s)}
	for _, root := range s["roots"] {
		b.Roots = append(b.Roots, escape(root))
	}
	for _, line := range s.lines("mounts") {
		b.Mounts = append(b.Mounts, word(line, 0)) // findmnt has escaped it
	}
	return b
}

// parseBaseline returns nil unless the text is a baseline of the claim.
func parseBaseline(text string, claim v1alpha1.HostClaim) *baseline {
	var b baseline
	if json.Unmarshal([]byte(text), &b) != nil || b.Claim != claim || len(b.Roots) == 0 {
		return nil
	}
	return &b
}

// purgeArgs returns the arguments of scripts/purge.sh.
func (b *baseline) purgeArgs() []string {
	var args []string
	for _, root := range b.Roots {
		args = append(args, "root", unescape(root))
	}
	for directory := range b.State[kindAbsent] {
		args = append(args, "root", unescape(directory))
	}
	for _, mount := range b.Mounts {
		args = append(args, "mount", unescape(mount))
	}
	for path := range b.State[kindPath] {
		args = append(args, "path", unescape(path))
	}
	return args
}

// escape makes any bytes printable, and safe from JSON's replacement of invalid UTF-8.
func escape(text string) string {
	quoted := strconv.Quote(text)
	return strings.ReplaceAll(quoted[1:len(quoted)-1], `\"`, `"`)
}

func unescape(text string) string {
	plain, err := strconv.Unquote(`"` + strings.ReplaceAll(text, `"`, `\"`) + `"`)
	if err != nil {
		return text
	}
	return plain
}
