package imageload

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strings"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/types"
)

const (
	maxDocument = 8 << 20
	// maxManifests bounds the walk of nested indexes.
	maxManifests = 1000
)

// opener returns a blob, unverified. A missing one is fs.ErrNotExist.
type opener func(ctx context.Context, blob v1.Descriptor) (io.ReadCloser, error)

// image is what a name stands for: a manifest for each platform.
type image struct {
	source   string
	names    []string
	variants []variant
	// digests are those of the indexes or manifests that stand for all variants.
	digests []v1.Hash
	// exactNames were chosen by the user, or are those of a registry.
	exactNames bool
	open       opener
	// documents caches indexes, manifests and configurations.
	documents map[v1.Hash][]byte
	visited   int
}

// variant is the descriptor of a manifest, with its platform.
type variant struct {
	v1.Descriptor
	// absent says what an archive lacks. Docker saves the whole index, but only the platforms that it pulled.
	absent error
}

// content is one variant of an image.
type content struct {
	*image
	manifest, config v1.Descriptor
	layers           []v1.Descriptor
	// chains are containerd's names of the snapshot after each layer.
	chains   []string
	platform v1.Platform
}

func newImage(open opener) *image { return &image{open: open, documents: map[v1.Hash][]byte{}} }

// addVariants adds the manifests at or below a descriptor. It reads a manifest only to learn its platform.
func (im *image) addVariants(ctx context.Context, d v1.Descriptor) error {
	if im.visited++; im.visited > maxManifests {
		return fmt.Errorf("the image has more than %d manifests", maxManifests)
	}
	switch {
	case d.MediaType.IsIndex():
		var index v1.IndexManifest
		if err := read(ctx, im, d, &index); err != nil {
			return err
		}
		for _, child := range index.Manifests {
			if !attached(child) && (child.MediaType.IsIndex() || child.MediaType.IsImage()) {
				if err := im.addVariants(ctx, child); err != nil {
					return err
				}
			}
		}
		return nil
	case !d.MediaType.IsImage():
		return fmt.Errorf("the manifest has the type %q, which containerd cannot run: build or push the image again with a current tool", d.MediaType)
	case d.Platform == nil:
		c, err := im.content(ctx, d)
		if err != nil {
			return err
		}
		d.Platform = &c.platform
	}
	if !slices.ContainsFunc(im.variants, func(v variant) bool { return v.Digest == d.Digest }) {
		im.variants = append(im.variants, variant{Descriptor: d})
	}
	return nil
}

// attached reports whether an index's entry is an attestation or a signature.
func attached(d v1.Descriptor) bool {
	return d.Platform != nil && d.Platform.OS == "unknown" || d.Annotations["io.containerd.manifest.subject"] != "" ||
		d.Annotations["vnd.docker.reference.type"] != "" || d.ArtifactType != "" && !types.MediaType(d.ArtifactType).IsConfig()
}

// configuration is what matters here of an image's configuration.
type configuration struct {
	v1.Platform
	RootFS v1.RootFS `json:"rootfs"`
}

func (im *image) content(ctx context.Context, d v1.Descriptor) (*content, error) {
	var manifest v1.Manifest
	if err := read(ctx, im, d, &manifest); err != nil {
		return nil, err
	}
	if !manifest.Config.MediaType.IsConfig() {
		return nil, fmt.Errorf("it is not a container image, but an artifact of type %q", manifest.Config.MediaType)
	}
	var config configuration
	if err := read(ctx, im, manifest.Config, &config); err != nil {
		return nil, err
	}
	if len(config.RootFS.DiffIDs) != len(manifest.Layers) {
		return nil, damaged("the manifest has %d layers and the configuration has %d", len(manifest.Layers), len(config.RootFS.DiffIDs))
	}
	c := &content{image: im, manifest: d, config: manifest.Config, layers: manifest.Layers, platform: config.Platform}
	for i, diff := range config.RootFS.DiffIDs {
		chain := diff.String()
		if i > 0 {
			chain = fmt.Sprintf("sha256:%x", sha256.Sum256([]byte(c.chains[i-1]+" "+chain)))
		}
		c.chains = append(c.chains, chain)
	}
	return c, nil
}

