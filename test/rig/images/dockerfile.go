package images

import (
	"context"
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"

	"github.com/google/go-containerregistry/pkg/name"
	"github.com/google/go-containerregistry/pkg/v1/remote"
)

// BuildDockerfile replaces podman build and push for a Dockerfile with only FROM, COPY, LABEL, ENTRYPOINT and CMD.
// The base image comes from the registry of the reference, whichever registry FROM names.
func (c Client) BuildDockerfile(ctx context.Context, dockerfile, dir, reference string) error {
	text, err := os.ReadFile(dockerfile)
	if err != nil {
		return err
	}
	registry, _, _ := strings.Cut(reference, "/")
	spec := Spec{Files: map[string]string{}}
	spec.Config.Labels = map[string]string{}
	for line := range strings.Lines(string(text)) {
		switch instruction, rest, _ := strings.Cut(strings.TrimSpace(line), " "); instruction {
		case "", "#":
		case "FROM":
			if _, repository, named := strings.Cut(rest, "/"); named {
				err = c.setBase(ctx, &spec, registry+"/"+repository)
			}
		case "COPY":
			from, to, _ := strings.Cut(rest, " ")
			err = spec.copyTree(filepath.Join(dir, from), to)
		case "LABEL":
			key, value, _ := strings.Cut(rest, "=")
			spec.Config.Labels[key] = value
		case "ENTRYPOINT":
			err = json.Unmarshal([]byte(rest), &spec.Config.Entrypoint)
		case "CMD":
			err = json.Unmarshal([]byte(rest), &spec.Config.Cmd)
		default:
			err = fmt.Errorf("the rig does not simulate %s", instruction)
		}
		if err != nil {
			return fmt.Errorf("%s: %s: %w", dockerfile, strings.TrimSpace(line), err)
		}
	}
	image, err := spec.Build()
	if err != nil {
		return err
	}
	return c.Push(ctx, image, reference)
}

func (c Client) setBase(ctx context.Context, spec *Spec, reference string) error {
	ref, err := name.ParseReference(reference)
	if err != nil {
		return err
	}
	if spec.Base, err = remote.Image(ref, c.options(ctx)...); err != nil {
		return err
	}
	config, err := spec.Base.ConfigFile()
	if err == nil {
		spec.Config.User = config.Config.User
	}
	return err
}

// copyTree adds a file, or the content of a directory.
func (s Spec) copyTree(from, to string) error {
	return filepath.WalkDir(from, func(file string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			s.Files[path.Join(to, strings.TrimPrefix(file, from))] = file
		}
		return err
	})
}
