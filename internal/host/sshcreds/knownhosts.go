package sshcreds

import (
	"crypto/hmac"
	"crypto/sha1"
	"encoding/base64"
	"fmt"
	"net/netip"
	"path"
	"strings"

	"golang.org/x/crypto/ssh"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// knownHost is one line of known_hosts. The package ssh/knownhosts reads only
// files, which neither the controller nor a step can write.
type knownHost struct {
	marker   string
	patterns []string
	key      ssh.PublicKey
}

// KnownKeys is what known_hosts says about one server.
type KnownKeys struct {
	Keys, Authorities, Revoked []ssh.PublicKey
}

func parseKnownHosts(content string) ([]knownHost, error) {
	var entries []knownHost
	for i, line := range strings.Split(content, "\n") {
		fields := strings.Fields(line)
		if len(fields) == 0 || strings.HasPrefix(fields[0], "#") {
			continue
		}
		var entry knownHost
		if fields[0] == "@revoked" || fields[0] == "@cert-authority" {
			entry.marker, fields = fields[0], fields[1:]
		}
		if len(fields) < 3 {
			return nil, fmt.Errorf("line %d lacks the host, the key type or the key", i+1)
		}
		var err error
		if entry.key, _, _, _, err = ssh.ParseAuthorizedKey([]byte(fields[1] + " " + fields[2])); err != nil {
			return nil, fmt.Errorf("line %d has no valid public key", i+1)
		}
		entry.patterns = strings.Split(fields[0], ",")
		entries = append(entries, entry)
	}
	return entries, nil
}

// KnownKeys returns the entries of known_hosts that apply to a server.
func (c *Credentials) KnownKeys(server v1alpha1.SSHAddress) KnownKeys {
	names := []string{strings.ToLower(server.Address)}
	if ip, err := netip.ParseAddr(server.Address); err == nil {
		names = append(names, ip.String())
	}
	var spellings []string
	for _, name := range names {
		spellings = append(spellings, fmt.Sprintf("[%s]:%d", name, server.Port))
		if server.Port == 22 {
			spellings = append(spellings, name)
		}
	}
	var known KnownKeys
	for _, entry := range c.knownHosts {
		switch {
		case entry.marker == "@revoked":
			known.Revoked = append(known.Revoked, entry.key)
		case !entry.matches(spellings):
		case entry.marker == "@cert-authority":
			known.Authorities = append(known.Authorities, entry.key)
		default:
			known.Keys = append(known.Keys, entry.key)
		}
	}
	return known
}

func (k knownHost) matches(names []string) bool {
	found := false
	for _, pattern := range k.patterns {
		pattern, negated := strings.CutPrefix(pattern, "!")
		for _, name := range names {
			if !matches(pattern, name) {
				continue
			}
			if negated {
				return false
			}
			found = true
		}
	}
	return found
}

// onlyWildcards leaves * and ? as the only special characters of a pattern.
var onlyWildcards = strings.NewReplacer(`[`, `\[`, `\`, `\\`)

func matches(pattern, name string) bool {
	if hashed, ok := strings.CutPrefix(pattern, "|1|"); ok {
		encodedSalt, sum, _ := strings.Cut(hashed, "|")
		salt, err := base64.StdEncoding.DecodeString(encodedSalt)
		mac := hmac.New(sha1.New, salt)
		mac.Write([]byte(name))
		return err == nil && base64.StdEncoding.EncodeToString(mac.Sum(nil)) == sum
	}
	ok, err := path.Match(onlyWildcards.Replace(strings.ToLower(pattern)), name)
	return err == nil && ok
}
