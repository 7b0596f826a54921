package bundle

import (
	"fmt"
	"net/http"
	"strings"

	"opdev.io/guestcluster/internal/base/logins"
	"opdev.io/guestcluster/pkg/steps/step"
)

// basicLogin repeats a request that a file server has answered with 401, with the login that the Secret pull-secret
// has for the request's URL. The client above it never sees the login, so it cannot carry one across a redirect.
type basicLogin struct{ http.RoundTripper }

// RoundTrip implements http.RoundTripper.
func (b basicLogin) RoundTrip(request *http.Request) (*http.Response, error) {
	response, err := b.RoundTripper.RoundTrip(request)
	if err != nil || response.StatusCode != http.StatusUnauthorized {
		return response, err
	}
	config, err := logins.Load()
	if err != nil {
		response.Body.Close()
		return nil, step.UserError("Secret pull-secret: %w", err)
	}
	key, found := config.Match(request.URL.Host + request.URL.Path)
	if !found || config.Auths[key].Password == "" {
		return response, nil
	}
	response.Body.Close()
	request = request.Clone(request.Context())
	request.SetBasicAuth(config.Auths[key].Username, config.Auths[key].Password)
	return b.RoundTripper.RoundTrip(request)
}

// loginAdvice says what to do about a 401 or a 403.
func loginAdvice(response *http.Response) string {
	host := response.Request.URL.Host
	switch {
	case strings.HasPrefix(response.Request.Header.Get("Authorization"), "Basic "): // A registry's token may be anonymous.
		return host + " refused the login in Secret pull-secret"
	case response.StatusCode == http.StatusUnauthorized:
		return fmt.Sprintf("add a login for %s to Secret pull-secret", host)
	}
	return "use a URL that this cluster may read; a login in Secret pull-secret is sent only after a 401"
}
