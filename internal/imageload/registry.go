package imageload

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
	"strings"
	"time"

	"github.com/distribution/reference"
	"github.com/google/go-containerregistry/pkg/name"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/remote"
	"github.com/google/go-containerregistry/pkg/v1/remote/transport"

	"opdev.io/guestcluster/internal/base/logins"
	"opdev.io/guestcluster/pkg/redact"
)

// registryPatience is how long a registry may send nothing.
const registryPatience = 2 * time.Minute

// registryPrefix is skopeo's prefix of an image that only its registry may supply.
const registryPrefix = "docker://"

var errPlainHTTP = errors.New("plain HTTP is not allowed")

// errDownload is a failure after a registry has begun to send a layer. The load then starts again.
var errDownload = errors.New("the download of a layer failed")

var errStalled = fmt.Errorf("the registry sent nothing for %s", registryPatience)

// repository reads one repository of a registry.
type repository struct {
	name.Repository
	puller *remote.Puller
	// advice follows an error that may mean an image which was never pushed.
	advice string
}

// notSupplied is an image that its registry lacks or denies, or whose registry cannot be reached.
type notSupplied struct{ error }

// notFound is a registry's answer 404.
type notFound struct{ error }

func isNotFound(err error) bool { return errors.As(err, new(notFound)) }

func readRegistry(ctx context.Context, sources *Sources, source string, report Reporter) ([]*image, error) {
	source, prefixed := strings.CutPrefix(source, registryPrefix)
	normal, err := normalize(source)
	if err != nil {
		return nil, fmt.Errorf("there is no such file, and %w", err)
	}
	var options []name.Option
	if sources.PlainHTTP {
		options = append(options, name.Insecure)
	}
	ref, err := name.ParseReference(normal, options...)
	if err != nil {
		return nil, err
	}
	trip, err := newTransport(sources)
	if err != nil {
		return nil, err
	}
	r := repository{Repository: ref.Context()}
	if sources.Engine == EngineNever && !prefixed {
		r.advice = ". If the image is only in your Docker or podman, load the output of docker save " + source
	}
	if r.puller, err = remote.NewPuller(remote.WithAuthFromKeychain(logins.Keychain{}),
		remote.WithTransport(watchedTransport{trip}), remote.WithUserAgent("guestcluster")); err != nil {
		return nil, err
	}
	root, err := r.puller.Get(ctx, ref)
	if err != nil {
		explained := r.explain(err)
		if !prefixed && !hasTag(source) { // it may be a mistyped path
			explained = fmt.Errorf("no archive or OCI directory has this name, so it was read as the image %s: %w", normal, explained)
		}
		if overloaded(err) || errors.Is(err, errStalled) {
			return nil, explained
		}
		return nil, notSupplied{explained}
	}
	if strings.HasPrefix(string(root.MediaType), "text/html") {
		return nil, fmt.Errorf("%s sent a web page in place of the image: check the registry and any proxy", r.RegistryStr())
	}
	if sources.Engine != EngineNever {
		report.Printf("Reading %s from the registry %s", source, r.RegistryStr())
	}
	im := newImage(r.open)
	im.documents[root.Digest], im.digests, im.exactNames = root.Manifest, []v1.Hash{root.Digest}, true
	if err := errors.Join(im.addReference(source), im.addVariants(ctx, root.Descriptor)); err != nil {
		return nil, err
	}
	if len(im.variants) == 0 {
		return nil, errors.New("its index lists no container image")
	}
	return []*image{im}, nil
}

// overloaded reports a registry that exists, and may well have the image.
func overloaded(err error) bool {
	answer, answered := errors.AsType[*transport.Error](err)
	return answered && (answer.StatusCode == http.StatusTooManyRequests || answer.StatusCode >= http.StatusInternalServerError)
}

func hasTag(name string) bool {
	ref, err := reference.ParseNormalizedNamed(name)
	return err == nil && !reference.IsNameOnly(ref)
}

