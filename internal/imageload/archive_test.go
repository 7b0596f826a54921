package imageload

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"hash/crc32"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/klauspost/compress/zstd"
	"github.com/ulikunitz/xz"
	"github.com/ulikunitz/xz/lzma"
)

const appName = "docker.io/library/app:dev"

var (
	app    = sample("linux/amd64", "base", "app", "base")
	armApp = sample("linux/arm64/v8", "arm")
	quiet  = Reporter{Printf: func(string, ...any) {}}
)

func TestFormats(t *testing.T) {
	docker, oci := dockerSave(app, "app:dev"), ociFiles(t, entry(app, ociName, "app:dev"))
	attestation := sample("unknown/unknown", "provenance")
	platforms := ociFiles(t, entry(indexOf(armApp, sample("linux/amd64/v3", "fast"), attestation, app), containerdName, appName))
	dotted := tree{}
	for name, content := range oci {
		dotted["./"+name] = content
	}
	var zstdOut, xzOut bytes.Buffer
	first := strings.Repeat("0", 64) + "/layer.tar"
	for name, archive := range map[string][]byte{
		"docker save":                      docker.tar(),
		"a compressed layer of any name":   docker.with(first, string(gzipped([]byte(docker[first])))).tar(),
		"crane":                            craneSave(map[string]v1.Image{"app:dev": app}),
		"OCI":                              oci.tar(),
		"a packed OCI directory":           dotted.tar(),
		"several platforms":                platforms.tar(),
		"containerd's store, one platform": platforms.without(layerPath(armApp, 0)).without("blobs/sha256/" + must(attestation.Digest()).Hex).tar(),
		"one entry per platform":           ociFiles(t, entry(armApp, containerdName, appName), entry(app, containerdName, appName)).tar(),
		"names only in Docker's manifest":  docker.with("index.json", `{"schemaVersion":2,"manifests":null}`).tar(),
		"beside an image that has no name": ociFiles(t, entry(sample("linux/amd64", "old"), "", ""), entry(app, containerdName, appName)).tar(),
		"gzip":                             gzipped(docker.tar()),
		"zstd":                             compressed(must(zstd.NewWriter(&zstdOut)), &zstdOut, oci.tar()),
		"xz":                               compressed(must(xz.NewWriter(&xzOut)), &xzOut, docker.tar()),
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, "amd64")
			w.mustLoad(save(t, archive))
			w.wantImage("n0", appName, app)
		})
	}
}

// Go cannot write bzip2. The file has one image without layers.
func TestBzip2(t *testing.T) {
	images := must(Open(t.Context(), Sources{Args: []string{"testdata/app.tar.bz2"}}, quiet))
	defer images.Close()
	if names := images.list[0].names; !slices.Equal(names, []string{appName}) {
		t.Errorf("got the names %q", names)
	}
}

func TestALargeXZDictionaryIsNoDamage(t *testing.T) {
	var packed bytes.Buffer
	writer := must(xz.NewWriter(&packed))
	must(writer.Write([]byte("an archive")))
	must(0, writer.Close())
	// The block's header follows that of the stream. It has the dictionary's size, and ends with its checksum.
	header := packed.Bytes()[12:24]
	header[4] = lzma.EncodeDictCap(192 << 20)
	binary.LittleEndian.PutUint32(header[8:], crc32.ChecksumIEEE(header[:8]))
	file := filepath.Join(t.TempDir(), "app.tar.xz")
	must(0, os.WriteFile(file, packed.Bytes(), 0o600))

	_, err := Open(t.Context(), Sources{Args: []string{file}}, quiet)
	if err == nil || !strings.Contains(err.Error(), "pipe it through xz -d") {
		t.Errorf("got %v, want the advice to decompress it first", err)
	}
}

