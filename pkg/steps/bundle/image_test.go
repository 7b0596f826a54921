package bundle

import (
	"archive/tar"
	"bytes"
	"context"
	"crypto"
	"io"
	"log"
	"maps"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/ProtonMail/go-crypto/openpgp/packet"
	"github.com/google/go-containerregistry/pkg/name"
	"github.com/google/go-containerregistry/pkg/registry"
	"github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/remote"
	"github.com/google/go-containerregistry/pkg/v1/remote/transport"
	"github.com/google/go-containerregistry/pkg/v1/tarball"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/steps/bundle/bundletest"
	"opdev.io/guestcluster/pkg/steps/step"
)

const image = "mirror.example.com/crcont/openshift-bundle:4.22.7"

// registry makes the mirror a registry too.
func (b *bench) registry() {
	handler := registry.New(registry.Logger(log.New(io.Discard, "", 0)))
	b.mirror.Before(func(w http.ResponseWriter, r *http.Request) bool {
		if strings.HasPrefix(r.URL.Path, "/v2/") {
			handler.ServeHTTP(w, r)
			return true
		}
		return false
	})
}

// push publishes an image whose layers hold these files, and returns its digest.
func (b *bench) push(layers ...map[string][]byte) string {
	b.Helper()
	return b.pushAs(image, layers...)
}

func (b *bench) pushAs(image string, layers ...map[string][]byte) string {
	b.Helper()
	made, err := mutate.ConfigFile(empty.Image, &v1.ConfigFile{OS: "linux", Architecture: bundletest.Arch})
	if err != nil {
		b.Fatal(err)
	}
	for _, files := range layers {
		var packed bytes.Buffer
		w := tar.NewWriter(&packed)
		for _, name := range slices.Sorted(maps.Keys(files)) {
			content := files[name]
			if err := w.WriteHeader(&tar.Header{Name: name, Mode: 0o644, Size: int64(len(content))}); err != nil {
				b.Fatal(err)
			}
			_, _ = w.Write(content)
		}
		_ = w.Close()
		layer, err := tarball.LayerFromOpener(func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(packed.Bytes())), nil })
		if err == nil {
			made, err = mutate.AppendLayers(made, layer)
		}
		if err != nil {
			b.Fatal(err)
		}
	}
	ref, err := name.ParseReference(image)
	if err == nil {
		err = remote.Write(ref, made, remote.WithTransport(b.client().client.Transport))
	}
	if err != nil {
		b.Fatal(err)
	}
	digest, err := made.Digest()
	if err != nil {
		b.Fatal(err)
	}
	return digest.String()
}

func inImage() map[string][]byte {
	return map[string][]byte{bundletest.FileName: bundletest.Default()}
}

func TestBundlesInImages(t *testing.T) {
	for name, tt := range map[string]struct {
		url    func(digest string) string
		origin string
	}{
		"by tag":    {func(string) string { return imageScheme + image }, guestcluster.OriginUnsigned},
		"by digest": {func(digest string) string { return imageScheme + strings.TrimSuffix(image, ":4.22.7") + "@" + digest }, guestcluster.OriginSpec},
	} {
		t.Run(name, func(t *testing.T) {
			b := newBench(t)
			b.registry()
			b.source.BundleURL = tt.url(b.push(inImage()))
			got, download, err := b.download()
			if err != nil || !bytes.Equal(got, bundletest.Default()) {
				t.Fatalf("%d bytes: %v", len(got), err)
			}
			sum, err := download.Sum()
			want, failed := b.client().Checksum(context.Background())
			if err != nil || failed != nil || sum != bundletest.SHA256(bundletest.Default()) || want != (Checksum{Origin: tt.origin}) {
				t.Errorf("%s, %+v: %v, %v", sum, want, err, failed)
			}
		})
	}
}

