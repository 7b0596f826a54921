package cmdutil

import (
	"cmp"
	"fmt"
	"io"
	"net/http"
	"sync/atomic"

	"opdev.io/guestcluster/internal/base/citoken"
)

// tokenWarner is a transport that warns if the token of ci-kubeconfig expires soon, and explains why it is refused.
// It prints each of the two once, after a response has set the API server's clock, and never fails a request.
type tokenWarner struct {
	next    http.RoundTripper
	clients *Clients
	out     io.Writer

	expiryChecked, refusalExplained atomic.Bool
}

func (o *Options) warnOfToken(c *Clients, next http.RoundTripper) http.RoundTripper {
	w := &tokenWarner{next: next, clients: c, out: o.ErrOut}
	// An enclosing run has warned already, and its command may parse the output of this call.
	w.expiryChecked.Store(o.Enclosing.Private != "")
	return w
}

func (w *tokenWarner) RoundTrip(request *http.Request) (*http.Response, error) {
	response, err := w.next.RoundTrip(request)
	if err != nil {
		return response, err
	}
	refused, done := response.StatusCode == http.StatusUnauthorized, &w.expiryChecked
	if refused {
		done = &w.refusalExplained
	}
	if !done.Swap(true) {
		w.warn(refused)
	}
	return response, nil
}

func (w *tokenWarner) warn(refused bool) {
	config, now := w.clients.CurrentConfig(), w.clients.Clock.Now()
	claims := citoken.Parse(config.BearerToken)
	// A token in a file of its own, such as a pod's, is not from ci-kubeconfig, and is usually rotated.
	if claims.Namespace() == "" || config.BearerTokenFile != "" {
		return
	}
	problem := claims.Expiring(now, w.clients.Lasting)
	if refused {
		problem = cmp.Or(claims.Expired(now), "is refused by the management cluster, and may be revoked")
	}
	if problem != "" {
		// The advice has no whole command, because the filter would add the flags that select this token.
		fmt.Fprintf(w.out, "warning: the token in your kubeconfig %s; ask an administrator of the management cluster "+
			"for a new file from the plugin's command ci-kubeconfig, for namespace %s\n", problem, claims.Namespace())
	}
}
