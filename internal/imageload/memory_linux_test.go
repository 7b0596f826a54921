package imageload

import (
	"archive/tar"
	"bytes"
	"io"
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"testing"

	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/remote"
	"github.com/google/go-containerregistry/pkg/v1/static"
	"github.com/google/go-containerregistry/pkg/v1/types"
)

// zerosArchive writes an image of one layer, as a file with a hole.
func zerosArchive(t *testing.T, size int64, digest string) string {
	file := must(os.Create(save(t, nil)))
	defer file.Close()
	check(tar.NewWriter(file).WriteHeader(&tar.Header{Name: "layer.tar", Size: size}))
	must(file.Seek(size, io.SeekCurrent))
	must(file.Write(tree{
		"config.json":   `{"os":"linux","architecture":"amd64","rootfs":{"diff_ids":["sha256:` + digest + `"]}}`,
		"manifest.json": `[{"Config":"config.json","RepoTags":["app:dev"],"Layers":["layer.tar"]}]`,
	}.tar()))
	return file.Name()
}

func TestMemory(t *testing.T) {
	t.Parallel()
	measure := func(t *testing.T, source string, stdin io.Reader, env ...string) {
		w := newWorld(t, "amd64")
		command := exec.Command(must(os.Executable()), save(t, w.kubeconfig), source)
		command.Args[0], command.Stdin = "loader", stdin
		command.Env = append(env, "DOCKER_CONFIG="+t.TempDir())
		out, err := command.CombinedOutput()
		if err != nil {
			t.Fatalf("%v: %s", err, out)
		}
		peak := must(strconv.Atoi(string(regexp.MustCompile(`VmHWM:\s*(\d+) kB`).FindSubmatch(out)[1]))) >> 10
		if t.Logf("%d MiB", peak); peak >= 100 || len(keys(w.node("n0"), "snapshots")) != 1 {
			t.Errorf("the load took %d MiB and gave the snapshots %q, want less than 100 and one", peak, keys(w.node("n0"), "snapshots"))
		}
	}
	t.Run("a file of 2 GiB", func(t *testing.T) {
		measure(t, zerosArchive(t, 2<<30, "a7c744c13cc101ed66c29f672f92455547889cc586ce6d44fe76ae824958ea51"), nil)
	})
	// These are smaller, because they need space. They still exceed the limit.
	layer := static.NewLayer(make([]byte, 128<<20), types.OCIUncompressedLayer)
	t.Run("gzip from a pipe", func(t *testing.T) {
		measure(t, "-", bytes.NewReader(gzipped(must(os.ReadFile(zerosArchive(t, 128<<20, must(layer.Digest()).Hex))))))
	})
	t.Run("a registry", func(t *testing.T) {
		r := newRegistry(t, map[string]remote.Taggable{"app:1": must(mutate.AppendLayers(sample("linux/amd64"), layer))})
		measure(t, r.host+"/app:1", nil, "SSL_CERT_FILE="+save(t, certificateOf(r.Server)))
	})
}
