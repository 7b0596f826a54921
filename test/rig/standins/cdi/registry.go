package cdi

import (
	"archive/tar"
	"context"
	"fmt"
	"path"
	"strings"

	"github.com/google/go-containerregistry/pkg/authn"
	"github.com/google/go-containerregistry/pkg/name"
	"github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/remote"
)

// pull imports the first file in /disk of a container image.
// Upstream: pkg/importer/registry-datasource.go, Transfer.
func (d download) pull(ctx context.Context, dir string, report func(done, total int64)) error {
	image, err := d.image(ctx)
	if err != nil {
		return fmt.Errorf("%s: %w", cannotPull, err)
	}
	layers := mutate.Extract(image)
	defer layers.Close()
	for files := tar.NewReader(layers); ; {
		header, err := files.Next()
		if err != nil {
			return fmt.Errorf("find the disk in the image: %w", err)
		}
		if header.Typeflag == tar.TypeReg && path.Dir(path.Join("/", header.Name)) == "/disk" {
			return d.write(ctx, files, header.Size, dir, report)
		}
	}
}

// image logs in only with both a user and a password.
// Upstream: pkg/importer/transport.go, buildSourceContext.
func (d download) image(ctx context.Context) (v1.Image, error) {
	ref, err := name.ParseReference(strings.TrimPrefix(d.source.URL, "docker://"))
	if err != nil {
		return nil, err
	}
	transport, err := d.transport()
	if err != nil {
		return nil, err
	}
	login := authn.Anonymous
	if d.user != "" && d.password != "" {
		login = &authn.Basic{Username: d.user, Password: d.password}
	}
	return remote.Image(ref, remote.WithContext(ctx), remote.WithTransport(transport), remote.WithAuth(login))
}
