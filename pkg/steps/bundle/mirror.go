package bundle

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/ProtonMail/go-crypto/openpgp"
	"k8s.io/apimachinery/pkg/util/wait"

	"opdev.io/guestcluster/internal/base/savedtext"
	"opdev.io/guestcluster/pkg/steps/step"
)

// Bounds on how long a server may be silent, how often it is asked again, and
// how often it may send the step elsewhere.
const (
	dialTimeout  = 20 * time.Second
	stallTimeout = time.Minute
	maxTries     = 10
	maxRedirects = 5

	maxRetryAfter = 2 * time.Minute
)

// patient makes the back-off between tries longer than at an API: ten tries
// take two and a half minutes, in which a server or a network may be down.
func patient(api wait.Backoff) wait.Backoff {
	api.Duration, api.Cap = 2*api.Duration, 3*api.Cap
	return api
}

// Mirror downloads what a Source names.
type Mirror struct {
	// Source says what is wanted.
	Source Source
	// Progress takes lines for people.
	Progress io.Writer
	// Tell takes the progress of a download every ten seconds, if not nil.
	Tell func(progress string)
	// Pause is the back-off between tries.
	Pause wait.Backoff
	// Now is the clock.
	Now func() time.Time

	client  *http.Client
	signers openpgp.EntityList
	max     int64
	// hostWithoutLength has ended a download whose length it never stated, so the file may be incomplete.
	hostWithoutLength string
	// received is the size of that download.
	received int64
}

// NewMirror makes a client that trusts the system's CAs and the Source's own.
// dial reaches hosts; nil is the network.
func NewMirror(source Source, progress io.Writer, pause wait.Backoff, now func() time.Time, dial func(context.Context, string, string) (net.Conn, error)) (*Mirror, error) {
	size, err := source.maxBytes()
	if err != nil {
		return nil, err
	}
	trusted, err := trust(source.CABundle)
	if err != nil {
		return nil, err
	}
	keys, err := signers(source.Preset, source.KeysDir)
	if err != nil {
		return nil, err
	}
	if dial == nil {
		dial = (&net.Dialer{Timeout: dialTimeout, KeepAlive: dialTimeout}).DialContext
	}
	m := &Mirror{Source: source, Progress: progress, Pause: patient(pause), Now: now, signers: keys, max: size}
	m.client = &http.Client{
		CheckRedirect: m.follow,
		Transport: &http.Transport{
			Proxy: http.ProxyFromEnvironment, DialContext: dial,
			TLSClientConfig:     &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: trusted},
			TLSHandshakeTimeout: dialTimeout, ResponseHeaderTimeout: stallTimeout,
			DisableCompression: true,
			// No HTTP/2: all tries would share one connection, also one that is dead.
		},
	}
	if !source.image() {
		m.client.Transport = basicLogin{onlyHTTPS{m.client.Transport}}
	}
	return m, nil
}

// trust adds a file of certificates to the system's. It may be missing or
// empty: a cluster without CAs of its own has nothing to put there.
func trust(file string) (*x509.CertPool, error) {
	pool, err := x509.SystemCertPool()
	if err != nil {
		pool = x509.NewCertPool()
	}
	if file == "" {
		return pool, nil
	}
	raw, err := os.ReadFile(file)
	switch {
	case errors.Is(err, os.ErrNotExist) || (err == nil && len(bytes.TrimSpace(raw)) == 0):
		return pool, nil
	case err != nil:
		return nil, step.InfraError("read trusted CAs: %w", err)
	case !pool.AppendCertsFromPEM(savedtext.Normalize(raw)):
		return nil, step.UserError("ConfigMap trusted-ca: ca-bundle.crt contains no PEM certificate")
	}
	return pool, nil
}

// follow allows a redirect to any host by https: a checksum or a signature binds
// what is downloaded. Checksum restricts the hosts of an unsigned list.
func (m *Mirror) follow(request *http.Request, before []*http.Request) error {
	if len(before) > maxRedirects {
		return wrongResponse{fmt.Errorf("%s: more than %d redirects", before[0].URL, maxRedirects)}
	}
	request.Header.Del("Referer") // its query may hold a token
	err := m.check(request)
	if err != nil {
		return wrongResponse{fmt.Errorf("%s: redirected to %v", before[0].URL, err)}
	}
	return nil
}

func (m *Mirror) check(request *http.Request) error {
	u := request.URL
	if u.Scheme != "https" {
		return step.UserError("%s://%s: only https is allowed", u.Scheme, u.Host)
	}
	return nil
}

