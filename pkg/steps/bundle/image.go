package bundle

import (
	"archive/tar"
	"bufio"
	"bytes"
	"compress/gzip"
	"context"
	"crypto"
	"crypto/sha256"
	"crypto/sha512"
	"encoding/hex"
	"errors"
	"fmt"
	"hash"
	"io"
	"net/http"
	"strings"

	"github.com/google/go-containerregistry/pkg/authn"
	"github.com/google/go-containerregistry/pkg/name"
	"github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/partial"
	"github.com/google/go-containerregistry/pkg/v1/remote"
	"github.com/google/go-containerregistry/pkg/v1/remote/transport"

	"opdev.io/guestcluster/internal/base/logins"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/steps/step"
)

const (
	// imageScheme is that of a bundle which is a file in an image's only layer, as
	// github.com/crc-org/snc packs them for quay.io/crcont.
	imageScheme = "oci://"
	ending      = ".crcbundle"
	userAgent   = "guestcluster-steps"
)

// parseImage reads the reference in a URL; a tag or digest must be given.
func parseImage(url string) (name.Reference, error) {
	return name.ParseReference(strings.TrimPrefix(url, imageScheme), name.StrictValidation)
}

// onlyHTTPS keeps credentials off plain connections, which the library tries
// for registries with private addresses.
type onlyHTTPS struct{ http.RoundTripper }

// RoundTrip implements http.RoundTripper.
func (o onlyHTTPS) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.URL.Scheme != "https" {
		return nil, fmt.Errorf("%s://%s: only https is allowed", r.URL.Scheme, r.URL.Host) // not final: https may work next time
	}
	return o.RoundTripper.RoundTrip(r)
}

// openImage finds the layer and begins its download. The digest says whether
// it is the right one, so a registry may send the step to any host.
func (m *Mirror) openImage(ctx context.Context) (Stream, error) {
	ref, err := parseImage(m.Source.URL())
	if err != nil {
		return nil, step.UserError("bundle-url: %w", err)
	}
	registry := *m
	var layer v1.Descriptor
	tries := 0
	err = step.Retry(ctx, m.Pause, m.Progress, func(ctx context.Context) error {
		pages := &pageRecorder{RoundTripper: onlyHTTPS{m.client.Transport}, url: m.Source.URL()}
		trip, err := m.login(ctx, ref, pages)
		if err == nil {
			registry.client = &http.Client{Transport: trip, CheckRedirect: registry.follow}
			layer, err = m.layer(ctx, ref, trip)
		}
		// After a page in place of the registry's challenge, the library sends no token and is denied access.
		if err != nil && pages.page != nil && !isVerdict(err) {
			return bounded(&tries, pages.page)
		}
		return bounded(&tries, m.explainImage(err))
	})
	if err != nil {
		return nil, err
	}
	blob := fmt.Sprintf("https://%s/v2/%s/blobs/%s", ref.Context().RegistryStr(), ref.Context().RepositoryStr(), layer.Digest)
	stream := &imageStream{Download: registry.download(ctx, blob), digest: layer.Digest, sums: map[crypto.Hash]hash.Hash{crypto.SHA256: sha256.New()}}
	stream.layerSize = layer.Size
	if _, pinned := ref.(name.Digest); !pinned && m.Source.SHA256 == "" {
		stream.sums[crypto.SHA512] = sha512.New() // the other one that gpg signs
	}
	return stream, nil
}

// isVerdict reports whether an error is about the image itself: it is missing, or it is not a bundle.
func isVerdict(err error) bool {
	answer, answered := errors.AsType[*transport.Error](err)
	return step.Final(err) || answered && answer.StatusCode == http.StatusNotFound
}

// login returns a transport that the registry lets read. Credentials come from
// $DOCKER_CONFIG/config.json, if that is there.
func (m *Mirror) login(ctx context.Context, ref name.Reference, base http.RoundTripper) (http.RoundTripper, error) {
	auth, err := authn.Resolve(ctx, logins.Keychain{}, ref.Context())
	if err != nil {
		return nil, step.UserError("Secret pull-secret: %w", err)
	}
	return transport.NewWithContext(ctx, ref.Context().Registry, auth, base, []string{ref.Scope(transport.PullScope)})
}

func (m *Mirror) layer(ctx context.Context, ref name.Reference, trip http.RoundTripper) (v1.Descriptor, error) {
	about, err := remote.Get(ref, remote.WithContext(ctx), remote.WithTransport(trip), remote.WithUserAgent(userAgent))
	if err != nil {
		return v1.Descriptor{}, err
	}
	// An index parses as a manifest too.
	root, err := v1.ParseManifest(bytes.NewReader(about.Manifest))
	if err != nil || root.SchemaVersion == 0 {
		return v1.Descriptor{}, fmt.Errorf("%s: %s sent %s instead of a manifest",
			m.Source.URL(), ref.Context().RegistryStr(), describeContent(about.Manifest))
	}
	image, err := m.choose(about)
	if err != nil {
		return v1.Descriptor{}, err
	}
	manifest, err := image.Manifest()
	if err != nil {
		return v1.Descriptor{}, err
	}
	if len(manifest.Layers) != 1 {
		return v1.Descriptor{}, step.UserError("%s has %d layers, not 1: it is not a bundle image", ref, len(manifest.Layers))
	}
	return manifest.Layers[0], nil
}