func TestSources(t *testing.T) {
	temporary, other := t.TempDir(), sample("linux/amd64", "other")
	w := newWorld(t, "amd64")
	several := save(t, craneSave(map[string]v1.Image{"aa:1": app, "aa:2": app, "bb:1": other}))
	directory := ociDirectory(t, entry(other, ociName, "latest"))
	equals := filepath.Join(filepath.Dir(several), "os=linux.tar")
	check(os.WriteFile(equals, dockerSave(other, "localhost/podman:1").tar(), 0o644))
	t.Setenv("TMPDIR", temporary)
	check(w.load(Sources{
		Args: []string{"-", "app.tar", "os=linux.tar", "example.com:5000/team/x=" + directory},
		Dir:  filepath.Dir(several), Stdin: bytes.NewReader(dockerSave(app, "app:dev", "index.docker.io/team/app:1").tar()),
	}))
	for name, image := range map[string]v1.Image{
		appName: app, "docker.io/team/app:1": app, "docker.io/library/aa:1": app, "docker.io/library/aa:2": app,
		"docker.io/library/bb:1": other, "localhost/podman:1": other, "example.com:5000/team/x:latest": other,
	} {
		w.wantImage("n0", name, image)
	}
	if !strings.Contains(w.output.String(), "imagePullPolicy") {
		t.Errorf("no warning about the tag latest:\n%s", &w.output)
	}
	if left := must(os.ReadDir(temporary)); len(left) > 0 {
		t.Errorf("temporary files remain: %v", left)
	}
}

// flipped changes one bit, and keeps the length.
func flipped(content string) string {
	changed := []byte(content)
	changed[20] ^= 1
	return string(changed)
}

func TestRefusedArchives(t *testing.T) {
	docker, oci := dockerSave(app, "app:dev"), ociFiles(t, entry(app, containerdName, appName))
	layer, config, blob := strings.Repeat("0", 63)+"1/layer.tar", must(app.ConfigName()).Hex+".json", layerPath(app, 1)
	var index v1.IndexManifest
	check(json.Unmarshal([]byte(oci["index.json"]), &index))
	for name, tt := range map[string]struct {
		archive []byte
		want    string
	}{
		"empty":                   {nil, "is empty"},
		"text":                    {[]byte("Error response from daemon: No such image\n"), "not an image archive"},
		"docker export":           {tree{"etc/passwd": "root"}.tar(), "not docker export"},
		"zip":                     {[]byte("PK\x03\x04...."), "unzip it"},
		"PowerShell":              {[]byte("\xff\xfea\x00b\x00"), "docker save -o"},
		"cut off":                 {docker.tar()[:1000], "damaged: its end is missing"},
		"cut off gzip":            {gzipped(docker.tar())[:200], "damaged: its gzip data"},
		"only a gzip header":      {[]byte(gzipMagic), "damaged: its gzip data"},
		"a changed layer":         {docker.with(layer, flipped(docker[layer])).tar(), "damaged: the content of sha256:"},
		"another gzip layer":      {docker.with(layer, string(gzipped([]byte("x")))).tar(), "damaged: the content of 0+1/layer.tar"},
		"a changed configuration": {docker.with(config, docker[config]+" ").tar(), "damaged: the content of " + config},
		"a missing layer":         {docker.without(layer).tar(), "damaged: 0+1/layer.tar is missing"},
		"a loop of links":         {docker.with(layer, "-> layer.tar").tar(), "is missing"},
		"a wrong manifest.json":   {docker.with("manifest.json", `{"name":"a web app"}`).tar(), "manifest.json is not valid"},
		"a changed blob":          {oci.with(blob, flipped(oci[blob])).tar(), "damaged: the content of sha256:"},
		"a missing blob":          {oci.without(blob).tar(), "damaged: sha256:.* is missing"},
		"an index without digest": {oci.with("index.json", `{"manifests":[{"mediaType":"`+string(index.Manifests[0].MediaType)+`"}]}`).tar(), "no SHA-256 digest"},
		"no name":                 {dockerSave(app).tar(), "has no name: give it one, as in app:dev="},
		"only a tag":              {ociFiles(t, entry(app, ociName, "latest")).tar(), "has no name"},
		"a bad name":              {dockerSave(app, "App:dev").tar(), `"App:dev" is not an image name`},
		"a chart":                 {ociFiles(t, entry(mutate.ConfigMediaType(app, "application/vnd.cncf.helm.config.v1+json"), ociName, "cc:1")).tar(), "not an? (container )?image"},
	} {
		t.Run(name, func(t *testing.T) {
			path := save(t, tt.archive)
			_, err := Open(t.Context(), Sources{Args: []string{path}}, quiet)
			wantError(t, err, "^"+regexp.QuoteMeta(path)+": .*"+tt.want)
		})
	}
}

