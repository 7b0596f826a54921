package imageload

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"regexp"
	"strings"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/types"
)

const dockerFile = "manifest.json"

// dockerEntry is an image of Docker's older format, which podman, kaniko, ko and crane also write.
type dockerEntry struct {
	Config   string
	RepoTags []string
	Layers   []string
}

// dockerArchive gives each entry a manifest. Package tarball would compress every layer to do that.
type dockerArchive struct {
	open  files
	paths map[v1.Hash]string
}

func readDocker(ctx context.Context, open files, entries []dockerEntry) ([]*image, error) {
	archive := dockerArchive{open, map[v1.Hash]string{}}
	var images []*image
	for _, entry := range entries {
		im, err := archive.image(ctx, entry)
		if err != nil {
			return nil, err
		}
		images = merge(images, im)
	}
	return images, nil
}

func (a dockerArchive) image(ctx context.Context, entry dockerEntry) (*image, error) {
	im := newImage(func(_ context.Context, d v1.Descriptor) (io.ReadCloser, error) { return a.open(a.paths[d.Digest]) })
	for _, tag := range entry.RepoTags {
		if err := im.addName(tag, v1.Hash{}); err != nil {
			return nil, err
		}
	}
	raw, err := readSmall(a.open, entry.Config)
	if err != nil {
		return nil, err
	}
	manifest := v1.Manifest{SchemaVersion: 2, MediaType: types.OCIManifestSchema1, Config: im.keep(types.OCIConfigJSON, raw), Layers: []v1.Descriptor{}}
	if named := hexDigest.FindString(entry.Config); named != "" && named != manifest.Config.Digest.Hex {
		return nil, damaged("the content of %s does not match its name", entry.Config)
	}
	var config configuration
	if err := decode(raw, entry.Config, &config); err != nil {
		return nil, err
	}
	if len(config.RootFS.DiffIDs) != len(entry.Layers) {
		return nil, damaged("%s has %d layers and %s has %d", dockerFile, len(entry.Layers), entry.Config, len(config.RootFS.DiffIDs))
	}
	for i, name := range entry.Layers {
		layer, err := a.layer(ctx, name, config.RootFS.DiffIDs[i])
		if err != nil {
			return nil, err
		}
		a.paths[layer.Digest] = name
		manifest.Layers = append(manifest.Layers, layer)
	}
	if raw, err = json.Marshal(manifest); err != nil {
		return nil, err
	}
	return im, im.addVariants(ctx, im.keep(manifest.MediaType, raw))
}

var hexDigest = regexp.MustCompile(`\b[0-9a-f]{64}\b`)

// keep adds a document to the image.
func (im *image) keep(mediaType types.MediaType, raw []byte) v1.Descriptor {
	digest, n, _ := v1.SHA256(bytes.NewReader(raw))
	im.documents[digest] = raw
	return v1.Descriptor{MediaType: mediaType, Digest: digest, Size: n}
}

// layer describes a layer's file. The format has no digest of a compressed one, except often in the file's name.
func (a dockerArchive) layer(ctx context.Context, name string, diffID v1.Hash) (v1.Descriptor, error) {
	d := v1.Descriptor{MediaType: types.OCIUncompressedLayer, Digest: diffID}
	file, err := a.open(name)
	if errors.Is(err, fs.ErrNotExist) {
		return d, missingError{name}
	}
	if err != nil {
		return d, err
	}
	defer file.Close()
	head, _ := bufio.NewReaderSize(file, 16).Peek(4)
	switch {
	case bytes.HasPrefix(head, []byte(gzipMagic)):
		d.MediaType = types.OCILayer
	case bytes.HasPrefix(head, []byte(zstdMagic)):
		d.MediaType = types.OCILayerZStd
	}
	if d.Size, err = file.Seek(0, io.SeekEnd); err != nil || d.MediaType == types.OCIUncompressedLayer {
		return d, err
	}
	if _, err := file.Seek(0, io.SeekStart); err != nil {
		return d, err
	}
	if d.Digest, _, err = v1.SHA256(interruptible{ctx, file}); err != nil || strings.Contains(name, d.Digest.Hex) {
		return d, err
	}
	if _, err := file.Seek(0, io.SeekStart); err != nil {
		return d, err
	}
	plain, _, err := decompress(bufio.NewReader(file))
	if err != nil {
		return d, err
	}
	defer plain.Close()
	unpacked, _, err := v1.SHA256(interruptible{ctx, plain})
	if err == nil && unpacked != diffID {
		err = damaged("the content of %s does not match its digest", name)
	}
	return d, err
}
