package imageload

import (
	"slices"
	"strings"

	"github.com/distribution/reference"
	v1 "github.com/google/go-containerregistry/pkg/v1"
)

// addReference adds a name in each form that works for a pulled image. NAME:TAG@DIGEST stands for both the tag and the digest.
func (im *image) addReference(name string) error {
	forms := []string{name}
	if tagged, _, _ := strings.Cut(name, "@"); hasTag(tagged) {
		forms = []string{tagged, name}
	}
	for _, form := range forms {
		for _, digest := range append([]v1.Hash{{}}, im.digests...) {
			if err := im.addName(form, digest); err != nil {
				return err
			}
		}
	}
	return nil
}

// addShortNames adds app:dev to localhost/app:dev, as podman calls its builds, unless another image has that name.
func (s *Images) addShortNames() {
	for _, im := range s.list {
		if im.exactNames {
			continue
		}
		for _, name := range im.names {
			rest, local := strings.CutPrefix(name, "localhost/")
			short, err := reference.ParseDockerRef(rest)
			if local && err == nil && reference.Domain(short) == "docker.io" && !s.hasName(short.String()) {
				im.names = append(im.names, short.String())
			}
		}
	}
}

func (s *Images) hasName(name string) bool {
	return slices.ContainsFunc(s.list, func(im *image) bool { return slices.Contains(im.names, name) })
}