// get is send, but asks the public mirror's former path for a file that the current one lacks.
func (m *Mirror) get(ctx context.Context, url string, offset int64, etag string) (*http.Response, error) {
	response, err := m.send(ctx, url, offset, etag)
	file, public := strings.CutPrefix(url, mirror)
	if !public || !errors.Is(err, errMissing) {
		return response, err
	}
	response, formerErr := m.send(ctx, formerMirror+file, offset, etag)
	switch {
	case formerErr == nil:
		return response, nil
	case step.Final(formerErr):
		return nil, err
	}
	return nil, fmt.Errorf("%s was not found, and its previous location failed: %w", url, formerErr)
}

var errMissing = errors.New("the mirror has no such bundle")

// send sends one request; offset asks for the rest of a file of which etag tells
// the version. Final errors are for people, others are worth another try.
func (m *Mirror) send(ctx context.Context, url string, offset int64, etag string) (*http.Response, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return nil, step.UserError("%s: %w", url, err)
	}
	request.Header.Set("User-Agent", userAgent)
	if offset > 0 {
		request.Header.Set("Range", fmt.Sprintf("bytes=%d-", offset))
		if etag != "" {
			request.Header.Set("If-Range", etag)
		}
	}
	if err := m.check(request); err != nil {
		return nil, err
	}
	response, err := m.client.Do(request)
	if err != nil {
		return nil, classify(err)
	}
	if err := m.judge(url, response); err != nil {
		response.Body.Close()
		if !step.Final(err) {
			step.Pause(ctx, m.retryAfter(response))
		}
		return nil, err
	}
	return response, nil
}

// retryAfter is how long a busy server wants to be left alone, as seconds or
// as a date, within reason.
func (m *Mirror) retryAfter(response *http.Response) time.Duration {
	text := response.Header.Get("Retry-After")
	if seconds, err := strconv.Atoi(text); err == nil {
		return min(time.Duration(seconds)*time.Second, maxRetryAfter)
	}
	if at, err := http.ParseTime(text); err == nil {
		return min(at.Sub(m.Now()), maxRetryAfter)
	}
	return 0
}

// classify tells errors that trying again cannot mend.
func classify(err error) error {
	// A certificate that has expired, or is for another host, can be a passing fault of a gateway.
	var untrusted x509.UnknownAuthorityError
	switch {
	case step.Final(err):
		return err
	case errors.As(err, &untrusted):
		return step.UserError("%w; if the server is trusted, add its CA to ConfigMap trusted-ca, key ca-bundle.crt", err)
	}
	return err
}

// errNoRange: the server has no such part, or knows no open ends.
var errNoRange = errors.New("the server rejected the range request")

// Refuse says which bundle a complaint is about, and what helps.
// An early end is blamed on the transfer if the server has not stated the file's length.
func (m *Mirror) Refuse(err error) error {
	if m.hostWithoutLength != "" && errors.Is(err, io.ErrUnexpectedEOF) {
		return step.InfraError("%s: %s sent no length, and only %d bytes of a bundle: "+
			"if that size repeats, the file on the server is incomplete", m.Source.URL(), m.hostWithoutLength, m.received)
	}
	return step.UserError("%s: %w: use another bundle, such as those at %s, or fix this one", m.Source.URL(), err, m.Source.publisher())
}

// busy is true for an answer that another request may not get.
func busy(code int) bool {
	return code >= 500 || code == http.StatusTooManyRequests || code == http.StatusRequestTimeout
}

func (m *Mirror) judge(url string, response *http.Response) error {
	answer := fmt.Sprintf("%s: %s from %s", url, response.Status, response.Request.URL.Host)
	public := strings.HasPrefix(url, mirror) || strings.HasPrefix(url, formerMirror)
	// The public mirror needs no login, and answers 403 when it limits a client.
	rateLimited := public && response.StatusCode == http.StatusForbidden
	switch code := response.StatusCode; {
	case code == http.StatusOK, code == http.StatusPartialContent:
		return nil
	case code == http.StatusNotFound, code == http.StatusGone:
		return step.UserError("%s: %w; available versions are listed at %s", answer, errMissing, m.Source.versionsURL())
	case busy(code), rateLimited:
		return errors.New(answer)
	case code == http.StatusUnauthorized, code == http.StatusForbidden:
		return step.UserError("%s: %s", answer, loginAdvice(response))
	case code == http.StatusRequestedRangeNotSatisfiable:
		return errNoRange
	default:
		return wrongResponse{errors.New(answer)}
	}
}
