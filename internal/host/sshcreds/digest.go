package sshcreds

import (
	"crypto/sha256"
	"fmt"
)

// Digest changes with the user, the password and the key, but not with a renewed certificate or known_hosts.
// It allows guessing the password, so it belongs in a Secret.
func (c *Credentials) Digest() string {
	var key []byte
	if n := len(c.Signers); n > 0 {
		key = c.Signers[n-1].PublicKey().Marshal()
	}
	return fmt.Sprintf("%x", sha256.Sum256(fmt.Appendf(nil, "%q %q %x", c.User, c.Password, key)))
}
