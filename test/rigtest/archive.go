package rigtest

import (
	"io"

	"github.com/google/go-containerregistry/pkg/name"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/static"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
	"github.com/google/go-containerregistry/pkg/v1/types"

	"opdev.io/guestcluster/test/rig/images"
)

// AppGreeting is what the image of SaveApp prints.
const AppGreeting = "Hello from the app"

// SaveApp writes an archive with BusyBox, in a layer that no registry has. docker save does not compress layers; other tools do.
func SaveApp(path, tag string, compress bool) error {
	ref, err := name.NewTag(tag)
	if err != nil {
		return err
	}
	built, err := images.Spec{BusyBox: true, Links: map[string]string{"/app": "bin"}}.Build()
	if err != nil {
		return err
	}
	layers, err := built.Layers()
	if err != nil {
		return err
	}
	layer := layers[0]
	if !compress {
		reader, err := layer.Uncompressed()
		if err != nil {
			return err
		}
		defer reader.Close()
		content, err := io.ReadAll(reader)
		if err != nil {
			return err
		}
		layer = static.NewLayer(content, types.DockerUncompressedLayer)
	}
	config := v1.Config{Cmd: []string{"echo", AppGreeting}, Env: []string{"PATH=/bin", "TAG=" + tag}}
	image, err := mutate.ConfigFile(empty.Image, &v1.ConfigFile{OS: "linux", Architecture: "amd64", Config: config, RootFS: v1.RootFS{Type: "layers"}})
	if err == nil {
		image, err = mutate.AppendLayers(image, layer)
	}
	if err != nil {
		return err
	}
	return tarball.WriteToFile(path, ref, image)
}