// choose returns the content for a node's platform. Of several, it prefers the one that every processor runs.
func (im *image) choose(ctx context.Context, node *node) (*content, error) {
	var suitable []variant
	var others []string
	for _, v := range im.variants {
		// Tools that append layers to an empty image leave the platform empty.
		if v.absent == nil && cmp.Or(v.Platform.OS, node.os) == node.os && cmp.Or(architecture(v.Platform), node.arch) == node.arch {
			suitable = append(suitable, v)
		} else if v.absent == nil {
			others = append(others, v.Platform.String())
		}
	}
	if len(suitable) == 0 {
		return nil, fmt.Errorf("%s: the image %s is for %s, but node %s is %s/%s: build or pull it with --platform %[5]s/%[6]s",
			im.source, im.names[0], strings.Join(others, ", "), node.name, node.os, node.arch)
	}
	best := slices.MinFunc(suitable, func(a, b variant) int { return cmp.Compare(a.Platform.Variant, b.Platform.Variant) })
	c, err := im.content(ctx, best.Descriptor)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", im.source, err)
	}
	return c, nil
}

func architecture(p *v1.Platform) string {
	return cmp.Or(map[string]string{"x86_64": "amd64", "aarch64": "arm64"}[p.Architecture], p.Architecture)
}

// document is a JSON file of an image.
type document interface {
	v1.IndexManifest | v1.Manifest | configuration | []dockerEntry
}

func decode[T document](raw []byte, what string, into *T) error {
	if json.Unmarshal(raw, into) != nil {
		return damaged("%s is not valid", what)
	}
	return nil
}

func read[T document](ctx context.Context, im *image, d v1.Descriptor, into *T) error {
	raw, err := im.document(ctx, d)
	if err != nil {
		return err
	}
	return decode(raw, d.Digest.String(), into)
}

func (im *image) document(ctx context.Context, d v1.Descriptor) ([]byte, error) {
	if raw, ok := im.documents[d.Digest]; ok && int64(len(raw)) == d.Size {
		return raw, nil
	}
	if d.Size > maxDocument {
		return nil, fmt.Errorf("the manifest or configuration %s is larger than %s", d.Digest, size(maxDocument))
	}
	var raw bytes.Buffer
	if err := im.copy(ctx, &raw, d); err != nil {
		return nil, err
	}
	im.documents[d.Digest] = raw.Bytes()
	return raw.Bytes(), nil
}

// copy writes a blob, and then verifies it.
func (im *image) copy(ctx context.Context, to io.Writer, d v1.Descriptor) error {
	if d.Digest.Algorithm != "sha256" {
		return damaged("a descriptor has no SHA-256 digest")
	}
	blob, err := im.open(ctx, d)
	if errors.Is(err, fs.ErrNotExist) {
		return missingError{d.Digest.String()}
	}
	if err != nil {
		return err
	}
	defer blob.Close()
	digest, n, err := v1.SHA256(io.TeeReader(io.LimitReader(interruptible{ctx, blob}, d.Size), to))
	if err == nil && (digest != d.Digest || n != d.Size) {
		return damaged("the content of %s does not match its digest and size", d.Digest)
	}
	return err
}

// interruptible ends a long copy with its context.
type interruptible struct {
	ctx context.Context
	io.Reader
}

func (r interruptible) Read(p []byte) (int, error) {
	if r.ctx.Err() != nil {
		return 0, context.Cause(r.ctx)
	}
	return r.Reader.Read(p)
}

func damaged(format string, args ...any) error {
	return fmt.Errorf("it is damaged: %s; save or push the image again", fmt.Sprintf(format, args...))
}

// missingError names a file that an archive lacks.
type missingError struct{ name string }

func (e missingError) Error() string { return damaged("%s is missing", e.name).Error() }
