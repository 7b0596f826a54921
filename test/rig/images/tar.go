package images

import (
	"io"
	"os"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/types"
)

// FromTar returns an image whose only layer is an uncompressed file with a known digest. It reads the file only on demand.
func FromTar(file, digest string, config v1.Config) (v1.Image, error) {
	hash, err := v1.NewHash(digest)
	if err != nil {
		return nil, err
	}
	info, err := os.Stat(file)
	if err != nil {
		return nil, err
	}
	return withLayer(empty.Image, config, tarLayer{file, hash, info.Size()})
}

type tarLayer struct {
	file   string
	digest v1.Hash
	size   int64
}

func (l tarLayer) Digest() (v1.Hash, error)             { return l.digest, nil }
func (l tarLayer) DiffID() (v1.Hash, error)             { return l.digest, nil }
func (l tarLayer) Compressed() (io.ReadCloser, error)   { return os.Open(l.file) }
func (l tarLayer) Uncompressed() (io.ReadCloser, error) { return os.Open(l.file) }
func (l tarLayer) Size() (int64, error)                 { return l.size, nil }
func (l tarLayer) MediaType() (types.MediaType, error)  { return types.OCIUncompressedLayer, nil }
