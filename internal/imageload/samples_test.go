package imageload

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-containerregistry/pkg/name"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/layout"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
)

// tree maps the names of files to their content. A content of "-> TARGET" is a symbolic link.
type tree map[string]string

func (files tree) tar() []byte {
	var out bytes.Buffer
	archive := tar.NewWriter(&out)
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if target, link := strings.CutPrefix(files[name], "-> "); link {
			check(archive.WriteHeader(&tar.Header{Name: name, Typeflag: tar.TypeSymlink, Linkname: target}))
			continue
		}
		check(archive.WriteHeader(&tar.Header{Name: name, Size: int64(len(files[name])), Mode: 0o644}))
		must(io.WriteString(archive, files[name]))
	}
	check(archive.Close())
	return out.Bytes()
}

func (files tree) with(name, content string) tree {
	changed := maps.Clone(files)
	changed[name] = content
	return changed
}

func (files tree) without(name string) tree {
	changed := maps.Clone(files)
	delete(changed, name)
	return changed
}

// sample has one layer for each text.
func sample(platform string, texts ...string) v1.Image {
	p := must(v1.ParsePlatform(platform))
	image := must(mutate.ConfigFile(empty.Image, &v1.ConfigFile{OS: p.OS, Architecture: p.Architecture, Variant: p.Variant, RootFS: v1.RootFS{Type: "layers"}}))
	for _, text := range texts {
		content := tree{text[:min(len(text), 20)]: text}.tar()
		layer := must(tarball.LayerFromOpener(func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(content)), nil }))
		image = must(mutate.AppendLayers(image, layer))
	}
	return image
}

func indexOf(images ...v1.Image) v1.ImageIndex {
	var index v1.ImageIndex = empty.Index
	for _, image := range images {
		index = mutate.AppendManifests(index, mutate.IndexAddendum{Add: image, Descriptor: v1.Descriptor{Platform: must(image.ConfigFile()).Platform()}})
	}
	return index
}

// dockerSave writes as Docker before version 25 does.
func dockerSave(image v1.Image, tags ...string) tree {
	entry := dockerEntry{Config: must(image.ConfigName()).Hex + ".json", RepoTags: tags}
	files, first := tree{entry.Config: string(must(image.RawConfigFile()))}, map[string]string{}
	for i, layer := range must(image.Layers()) {
		path, content := fmt.Sprintf("%064d/layer.tar", i), string(must(io.ReadAll(must(layer.Uncompressed()))))
		if earlier, repeated := first[content]; repeated {
			content = "-> ../" + earlier
		}
		files[path], first[content], entry.Layers = content, path, append(entry.Layers, path)
	}
	return files.with("manifest.json", string(must(json.Marshal([]dockerEntry{entry}))))
}

// craneSave writes as crane, ko and kaniko do.
func craneSave(images map[string]v1.Image) []byte {
	tagged := map[name.Tag]v1.Image{}
	for tag, image := range images {
		tagged[must(name.NewTag(tag))] = image
	}
	var out bytes.Buffer
	check(tarball.MultiWrite(tagged, &out))
	return out.Bytes()
}

// entry has a name in an annotation, unless that is empty.
func entry(add mutate.Appendable, annotation, name string) mutate.IndexAddendum {
	if annotation == "" {
		return mutate.IndexAddendum{Add: add}
	}
	return mutate.IndexAddendum{Add: add, Descriptor: v1.Descriptor{Annotations: map[string]string{annotation: name}}}
}

func ociDirectory(t testing.TB, entries ...mutate.IndexAddendum) string {
	return string(must(layout.Write(t.TempDir(), mutate.AppendManifests(empty.Index, entries...))))
}

func ociFiles(t testing.TB, entries ...mutate.IndexAddendum) tree {
	dir, files := os.DirFS(ociDirectory(t, entries...)), tree{}
	check(fs.WalkDir(dir, ".", func(path string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			files[path] = string(must(fs.ReadFile(dir, path)))
		}
		return err
	}))
	return files
}

func layerPath(image v1.Image, i int) string {
	return "blobs/sha256/" + must(must(image.Layers())[i].Digest()).Hex
}

func compressed(to io.WriteCloser, out *bytes.Buffer, content []byte) []byte {
	must(to.Write(content))
	check(to.Close())
	return out.Bytes()
}

func gzipped(content []byte) []byte {
	var out bytes.Buffer
	return compressed(gzip.NewWriter(&out), &out, content)
}

func save(t testing.TB, content []byte) string {
	path := filepath.Join(t.TempDir(), "app.tar")
	check(os.WriteFile(path, content, 0o644))
	return path
}
