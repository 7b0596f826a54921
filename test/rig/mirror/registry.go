package mirror

import (
	"archive/tar"
	"bytes"
	"context"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"

	"github.com/google/go-containerregistry/pkg/name"
	"github.com/google/go-containerregistry/pkg/registry"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/remote"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
	"github.com/google/go-containerregistry/pkg/v1/types"
)

// Repository has an image for each odd bundle, as quay.io/crcont has them for
// the published ones: the version is the tag.
const Repository = "crcont/openshift-bundle"

// images is a registry whose images are made when first asked for.
type images struct {
	handler http.Handler
	mu      sync.Mutex
	made    map[string]bool
}

func newImages() *images {
	return &images{handler: registry.New(registry.Logger(log.New(io.Discard, "", 0))), made: map[string]bool{}}
}

func (s *Server) serveImage(w http.ResponseWriter, r *http.Request) {
	s.once.Do(func() { s.images = newImages() })
	tag, found := strings.CutPrefix(r.URL.Path, "/v2/"+Repository+"/manifests/")
	if odd, known := OddOf(tag); found && known {
		if err := s.images.make(r.Context(), s, odd); err != nil {
			s.fail(w, r, err)
			return
		}
	}
	if tag, found := strings.CutPrefix(r.URL.Path, "/v2/"+okdRepository+"/manifests/"); found && isOKD(tag) {
		if err := s.images.makeOKD(r.Context(), s, tag); err != nil {
			s.fail(w, r, err)
			return
		}
	}
	s.images.handler.ServeHTTP(w, r)
}

func (i *images) make(ctx context.Context, s *Server, odd Odd) error {
	i.mu.Lock()
	defer i.mu.Unlock()
	if i.made[odd.Version] {
		return nil
	}
	dir, err := s.folder(ctx, odd.Version)
	if err != nil {
		return err
	}
	image, err := pack(v1.Platform{OS: "linux", Architecture: odd.options().Arch}, filepath.Join(dir, odd.options().File()))
	if err != nil {
		return fmt.Errorf("make an image of bundle %s: %w", odd.Version, err)
	}
	ref, err := name.NewTag("registry.invalid/" + Repository + ":" + odd.Version)
	if err != nil {
		return fmt.Errorf("name the image: %w", err)
	}
	if err := remote.Write(ref, image, remote.WithTransport(local{i.handler})); err != nil {
		return fmt.Errorf("push bundle %s: %w", odd.Version, err)
	}
	i.made[odd.Version] = true
	return nil
}

// pack makes an image whose one layer holds some files.
// Upstream: crc-org/crc pkg/crc/image/image.go, PullBundle. Odd bundles have no signature beside them.
func pack(platform v1.Platform, files ...string) (v1.Image, error) {
	var layer bytes.Buffer
	w := tar.NewWriter(&layer)
	for _, file := range files {
		content, err := os.ReadFile(file)
		if err == nil {
			err = w.WriteHeader(&tar.Header{Name: filepath.Base(file), Mode: 0o644, Size: int64(len(content))})
		}
		if err == nil {
			_, err = w.Write(content)
		}
		if err != nil {
			return nil, err
		}
	}
	if err := w.Close(); err != nil {
		return nil, err
	}
	packed, err := tarball.LayerFromOpener(func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(layer.Bytes())), nil },
		tarball.WithMediaType(types.OCILayer), tarball.WithCompressedCaching)
	if err != nil {
		return nil, err
	}
	base, err := mutate.ConfigFile(mutate.ConfigMediaType(mutate.MediaType(empty.Image, types.OCIManifestSchema1), types.OCIConfigJSON), &v1.ConfigFile{OS: platform.OS, Architecture: platform.Architecture})
	if err != nil {
		return nil, err
	}
	return mutate.AppendLayers(base, packed)
}

// local reaches a handler without a network.
type local struct{ handler http.Handler }

// RoundTrip implements http.RoundTripper.
func (l local) RoundTrip(r *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	if r.Body == nil {
		r.Body = http.NoBody
	}
	l.handler.ServeHTTP(w, r)
	answer := w.Result()
	answer.Request = r
	return answer, nil
}