// quay.io/crcont has a signature beside each bundle, by a key of its own.
func TestBundlesInImagesAreSigned(t *testing.T) {
	who, other := newSigner(t, packet.PubKeyAlgoEdDSA), newSigner(t, packet.PubKeyAlgoEdDSA)
	for name, tt := range map[string]struct {
		signature []byte
		change    func(*Source)
		signer    string
		text      string
	}{
		"with SHA-512":               {who.signFile(t, bundletest.Default(), crypto.SHA512), nil, fingerprint(who.Entity), ""},
		"with SHA-256":               {who.signFile(t, bundletest.Default(), crypto.SHA256), nil, fingerprint(who.Entity), ""},
		"with SHA-384":               {who.signFile(t, bundletest.Default(), crypto.SHA384), nil, "", "SHA-384 is not supported"},
		"another bundle":             {who.signFile(t, []byte("another"), crypto.SHA512), nil, "", "signature beside the bundle is invalid"},
		"another, but with a sha256": {who.signFile(t, []byte("another"), crypto.SHA512), func(s *Source) { s.SHA256 = bundletest.SHA256(bundletest.Default()) }, guestcluster.OriginUnsigned, ""},
		"by a stranger":              {other.signFile(t, bundletest.Default(), crypto.SHA512), nil, guestcluster.OriginUnsigned, ""},
		"with noise":                 {[]byte("noise"), nil, "", "signature beside the bundle is invalid"},
	} {
		t.Run(name, func(t *testing.T) {
			b := newBench(t)
			b.registry()
			files := inImage()
			files[bundletest.FileName+".sig"] = tt.signature
			b.push(files)
			b.source.BundleURL, b.source.KeysDir = imageScheme+image, who.folder(t)
			if tt.change != nil {
				tt.change(&b.source)
			}
			_, download, err := b.download()
			if err != nil {
				t.Fatal(err)
			}
			sum, err := download.Sum()
			if tt.text != "" {
				wants(t, err, step.ExitUser, tt.text, "set the bundle's sha256")
				return
			}
			if err != nil || sum != bundletest.SHA256(bundletest.Default()) || download.Origin() != tt.signer {
				t.Errorf("%s, by %s: %v", sum, download.Origin(), err)
			}
		})
	}
}

func TestACutLayerIsReadOn(t *testing.T) {
	b := newBench(t)
	handler, cuts := registry.New(registry.Logger(log.New(io.Discard, "", 0))), 0
	b.mirror.Before(func(w http.ResponseWriter, r *http.Request) bool {
		if r.Method == http.MethodGet && strings.Contains(r.URL.Path, "/blobs/") && cuts < 3 {
			cuts++
			w = &short{ResponseWriter: w, left: 700}
		}
		handler.ServeHTTP(w, r)
		return true
	})
	b.push(inImage())
	cuts = 0
	b.source.BundleURL = imageScheme + image
	if got, _, err := b.download(); err != nil || !bytes.Equal(got, bundletest.Default()) || cuts != 3 {
		t.Errorf("%d bytes after %d cuts: %v", len(got), cuts, err)
	}
}

func TestALayerThatEndsEarlyWithoutALengthIsReadOn(t *testing.T) {
	b := newBench(t)
	handler, ends := registry.New(registry.Logger(log.New(io.Discard, "", 0))), 0
	b.mirror.Before(func(w http.ResponseWriter, r *http.Request) bool {
		readsBlob := r.Method == http.MethodGet && strings.Contains(r.URL.Path, "/blobs/")
		if !readsBlob || ends == 0 {
			handler.ServeHTTP(w, r)
			return true
		}
		ends--
		whole := httptest.NewRecorder()
		handler.ServeHTTP(whole, r)
		w.(http.Flusher).Flush() // The response then has no Content-Length.
		_, _ = w.Write(whole.Body.Bytes()[:700])
		return true
	})
	b.push(inImage())
	b.source.BundleURL, ends = imageScheme+image, 1
	wants(t, b.fetch(), 0)
	if ends > 0 {
		t.Error("no layer ended early")
	}
}

// short hangs up after some bytes.
type short struct {
	http.ResponseWriter
	left int
}

func (s *short) Write(p []byte) (int, error) {
	n := min(len(p), s.left)
	s.left -= n
	_, _ = s.ResponseWriter.Write(p[:n])
	if s.left == 0 {
		s.ResponseWriter.(http.Flusher).Flush()
		panic(http.ErrAbortHandler)
	}
	return n, nil
}

// quay.io sends everybody to a host of its content network.
func TestARegistryMaySendElsewhere(t *testing.T) {
	b := newBench(t)
	handler := registry.New(registry.Logger(log.New(io.Discard, "", 0)))
	b.mirror.Before(func(w http.ResponseWriter, r *http.Request) bool {
		if r.Method == http.MethodGet && strings.Contains(r.URL.Path, "/blobs/") && r.Host != "elsewhere.example.com" {
			http.Redirect(w, r, "https://elsewhere.example.com"+r.URL.Path, http.StatusTemporaryRedirect)
			return true
		}
		handler.ServeHTTP(w, r)
		return true
	})
	b.push(inImage())
	b.source.BundleURL = imageScheme + image
	if got, _, err := b.download(); err != nil || !bytes.Equal(got, bundletest.Default()) {
		t.Errorf("%d bytes: %v", len(got), err)
	}
}

