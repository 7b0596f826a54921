//go:build linux

package mirror

import (
	"bytes"
	"context"
	"crypto"
	"fmt"
	"os"
	"path/filepath"

	"github.com/ProtonMail/go-crypto/openpgp"
	"github.com/ProtonMail/go-crypto/openpgp/packet"
	"github.com/google/go-containerregistry/pkg/name"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/remote"
)

// okdRepository is the only place of OKD's bundles.
const okdRepository = "crcont/okd-bundle"

// signBundle writes the detached signature of a bundle beside it.
// Upstream: crc-org/snc gen-bundle-image.sh, sign_bundle_files.
func signBundle(bundle string, signer *openpgp.Entity) error {
	file, err := os.Open(bundle)
	if err != nil {
		return err
	}
	defer file.Close()
	var signature bytes.Buffer
	if err := openpgp.ArmoredDetachSign(&signature, signer, file, &packet.Config{DefaultHash: crypto.SHA512}); err != nil {
		return fmt.Errorf("sign the bundle: %w", err)
	}
	return os.WriteFile(bundle+".sig", signature.Bytes(), 0o644)
}

// makeOKD pushes the index of a published version: amd64 only, with Linux last. The other systems' images are empty.
// Upstream: crc-org/snc gen-bundle-image.sh, generate_image and generate_manifest.
func (i *images) makeOKD(ctx context.Context, s *Server, version string) error {
	i.mu.Lock()
	defer i.mu.Unlock()
	dir, err := s.folder(ctx, version)
	if err == nil {
		dir, err = filepath.EvalSymlinks(dir) // a version can be published again
	}
	if err != nil || i.made[dir] {
		return err
	}
	bundle := filepath.Join(dir, Options{Version: version}.withDefaults().File())
	files := map[string][]string{"linux": {bundle, bundle + ".sig"}}
	var index v1.ImageIndex = empty.Index
	for _, system := range []string{"darwin", "windows", "linux"} {
		platform := v1.Platform{OS: system, Architecture: "amd64"}
		image, err := pack(platform, files[system]...)
		if err != nil {
			return fmt.Errorf("make an image of bundle %s: %w", version, err)
		}
		index = mutate.AppendManifests(index, mutate.IndexAddendum{Add: image, Descriptor: v1.Descriptor{Platform: &platform}})
	}
	ref, err := name.NewTag("registry.invalid/" + okdRepository + ":" + version)
	if err == nil {
		err = remote.WriteIndex(ref, index, remote.WithTransport(local{i.handler}))
	}
	i.made[dir] = err == nil
	return err
}
