//go:build linux

package mirror

import (
	"archive/tar"
	"bytes"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"

	"github.com/google/go-containerregistry/pkg/registry"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
	"github.com/google/go-containerregistry/pkg/v1/types"
)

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
	if tag, found := strings.CutPrefix(r.URL.Path, "/v2/"+okdRepository+"/manifests/"); found && isOKD(tag) {
		if err := s.images.makeOKD(r.Context(), s, tag); err != nil {
			s.fail(w, r, err)
			return
		}
	}
	s.images.handler.ServeHTTP(w, r)
}

// pack makes an image whose one layer holds some files.
// Upstream: crc-org/crc pkg/crc/image/image.go, PullBundle.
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
