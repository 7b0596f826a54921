package imageload

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"slices"
	"strings"

	"github.com/distribution/reference"
	v1 "github.com/google/go-containerregistry/pkg/v1"
)

const (
	layoutFile = "oci-layout"
	indexFile  = "index.json"

	containerdName = "io.containerd.image.name"
	ociName        = "org.opencontainers.image.ref.name"
)

func blobPath(digest v1.Hash) string { return "blobs/" + digest.Algorithm + "/" + digest.Hex }

// readFiles returns the verified images of an archive. If it has both formats, OCI's wins, as in containerd, unless only Docker's has names.
func readFiles(ctx context.Context, open files) ([]*image, error) {
	var index v1.IndexManifest
	var entries []dockerEntry
	if err := readFile(open, indexFile, &index); err != nil {
		return nil, err
	}
	index.Manifests = slices.DeleteFunc(index.Manifests, attached)
	if !slices.ContainsFunc(index.Manifests, func(d v1.Descriptor) bool { return nameOf(d) != "" }) {
		if err := readFile(open, dockerFile, &entries); err != nil {
			return nil, err
		}
	}
	var images []*image
	var err error
	dockerNames := slices.ContainsFunc(entries, func(e dockerEntry) bool { return len(e.RepoTags) > 0 })
	if dockerNames || len(index.Manifests) == 0 {
		images, err = readDocker(ctx, open, entries)
	} else {
		images, err = readOCI(ctx, open, index.Manifests)
	}
	if err != nil {
		return nil, err
	}
	if len(images) == 0 {
		return nil, errNoImage
	}
	verified := map[blobKey]bool{}
	for _, im := range images {
		if err := im.verify(ctx, verified); err != nil {
			return nil, err
		}
	}
	return images, nil
}

// readFile decodes a file if it exists.
func readFile[T document](open files, name string, into *T) error {
	raw, err := readSmall(open, name)
	if _, missing := errors.AsType[missingError](err); missing {
		return nil
	}
	if err != nil {
		return err
	}
	return decode(raw, name, into)
}

func readSmall(open files, name string) ([]byte, error) {
	file, err := open(name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, missingError{name}
	}
	if err != nil {
		return nil, err
	}
	defer file.Close()
	raw, err := io.ReadAll(io.LimitReader(file, maxDocument+1))
	if len(raw) > maxDocument {
		return nil, fmt.Errorf("%s is larger than %s", name, size(maxDocument))
	}
	return raw, err
}

// nameOf ignores an OCI name that is only a tag.
func nameOf(d v1.Descriptor) string {
	if name := d.Annotations[ociName]; strings.ContainsAny(name, "/:@") {
		return cmp.Or(d.Annotations[containerdName], name)
	}
	return d.Annotations[containerdName]
}

// readOCI joins the entries of one name, which are its platforms. So it does with unnamed entries whose platforms differ.
func readOCI(ctx context.Context, open files, entries []v1.Descriptor) ([]*image, error) {
	var images []*image
	for _, entry := range entries {
		im := newImage(func(_ context.Context, d v1.Descriptor) (io.ReadCloser, error) { return open(blobPath(d.Digest)) })
		if err := im.addVariants(ctx, entry); err != nil {
			return nil, err
		}
		im.digests = []v1.Hash{entry.Digest}
		if name := nameOf(entry); name != "" {
			if err := im.addName(name, entry.Digest); err != nil {
				return nil, err
			}
		}
		images = merge(images, im)
	}
	return images, nil
}

// addName adds a name, and its repository with the digest, as a pull does.
func (im *image) addName(name string, digest v1.Hash) error {
	name, err := normalize(name)
	if err != nil {
		return err
	}
	names := []string{name}
	if ref, err := reference.ParseNamed(name); err == nil && digest.Hex != "" {
		names = append(names, ref.Name()+"@"+digest.String())
	}
	im.addNames(names)
	return nil
}

func (im *image) addNames(names []string) {
	for _, name := range names {
		if !slices.Contains(im.names, name) {
			im.names = append(im.names, name)
		}
	}
}

// merge adds an entry of an archive to an image that has its manifests, or that has its name and other platforms.
func merge(images []*image, im *image) []*image {
	for _, other := range images {
		if sameVariants(im, other) {
			other.addNames(im.names)
			other.digests = append(other.digests, im.digests...)
			return images
		}
		sameName := len(im.names)+len(other.names) == 0 || len(im.names) > 0 && slices.Contains(other.names, im.names[0])
		overlaps := slices.ContainsFunc(im.variants, func(a variant) bool {
			return slices.ContainsFunc(other.variants, func(b variant) bool { return a.Platform.String() == b.Platform.String() })
		})
		if sameName && !overlaps {
			other.variants, other.digests = append(other.variants, im.variants...), nil
			if len(im.names) > 0 {
				other.names = slices.DeleteFunc(other.names, pinned) // no digest stands for all the platforms
				other.addNames(im.names[:1])
			}
			maps.Copy(other.documents, im.documents)
			return images
		}
	}
	return append(images, im)
}

func sameVariants(a, b *image) bool {
	return slices.EqualFunc(a.variants, b.variants, func(a, b variant) bool { return a.Digest == b.Digest })
}

type blobKey struct {
	digest v1.Hash
	size   int64
}

// verify reads all blobs, so that a damaged archive costs no cluster. At least one platform must be complete.
func (im *image) verify(ctx context.Context, verified map[blobKey]bool) error {
	absent := errNoImage
	for i := range im.variants {
		v := &im.variants[i]
		err := im.verifyVariant(ctx, v.Descriptor, verified)
		if _, missing := errors.AsType[missingError](err); missing {
			v.absent, absent = err, err
		} else if err != nil {
			return err
		}
	}
	if slices.ContainsFunc(im.variants, func(v variant) bool { return v.absent == nil }) {
		return nil
	}
	return absent
}

func (im *image) verifyVariant(ctx context.Context, manifest v1.Descriptor, verified map[blobKey]bool) error {
	c, err := im.content(ctx, manifest)
	if err != nil {
		return err
	}
	for _, layer := range c.layers {
		if key := (blobKey{layer.Digest, layer.Size}); !verified[key] {
			if err := im.copy(ctx, io.Discard, layer); err != nil {
				return err
			}
			verified[key] = true
		}
	}
	return nil
}