// Nothing but the digest tells a layer from another one.
func TestALayerThatWasReplaced(t *testing.T) {
	b := newBench(t)
	handler := registry.New(registry.Logger(log.New(io.Discard, "", 0)))
	var other bytes.Buffer
	w := tar.NewWriter(&other)
	_ = w.WriteHeader(&tar.Header{Name: bundletest.FileName, Mode: 0o644, Size: int64(len(bundletest.Default()))})
	_, _ = w.Write(bundletest.Default())
	_ = w.Close()
	b.mirror.Before(func(w http.ResponseWriter, r *http.Request) bool {
		if r.Method == http.MethodGet && strings.Contains(r.URL.Path, "/blobs/") {
			_, _ = w.Write(other.Bytes())
			return true
		}
		handler.ServeHTTP(w, r)
		return true
	})
	b.push(inImage())
	b.source.BundleURL = imageScheme + image
	_, download, err := b.download()
	if err != nil {
		t.Fatal(err)
	}
	_, err = download.Sum()
	wants(t, err, step.ExitInfra, "sent a layer with SHA-256 "+bundletest.SHA256(other.Bytes()))
}

func TestImagesThatAreRefused(t *testing.T) {
	for name, tt := range map[string]struct {
		layers []map[string][]byte
		tag    string
		change func(*Source)
		text   string
	}{
		"no bundle in it": {[]map[string][]byte{{"etc/passwd": []byte("x")}}, "4.22.7", nil, "the image contains no file *.crcbundle"},
		"two layers":      {[]map[string][]byte{inImage(), {"x": nil}}, "4.22.7", nil, "has 2 layers, not 1"},
		"no such tag":     {[]map[string][]byte{inImage()}, "4.22.8", nil, "there is no such image for linux/amd64"},
		"a bomb":          {[]map[string][]byte{{"zeros": make([]byte, 2<<20)}}, "4.22.7", func(s *Source) { s.MaxBundleSize = "1Mi" }, "unpacked image exceeds the size limit"},
	} {
		t.Run(name, func(t *testing.T) {
			b := newBench(t)
			b.registry()
			b.push(tt.layers...)
			b.source.BundleURL = imageScheme + strings.Replace(image, "4.22.7", tt.tag, 1)
			if tt.change != nil {
				tt.change(&b.source)
			}
			_, _, err := b.download()
			wants(t, err, step.ExitUser, tt.text)
		})
	}
}

func TestAnImageForAnotherArchitecture(t *testing.T) {
	b := newBench(t)
	b.registry()
	b.push(inImage())
	ref, err := name.ParseReference(image)
	if err != nil {
		t.Fatal(err)
	}
	through := remote.WithTransport(b.client().client.Transport)
	one, err := remote.Image(ref, through)
	if err != nil {
		t.Fatal(err)
	}
	index := mutate.AppendManifests(empty.Index, mutate.IndexAddendum{Add: one, Descriptor: v1.Descriptor{Platform: &v1.Platform{OS: "linux", Architecture: "amd64"}}},
		mutate.IndexAddendum{Add: empty.Image, Descriptor: v1.Descriptor{Platform: &v1.Platform{OS: "darwin", Architecture: "arm64"}}})
	if err := remote.WriteIndex(ref, index, through); err != nil {
		t.Fatal(err)
	}
	b.source.BundleURL = imageScheme + image
	if _, _, err := b.download(); err != nil {
		t.Error(err)
	}
	b.source.Arch = "arm64"
	_, _, err = b.download()
	wants(t, err, step.ExitUser, "there is no such image for linux/arm64")
}

func TestAPullSecretOpensTheRegistry(t *testing.T) {
	b := newBench(t)
	handler := registry.New(registry.Logger(log.New(io.Discard, "", 0)))
	open := true
	b.mirror.Before(func(w http.ResponseWriter, r *http.Request) bool {
		if user, password, _ := r.BasicAuth(); !open && user+password != "mesesame" {
			w.Header().Set("WWW-Authenticate", `Basic realm="x"`)
			w.WriteHeader(http.StatusUnauthorized)
			return true
		}
		handler.ServeHTTP(w, r)
		return true
	})
	b.push(inImage())
	open = false
	b.source.BundleURL = imageScheme + image
	dir := t.TempDir()
	t.Setenv("HOME", dir)
	t.Setenv("DOCKER_CONFIG", dir)
	_, _, err := b.download()
	wants(t, err, step.ExitUser, "Secret pull-secret")
	b.save(filepath.Join(dir, "config.json"), `{"auths": {
		"mirror.example.com": {"username": "other", "password": "other"},
		"mirror.example.com/crcont": {"auth": "bWU6c2VzYW1l"}}}`)
	if _, _, err := b.download(); err != nil {
		t.Error(err)
	}
}

func TestABusyRegistryIsNoMistakeOfTheUser(t *testing.T) {
	for _, code := range []int{http.StatusTooManyRequests, http.StatusServiceUnavailable, 520} {
		answer := &transport.Error{StatusCode: code, Errors: []transport.Diagnostic{{Code: "BUSY"}}}
		if err := (&Mirror{}).explainImage(answer); step.Final(err) {
			t.Errorf("status %d is final: %v", code, err)
		}
	}
}