func (r repository) open(ctx context.Context, d v1.Descriptor) (io.ReadCloser, error) {
	ref := r.Digest(d.Digest.String())
	if d.MediaType.IsIndex() || d.MediaType.IsImage() {
		manifest, err := r.puller.Get(ctx, ref)
		if err != nil {
			return nil, r.explain(err)
		}
		return io.NopCloser(bytes.NewReader(manifest.Manifest)), nil
	}
	layer, err := r.puller.Layer(ctx, ref)
	if err != nil {
		return nil, r.explain(err)
	}
	blob, err := layer.Compressed()
	if err != nil {
		return nil, r.explain(err)
	}
	return download{blob}, nil
}

// download marks the errors of a layer with errDownload.
type download struct{ io.ReadCloser }

func (d download) Read(p []byte) (int, error) {
	n, err := d.ReadCloser.Read(p)
	if err != nil && err != io.EOF {
		return n, fmt.Errorf("%w: %s", errDownload, redact.URLs(err.Error()))
	}
	return n, err
}

// watchedTransport ends each response that stalls. A deadline for a whole request would also end its retries.
type watchedTransport struct{ http.RoundTripper }

func (w watchedTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	response, err := w.RoundTripper.RoundTrip(r)
	if err == nil {
		response.Body = watchedBody{response.Body}
	}
	return response, err
}

type watchedBody struct{ io.ReadCloser }

func (b watchedBody) Read(p []byte) (int, error) {
	stalled := time.AfterFunc(registryPatience, func() { _ = b.Close() })
	n, err := b.ReadCloser.Read(p)
	if !stalled.Stop() {
		return n, errStalled
	}
	return n, err
}

// explain does not wrap, because the library's errors can quote signed URLs.
func (r repository) explain(err error) error {
	text, registry := strings.TrimSpace(redact.URLs(err.Error())), r.RegistryStr()
	answer, answered := errors.AsType[*transport.Error](err)
	switch {
	case answered && (answer.StatusCode == http.StatusUnauthorized || answer.StatusCode == http.StatusForbidden):
		return fmt.Errorf("%s denied access, or has no such image: check the name and %s%s", registry, r.login(), r.advice)
	case answered && answer.StatusCode == http.StatusNotFound:
		return notFound{fmt.Errorf("%s has no such image%s", registry, r.advice)}
	case strings.Contains(text, "x509: "):
		return fmt.Errorf("%s; trust the registry's CA in the system's trust store, with SSL_CERT_FILE, "+
			"or with the Task's workspace registry-ca", text)
	case strings.Contains(text, http.ErrSchemeMismatch.Error()):
		return fmt.Errorf("%s does not serve HTTPS: allow HTTP with load --plain-http, run --load-plain-http, or the Task's param plain-http", registry)
	case answered:
		return errors.New(text)
	}
	return errors.New(text + r.advice)
}

// login describes the login that applies to the repository.
func (r repository) login() string {
	config, _ := logins.Load() // A malformed file is reported before any request.
	key, _ := config.Match(r.String())
	registryKey, _ := config.Match(r.RegistryStr())
	if key != registryKey {
		return "your login for " + key
	}
	return "your login (docker login " + r.RegistryStr() + ")"
}

// secureTransport keeps logins off plain connections, which the library would try for private addresses.
type secureTransport struct{ http.RoundTripper }

func (s secureTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	if host := r.URL.Hostname(); r.URL.Scheme != "https" && host != "localhost" && !net.ParseIP(host).IsLoopback() {
		return nil, errPlainHTTP
	}
	return s.RoundTripper.RoundTrip(r)
}

func newTransport(sources *Sources) (http.RoundTripper, error) {
	trip := remote.DefaultTransport.(*http.Transport).Clone()
	trip.ResponseHeaderTimeout = registryPatience
	trip.DisableKeepAlives = true // After a change of network, a retry must not use a connection from before it.
	if len(sources.RegistryCA) > 0 {
		roots, err := x509.SystemCertPool()
		if err != nil {
			roots = x509.NewCertPool()
		}
		if !roots.AppendCertsFromPEM(sources.RegistryCA) {
			return nil, errors.New("the registry's CA has no PEM certificate")
		}
		trip.TLSClientConfig = &tls.Config{RootCAs: roots}
	}
	if sources.PlainHTTP {
		return trip, nil
	}
	return secureTransport{trip}, nil
}
