package bundle

import (
	"bytes"
	"fmt"
	"io"
	"log"
	"net/http"
	"strings"
	"testing"

	"github.com/google/go-containerregistry/pkg/registry"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/steps/bundle/bundletest"
	"opdev.io/guestcluster/pkg/steps/step"
)

const (
	ownHost   = "mirror.example.com"
	otherHost = "elsewhere.example.com"
)

func serve(text string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, text) }
}

func redirectTo(url string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) { http.Redirect(w, r, url, http.StatusFound) }
}

func answerWith(code int) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(code) }
}

// The page is longer than the test's bundle, so that a resumed download cannot notice it by its length.
// Its request ID looks like a checksum.
var maintenance = serve("\n<!DOCTYPE html>Request:\n" + strings.Repeat("0f", 16) + "\n" + strings.Repeat("<p>We will be back soon.</p>\n", 5000))

// gatewayFaults are what a gateway sends instead of a file, by a part of the message that reports them.
var gatewayFaults = map[string]http.HandlerFunc{
	ownHost + " sent a web page":        maintenance,
	ownHost + " sent an empty response": serve(""),
	ownHost + " sent text":              serve(`{"status": "maintenance"}`),
	otherHost + " sent a web page":      redirectTo("https://" + otherHost + "/sign-in"),
	"http://" + otherHost:               redirectTo("http://" + otherHost + "/sign-in"),
	"202 Accepted from " + ownHost:      answerWith(http.StatusAccepted),
}

// failing lets a handler answer some requests for the paths that contain a text, and returns how many are left.
// The mirror is also a registry, and has a sign-in page.
func (b *bench) failing(path string, fault http.HandlerFunc) (times *int) {
	times, images := new(int), registry.New(registry.Logger(log.New(io.Discard, "", 0)))
	b.mirror.Before(func(w http.ResponseWriter, r *http.Request) bool {
		switch {
		case r.URL.Path == "/sign-in":
			maintenance(w, r)
		case *times > 0 && strings.Contains(r.URL.Path, path):
			*times--
			fault(w, r)
		case strings.HasPrefix(r.URL.Path, "/v2/"):
			images.ServeHTTP(w, r)
		default:
			return false
		}
		return true
	})
	return times
}

// fetch reads the checksum and the bundle, and checks what it gets.
func (b *bench) fetch() error {
	b.Helper()
	want, err := b.client().Checksum(b.Context())
	if err != nil {
		return err
	}
	got, _, err := b.download()
	if err != nil {
		return err
	}
	if !bytes.Equal(got, bundletest.Default()) {
		return fmt.Errorf("got %d other bytes", len(got))
	}
	if !b.source.image() && want.SHA256 != bundletest.SHA256(got) {
		return fmt.Errorf("got the checksum %s", want.SHA256)
	}
	return nil
}

func TestFaultsOfAGatewayAreRetried(t *testing.T) {
	for _, path := range []string{bundletest.FileName, "sha256sum.txt", "manifests", "blobs"} {
		for text, fault := range gatewayFaults {
			t.Run(path+": "+text, func(t *testing.T) {
				b := ownMirror(t)
				times := b.failing(path, fault)
				if path == "manifests" || path == "blobs" {
					b.push(inImage())
					b.source.BundleURL = imageScheme + image
				}
				*times = 2
				wants(t, b.fetch(), 0)
				*times = 100
				if path == "manifests" { // The registry's library words its own errors.
					text = strings.TrimSuffix(text, " from "+ownHost)
				}
				wants(t, b.fetch(), step.ExitInfra, "gave up after 10 tries", text)
			})
		}
	}
}

func TestACompressedPageIsNoOldBundle(t *testing.T) {
	b := ownMirror(t)
	*b.failing(bundletest.FileName, func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "text/html")
		w.Header().Set("Content-Encoding", "gzip")
		serve("\x1f\x8b\x08\x00")(w, r)
	}) = 1
	wants(t, b.fetch(), 0)
}

func TestFilesThatAreLabelledAsPagesAreRead(t *testing.T) {
	b := ownMirror(t)
	b.mirror.Before(func(w http.ResponseWriter, _ *http.Request) bool {
		w.Header().Set("Content-Type", "text/html")
		return false
	})
	wants(t, b.fetch(), 0)
}

func TestAPageDoesNotContinueADownload(t *testing.T) {
	b, requests := ownMirror(t), 0
	*b.failing(bundletest.FileName, func(w http.ResponseWriter, r *http.Request) {
		requests++
		if requests == 1 {
			b.mirror.Cut(w, r.URL.Path, 0, 2000)
		}
		maintenance(w, r)
	}) = 2
	wants(t, b.fetch(), 0)
}

func TestOnlyARequiredSignatureIsRetried(t *testing.T) {
	faults := []http.HandlerFunc{maintenance, serve(""), redirectTo("http://" + otherHost), answerWith(400)}
	for _, fault := range faults {
		b := newBench(t)
		times := b.failing(".sig", fault)
		*times = 2
		b.wantSignedChecksum()
		*times = 100
		wants(t, b.fetch(), step.ExitInfra, "sha256sum.txt.sig")

		b.source.BundleURL = "https://" + ownHost + bundletest.Dir + bundletest.FileName
		*times = 2
		got, err := b.client().Checksum(t.Context())
		if err != nil || got.Origin != guestcluster.OriginUnsigned || *times != 1 {
			t.Errorf("got %+v and %v, after %d requests for the signature", got, err, 2-*times)
		}
	}
}

func TestAnOutageDoesNotHideTheSignature(t *testing.T) {
	b := ownMirror(t)
	b.mirror.Publish(bundletest.Default())
	*b.failing("sha256sum.txt", maintenance) = 2
	b.wantSignedChecksum()
}

// A client learns from its first request whether the registry needs a token.
func TestAPageInsteadOfTheChallengeIsNoRefusedLogin(t *testing.T) {
	b := newBench(t)
	times := b.failing("/v2/", func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/v2/" {
			maintenance(w, r)
			return
		}
		w.WriteHeader(http.StatusUnauthorized)
	})
	b.push(inImage())
	b.source.BundleURL, *times = imageScheme+image, 2
	wants(t, b.fetch(), 0)
}

func TestAShortLayerIsDownloadedAgain(t *testing.T) {
	b := newBench(t)
	times := b.failing("blobs", serve("\x00 is not the layer"))
	b.push(inImage())
	b.source.BundleURL, *times = imageScheme+image, 1
	wants(t, b.fetch(), 0)
}

func TestTheCertificateOfAnotherHostIsRetried(t *testing.T) {
	b := newBench(t)
	b.source.BundleURL = "https://unknown.example.com/" + bundletest.FileName
	wants(t, b.fetch(), step.ExitInfra, "not unknown.example.com")
}
