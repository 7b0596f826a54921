// Package citoken reads the token with which external CI logs in to the management cluster,
// so that the Tasks and the plugin say the same about its expiry. It verifies nothing.
package citoken

import (
	"encoding/base64"
	"encoding/json"
	"strings"
	"time"
)

// Account is the ServiceAccount for which the plugin's command ci-kubeconfig requests a token.
const Account = "guestcluster-ci"

// notice is how long before the expiry the warnings start.
const notice = 7 * 24 * time.Hour

// Claims are those of a JSON Web Token.
type Claims struct {
	Subject string
	Expiry  time.Time
}

// Parse returns zero Claims unless the token is a JSON Web Token that expires.
func Parse(token string) Claims {
	parts := strings.Split(token, ".")
	if len(parts) != 3 {
		return Claims{}
	}
	var claims struct {
		Sub string
		Exp int64
	}
	payload, _ := base64.RawURLEncoding.DecodeString(parts[1]) // What does not decode is not JSON either.
	if json.Unmarshal(payload, &claims) != nil || claims.Exp <= 0 {
		return Claims{}
	}
	return Claims{Subject: claims.Sub, Expiry: time.Unix(claims.Exp, 0).UTC()}
}

// Namespace returns the namespace of a token for Account, and "" for any other token.
func (c Claims) Namespace() string {
	account, isAccount := strings.CutPrefix(c.Subject, "system:serviceaccount:")
	namespace, name, _ := strings.Cut(account, ":")
	if !isAccount || name != Account {
		return ""
	}
	return namespace
}

// Expired continues the words "the token" if the token has expired, and is "" otherwise.
func (c Claims) Expired(now time.Time) string {
	if c.Expiry.IsZero() || !now.After(c.Expiry) {
		return ""
	}
	return "expired at " + c.Expiry.Format(time.RFC3339)
}

// Expiring continues the words "the token" if the token expires within a week, or before a lease that lasts
// so long can be released. It is "" otherwise.
func (c Claims) Expiring(now time.Time, lasting time.Duration) string {
	left := c.Expiry.Sub(now)
	if c.Expiry.IsZero() || left > max(lasting, notice) {
		return ""
	}
	consequence := "after which no run gets a cluster"
	if left <= lasting {
		consequence = "so this run may be unable to release its cluster"
	}
	return "expires at " + c.Expiry.Format(time.RFC3339) + ", " + consequence
}
