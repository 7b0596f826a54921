package imageload

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"strings"

	v1 "github.com/google/go-containerregistry/pkg/v1"
)

// listName returns podman's full name of a manifest list, or nothing if the reference names none.
func (e engine) listName(ctx context.Context, ref string) string {
	if e != "podman" {
		return ""
	}
	_, err := e.output(ctx, "manifest", "exists", ref)
	if err != nil {
		return ""
	}
	names, _ := e.output(ctx, "images", "--format", "{{.Repository}}:{{.Tag}}", "--filter", "reference="+ref)
	for name := range strings.FieldsSeq(names) {
		if name == ref || strings.HasSuffix(name, "/"+ref) {
			return name
		}
	}
	return ref
}

// readList saves each platform of a manifest list by its ID, because podman save writes only that of its own machine.
// podman manifest push could write them all, but the client of a podman machine pushes only to registries.
func (s *Images) readList(ctx context.Context, local localImage, report Reporter) ([]*image, error) {
	ids, err := local.engine.imagesOfList(ctx, local.list)
	if err != nil {
		return nil, err
	}
	var parts []*image
	for _, id := range ids {
		found, err := s.save(ctx, local.engine, []string{id}, report)
		if err != nil {
			return nil, err
		}
		parts = append(parts, found...)
	}
	whole := joinPlatforms(parts)
	return []*image{whole}, whole.addReference(local.list)
}

// imagesOfList returns the IDs of the images of a list. It leaves out those that are only in a registry.
func (e engine) imagesOfList(ctx context.Context, list string) ([]string, error) {
	text, err := e.output(ctx, "manifest", "inspect", list)
	if err != nil {
		return nil, fmt.Errorf("%s manifest inspect failed: %w", e, err)
	}
	index, err := v1.ParseIndexManifest(strings.NewReader(text))
	if err != nil {
		return nil, fmt.Errorf("the list %s cannot be parsed: %w", list, err)
	}
	// podman 4.3 cannot filter images by their digest.
	listing, err := e.output(ctx, "images", "--all", "--format", "{{.ID}} {{.Digest}} {{.RepoDigests}}")
	if err != nil {
		return nil, fmt.Errorf("%s images failed: %w", e, err)
	}
	var ids []string
	for _, manifest := range index.Manifests {
		for line := range strings.Lines(listing) {
			if id, digests, _ := strings.Cut(line, " "); strings.Contains(digests, manifest.Digest.String()) {
				ids = append(ids, id)
				break
			}
		}
	}
	if len(ids) == 0 {
		return nil, fmt.Errorf("%s has none of the images of the list %s: pull or build them", e, list)
	}
	return ids, nil
}

// joinPlatforms returns one image without a name that has the variants of all parts.
func joinPlatforms(parts []*image) *image {
	whole := newImage(func(ctx context.Context, blob v1.Descriptor) (io.ReadCloser, error) {
		for _, part := range parts {
			content, err := part.open(ctx, blob)
			if !errors.Is(err, fs.ErrNotExist) {
				return content, err
			}
		}
		return nil, fs.ErrNotExist
	})
	for _, part := range parts {
		whole.variants = append(whole.variants, part.variants...)
		maps.Copy(whole.documents, part.documents)
	}
	return whole
}
