package check

import (
	"bytes"
	"cmp"
	"io"
	"net/http"
	"net/http/httputil"

	authorizationclient "k8s.io/client-go/kubernetes/typed/authorization/v1"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/util/flowcontrol"
)

// rememberingClient returns a client that sends no request twice, because pools share most prerequisites.
// client-go waits for its rate limiter before it calls the transport, so the client has none, and the transport
// waits for limiter only if it has no answer. The client is not safe for concurrent use.
func rememberingClient(
	config rest.Config, client http.Client, limiter flowcontrol.RateLimiter,
) (*authorizationclient.AuthorizationV1Client, error) {
	config.QPS, config.RateLimiter = -1, nil
	next := cmp.Or(client.Transport, http.DefaultTransport)
	client.Transport = &answers{next: next, limiter: limiter, known: map[string]answer{}}
	return authorizationclient.NewForConfigAndClient(&config, &client)
}

// answers is a transport that remembers responses by the method, URL, headers and body of their request.
type answers struct {
	next http.RoundTripper
	// limiter is nil if the rate is unlimited.
	limiter flowcontrol.RateLimiter
	known   map[string]answer
}

type answer struct {
	response http.Response
	body     []byte
}

func (a *answers) RoundTrip(request *http.Request) (*http.Response, error) {
	request = request.Clone(request.Context()) // DumpRequest replaces the body
	key, err := httputil.DumpRequest(request, true)
	if err != nil {
		return nil, err
	}
	found, known := a.known[string(key)]
	if !known {
		if found, err = a.ask(request); err != nil {
			return nil, err
		}
	}
	// Other failures, such as an overloaded API server, may not recur.
	if code := found.response.StatusCode; code/100 == 2 || code == http.StatusNotFound || code == http.StatusForbidden {
		a.known[string(key)] = found
	}
	found.response.Body = io.NopCloser(bytes.NewReader(found.body))
	return &found.response, nil
}

func (a *answers) ask(request *http.Request) (answer, error) {
	if a.limiter != nil {
		if err := a.limiter.Wait(request.Context()); err != nil {
			return answer{}, err
		}
	}
	response, err := a.next.RoundTrip(request)
	if err != nil {
		return answer{}, err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	return answer{*response, body}, err
}