func TestRefusedArguments(t *testing.T) {
	one, another := save(t, dockerSave(app, "app:dev").tar()), save(t, dockerSave(armApp, "app:dev").tar())
	two := save(t, craneSave(map[string]v1.Image{"aa:1": app, "bb:1": sample("linux/amd64", "b")}))
	for want, args := range map[string][]string{
		"^app.tar.gz: no such file":              {"app.tar.gz"},
		"^./app: no such file":                   {"./app"},
		"not an OCI layout":                      {t.TempDir()},
		"no such file, and .* not an image":      {"My App"},
		`"App" is not an image name`:             {"App=" + one},
		"names no archive or image":              {"app:dev="},
		`without the prefix "oci-archive:"`:      {"oci-archive:" + one},
		`without the prefix "docker-archive:"`:   {"app:dev=docker-archive:" + one},
		`without the prefix "oci:"`:              {"oci:" + t.TempDir()},
		`^docker://: .*"" is not an image name`:  {"docker://"},
		"output of docker save app:dev$":         {"docker-daemon:app:dev"},
		"output of podman save app:dev$":         {"containers-storage:app:dev"},
		"has 2 images":                           {"app:dev=" + two},
		"different images named " + appName:      {one, another},
		"^standard input: .*give - at most once": {"-", "-"},
	} {
		_, err := Open(t.Context(), Sources{Args: args, Stdin: bytes.NewReader(must(os.ReadFile(one)))}, quiet)
		wantError(t, err, want)
	}
	t.Setenv("TMPDIR", "/nonexistent")
	_, err := Open(t.Context(), Sources{Args: []string{"-"}, Stdin: strings.NewReader("content")}, quiet)
	wantError(t, err, `set TMPDIR \(TMP on Windows\)`)
}

var goType = regexp.MustCompile(`Go (struct|value)|v1\.[A-Z]`)

// FuzzArchive requires that an accepted archive can be sent.
func FuzzArchive(f *testing.F) {
	small := sample("linux/amd64", "a")
	f.Add(dockerSave(small, "app:dev").tar())
	f.Add(gzipped(craneSave(map[string]v1.Image{"app:dev": small})))
	f.Add(ociFiles(f, entry(indexOf(small, armApp), containerdName, appName)).tar())
	f.Fuzz(fuzzOpen)
}

// FuzzManifests changes the files that no digest protects.
func FuzzManifests(f *testing.F) {
	small := sample("linux/amd64", "a")
	files := ociFiles(f, entry(indexOf(small, armApp), containerdName, appName), entry(small, ociName, "bb:1"))
	for name, content := range dockerSave(small, "app:dev") {
		files[name] = content
	}
	f.Add(files["index.json"], "")
	f.Add("{}", files["manifest.json"])
	f.Fuzz(func(t *testing.T, index, manifest string) {
		if !strings.HasPrefix(index, "-> ") && !strings.HasPrefix(manifest, "-> ") {
			fuzzOpen(t, files.with("index.json", index).with("manifest.json", manifest).tar())
		}
	})
}

func fuzzOpen(t *testing.T, archive []byte) {
	images, err := Open(t.Context(), Sources{Args: []string{"-"}, Stdin: bytes.NewReader(archive)}, quiet)
	if err != nil {
		if goType.MatchString(err.Error()) && !goType.Match(archive) {
			t.Errorf("the error shows a Go type: %v", err)
		}
		return
	}
	defer images.Close()
	for _, im := range images.list {
		c, err := im.choose(t.Context(), &node{os: "linux", arch: "amd64"})
		if err != nil {
			continue
		}
		for _, blob := range append(c.layers, c.config, c.manifest) {
			if _, err := c.document(t.Context(), blob); err != nil {
				t.Errorf("accepted, but %v", err)
			}
		}
	}
}

func FuzzSurvey(f *testing.F) {
	f.Add("overlayfs\nKEY PARENT KIND\nsha256:a  Committed\nb sha256:a Active\n")
	f.Fuzz(func(t *testing.T, out string) {
		_, snapshots := parseSurvey(out)
		for key := range snapshots {
			if !regexp.MustCompile(`\n.*Committed`).MatchString(out) || !strings.Contains(out, key) {
				t.Errorf("invented the snapshot %q", key)
			}
		}
	})
}