// choose takes the image for the architecture; for linux, whose bundles are libvirt's.
func (m *Mirror) choose(about *remote.Descriptor) (v1.Image, error) {
	if !about.MediaType.IsIndex() {
		return about.Image()
	}
	index, err := about.ImageIndex()
	if err != nil {
		return nil, err
	}
	images, err := partial.FindImages(index, func(d v1.Descriptor) bool {
		return d.Platform != nil && d.Platform.OS == "linux" && d.Platform.Architecture == m.Source.Arch
	})
	if err == nil && len(images) == 0 {
		err = step.UserError("%s: there is no such image for linux/%s", m.Source.URL(), m.Source.Arch)
	}
	if err != nil {
		return nil, err
	}
	return images[0], nil
}

// explainImage tells errors that trying again cannot mend.
func (m *Mirror) explainImage(err error) error {
	var answer *transport.Error
	if err == nil || !errors.As(err, &answer) || answer.Temporary() || busy(answer.StatusCode) {
		return classify(err)
	}
	if m.Source.publicImage() && answer.StatusCode == http.StatusNotFound {
		return step.UserError("%s: OKD has no bundle of this version: use one that `skopeo list-tags docker://%s` prints", m.Source.URL(), okdRepository)
	}
	switch answer.StatusCode {
	case http.StatusUnauthorized, http.StatusForbidden:
		return step.UserError("%s: the registry denied access: add its credentials to Secret pull-secret: %w", m.Source.URL(), err)
	case http.StatusNotFound, http.StatusGone:
		return step.UserError("%s: there is no such image for linux/%s: %w", m.Source.URL(), m.Source.Arch, err)
	}
	return fmt.Errorf("%s: %w", m.Source.URL(), err)
}

// imageStream is the bundle in a layer that is being downloaded.
type imageStream struct {
	*Download
	digest v1.Hash
	files  *tar.Reader
	// sums of the bundle: its own, and one more if a signature matters.
	sums   map[crypto.Hash]hash.Hash
	origin string
}

// Origin implements Stream.
func (s *imageStream) Origin() string { return s.origin }

// Read implements io.Reader.
func (s *imageStream) Read(p []byte) (n int, err error) {
	if s.files == nil {
		if s.files, err = findBundle(s.Download, s.mirror.max); err != nil {
			return 0, err
		}
	}
	n, err = s.files.Read(p)
	for _, sum := range s.sums {
		sum.Write(p[:n])
	}
	return n, err
}

// capped fails when a layer unpacks to more than a bundle may have: bundles are
// packed themselves.
type capped struct {
	io.Reader
	left int64
}

func (c *capped) Read(p []byte) (int, error) {
	n, err := c.Reader.Read(p)
	if c.left -= int64(n); c.left < 0 {
		return 0, step.UserError("the unpacked image exceeds the size limit for bundles")
	}
	return n, err
}

// findBundle moves to the bundle's file in a layer.
func findBundle(layer io.Reader, most int64) (*tar.Reader, error) {
	buffered := bufio.NewReaderSize(layer, 256<<10)
	var plain io.Reader = buffered
	if head, _ := buffered.Peek(2); bytes.Equal(head, []byte("\x1f\x8b")) {
		unpacked, err := gzip.NewReader(buffered)
		if err != nil {
			return nil, Damaged(err)
		}
		plain = unpacked
	}
	files := tar.NewReader(&capped{plain, most})
	for range maxEntries {
		header, err := files.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return nil, Damaged(err)
		}
		if header.Typeflag == tar.TypeReg && strings.HasSuffix(header.Name, ending) {
			return files, nil
		}
	}
	return nil, step.UserError("the image contains no file *%s", ending)
}

// Sum reads what is left, checks the layer and returns the checksum of the
// bundle. If nothing else vouches for it, the signature behind it may.
func (s *imageStream) Sum() (string, error) {
	_, err := io.Copy(io.Discard, s)
	signature := []byte(nil)
	if err == nil {
		signature = s.signature()
	}
	layer, failed := s.Download.Sum()
	switch {
	case failed != nil:
		return "", failed
	case layer != s.digest.Hex:
		return "", step.InfraError("%s: the registry sent a layer with SHA-256 %s: it does not match its digest and was discarded", s.URL(), layer)
	case err != nil:
		return "", step.UserError("%s: the bundle in the image is truncated: %w", s.URL(), err)
	}
	sum := hex.EncodeToString(s.sums[crypto.SHA256].Sum(nil))
	if s.origin = guestcluster.OriginUnsigned; len(s.sums) > 1 && signature != nil {
		s.origin, err = s.mirror.signedBy(signature, s.sums)
	}
	// crc refuses it too (pkg/crc/image/image.go, PullBundle).
	if source := &s.mirror.Source; err == nil && s.origin == guestcluster.OriginUnsigned && source.publicImage() && source.SHA256 == "" {
		err = step.UserError("%s is not signed with crc's key or another trusted one, and was discarded: add the signer's public key to ConfigMap trusted-keys, or set the bundle's sha256", source.URL())
	}
	return sum, err
}

// signature is the file behind the bundle, if it is a signature.
func (s *imageStream) signature() []byte {
	header, err := s.files.Next()
	if err != nil || !strings.HasSuffix(header.Name, ending+".sig") {
		return nil
	}
	signature, err := io.ReadAll(io.LimitReader(s.files, maxSmall))
	if err != nil {
		return nil
	}
	return signature
}
