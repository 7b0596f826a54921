//go:build linux

package mirror

import (
	"net/http"
	"strconv"
	"strings"
	"time"
)

const linkLifetime = 30 * time.Second

// forward redirects a download twice and reports whether it has answered.
// The hop to developers.redhat.com has the path in crc-org/crc
// pkg/crc/machine/bundle/metadata_test.go. The hop to a third host with an
// expiring link is an assumption: the gateway has no public source.
func forward(w http.ResponseWriter, r *http.Request) bool {
	next := *r.URL
	next.Scheme = "https"
	query := next.Query()
	expires, err := strconv.ParseInt(query.Get("expires"), 10, 64)
	switch {
	case r.Host == publicHost:
		next.Host, next.Path = otherHost, otherTree+next.Path
	case r.Host == otherHost:
		query.Set("expires", strconv.FormatInt(time.Now().Add(linkLifetime).Unix(), 10))
		next.Host, next.Path, next.RawQuery = rigHost, strings.TrimPrefix(next.Path, otherTree), query.Encode()
	case err == nil && expires < time.Now().Unix():
		http.Error(w, "the link has expired", http.StatusForbidden)
		return true
	default:
		return false
	}
	http.Redirect(w, r, next.String(), http.StatusFound)
	return true
}
