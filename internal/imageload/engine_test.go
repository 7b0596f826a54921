package imageload

import (
	"bytes"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/remote"
)

// client simulates that of Docker 26 or podman 5. Its store has the folder images, which maps a name to the text of its layer,
// and optionally the files version and fault. It appends each save to the file calls.
// The folder inspections gets a file for each inspection of an image.
// The folder lists maps the name of a manifest list to the names of its images. An image whose name ends in :arm is for arm64.
// The folders ids and archives map a name to what the client prints as its ID, and to what it saves.
func client(store string, args []string) error {
	version := string(must(os.ReadFile(filepath.Join(store, "version"))))
	podman := strings.HasPrefix(version, "podman")
	find := func(ref string) (string, v1.Image, error) {
		if !hasTag(ref) && len(ref) != shortID {
			ref += ":latest"
		}
		for _, name := range keys(store, "images") {
			image := stored(store, name)
			if name == ref || podman && strings.HasSuffix(name, "/"+ref) {
				return name, image, nil
			}
			if strings.HasPrefix(must(image.ConfigName()).Hex, ref) {
				return "", image, nil
			}
		}
		if podman {
			return "", nil, fmt.Errorf("%s: image not known", ref)
		}
		return "", nil, fmt.Errorf("from the daemon: No such image: %s", ref)
	}
	fault, _ := os.ReadFile(filepath.Join(store, "fault"))
	if verb, message, _ := strings.Cut(string(fault), " "); verb == args[0] {
		return errors.New(message)
	}
	switch {
	case slices.Equal(args, []string{"-v"}):
		fmt.Println(version)
		return nil
	case len(args) == 5 && slices.Equal(args[:4], []string{"image", "inspect", "-f", "{{ .Id }}"}):
		put(store, "inspections", fmt.Sprint(len(keys(store, "inspections"))), "")
		if id, err := os.ReadFile(filepath.Join(store, "ids", url.PathEscape(args[4]))); err == nil {
			fmt.Println(string(id))
			return nil
		}
		_, image, err := find(args[4])
		if err == nil {
			fmt.Println(must(image.ConfigName()))
		}
		return err
	case podman && len(args) == 3 && args[1] == "exists":
		_, err := os.Stat(filepath.Join(store, "lists", url.PathEscape(args[2])))
		return err
	case podman && len(args) == 3 && args[1] == "inspect":
		var images []v1.Image
		for name := range strings.FieldsSeq(string(must(os.ReadFile(filepath.Join(store, "lists", url.PathEscape(args[2])))))) {
			images = append(images, stored(store, name))
		}
		_, err := os.Stdout.Write(must(indexOf(images...).RawManifest()))
		return err
	case podman && slices.Equal(args, []string{"images", "--all", "--format", "{{.ID}} {{.Digest}} {{.RepoDigests}}"}):
		for _, name := range keys(store, "images") {
			image := stored(store, name)
			fmt.Println(must(image.ConfigName()).Hex[:shortID], must(image.Digest()), "[]")
		}
		return nil
	case args[0] != "save":
		return fmt.Errorf("unknown arguments %q", args)
	}
	put(store, "calls", strings.Join(args, " "), "")
	if archive, err := os.ReadFile(filepath.Join(store, "archives", url.PathEscape(args[1]))); err == nil {
		_, err = os.Stdout.Write(archive)
		return err
	}
	name, first, err := find(args[1])
	if err != nil {
		return err
	}
	archive := dockerSave(first).tar()
	if podman && name != "" { // further arguments are tags of the first image
		archive = dockerSave(first, append([]string{name}, args[2:]...)...).tar()
	} else if name != "" && !pinned(name) {
		images := map[string]v1.Image{}
		for _, ref := range args[1:] {
			if _, images[ref], err = find(ref); err != nil {
				return err
			}
		}
		archive = craneSave(images)
	}
	_, err = bytes.NewReader(archive).WriteTo(os.Stdout)
	return err
}

// stored returns an image of a simulated client.
func stored(store, name string) v1.Image {
	platform := "linux/amd64"
	if strings.HasSuffix(name, ":arm") {
		platform = "linux/arm64"
	}
	return sample(platform, string(must(os.ReadFile(filepath.Join(store, "images", url.PathEscape(name))))))
}

// engineWorld is a PATH that has only simulated clients.
type engineWorld string

func newEngines(t *testing.T) engineWorld {
	dir := t.TempDir()
	t.Setenv("PATH", dir)
	t.Setenv("KIND_EXPERIMENTAL_PROVIDER", "")
	setLogins(t, "")
	return engineWorld(dir)
}

// install adds a client and its images, and returns its store.
func (e engineWorld) install(program, version string, images ...string) string {
	check(os.Symlink(must(os.Executable()), filepath.Join(string(e), program)))
	store := program + "-store"
	put(string(e), store, "version", version)
	for _, name := range images {
		put(filepath.Join(string(e), store), "images", name, program+name)
	}
	return filepath.Join(string(e), store)
}

const dockerVersion, podmanVersion = "Docker version 26.1.5, build a72d7cd", "podman version 5.4.2"

// opened returns what Open reports, and the ID of each name.
func opened(t *testing.T, sources Sources) (output string, ids map[string]v1.Hash, err error) {
	images, err := Open(t.Context(), sources, Reporter{Printf: func(format string, args ...any) { output += fmt.Sprintf(format+"\n", args...) }})
	if err != nil {
		return output, nil, err
	}
	defer images.Close()
	ids = map[string]v1.Hash{}
	for _, im := range images.list {
		for _, name := range im.names {
			ids[name] = must(im.choose(t.Context(), &node{os: "linux", arch: "amd64"})).config.Digest
		}
	}
	return output, ids, nil
}

func idOf(text string) v1.Hash { return must(sample("linux/amd64", text).ConfigName()) }

func TestWhereAnImageIsReadFrom(t *testing.T) {
	pushed := sample("linux/amd64", "pushed")
	e, r := newEngines(t), newRegistry(t, map[string]remote.Taggable{"both:1": pushed, "remote:1": pushed})
	both, local, podman := r.host+"/both:1", r.host+"/local:1", r.host+"/podman:1"
	pin := both + "@" + must(pushed.Digest()).String()
	e.install("docker", dockerVersion, both, local)
	e.install("podman", podmanVersion, both, podman)
	open := func(use EngineUse, arg string) (string, map[string]v1.Hash, error) {
		sources := r.sources(arg)
		sources.Engine = use
		return opened(t, sources)
	}
	for arg, want := range map[string]struct{ name, content, from string }{
		r.host + "/remote:1":                 {r.host + "/remote:1", "pushed", "the registry " + r.host},
		pin:                                  {both, "pushed", "the registry " + r.host},
		"docker://" + both:                   {both, "pushed", "the registry " + r.host},
		"app:dev=docker://" + pin:            {appName, "pushed", "the registry " + r.host},
		local:                                {local, "docker" + local, "docker"},
		podman:                               {podman, "podman" + podman, "podman"},
		"docker-daemon:" + both:              {both, "docker" + both, "docker"},
		"app:dev=containers-storage:" + both: {appName, "podman" + both, "podman"},
		"app:dev=docker-daemon:" + idOf("docker" + local).Hex[:shortID]: {appName, "docker" + local, "docker"},
	} {
		output, ids, err := open(EngineFallback, arg)
		if err != nil || ids[want.name] != idOf(want.content) || !strings.Contains(output, " from "+want.from+"\n") {
			t.Errorf("%s: got %v, %q and %v, want %+v", arg, err, output, ids, want)
		}
	}
	_, _, err := open(EngineFallback, r.host+"/absent:1")
	wantError(t, err, `has no such image; image: ".*absent:1" not present locally$`)
	_, _, err = open(EngineFallback, "docker://"+local)
	wantError(t, err, "has no such image$")
	_, _, err = open(EngineFallback, "docker://"+r.host+"/untagged")
	wantError(t, err, "untagged: "+r.host+" has no such image$")
	_, _, err = open(EngineOnly, "docker://"+both)
	wantError(t, err, "it is not an image name")
	_, _, err = open(EngineNever, local)
	wantError(t, err, "has no such image. If the image is only in your Docker")
	_, _, err = open(EngineNever, "docker://"+local)
	wantError(t, err, "has no such image$")
	r.intercept = func(out http.ResponseWriter, request *http.Request) bool {
		broken := strings.Contains(request.URL.Path, "manifests")
		if broken {
			out.WriteHeader(http.StatusNotImplemented)
		}
		return broken
	}
	_, _, err = open(EngineFallback, "app:dev="+both)
	wantError(t, err, "501.*write app:dev=docker-daemon:"+both+" ")
}

func TestImagesOfTheEngineOnly(t *testing.T) {
	digest := "@sha256:" + strings.Repeat("1", 64)
	for name, tt := range map[string]struct {
		version, provider string
		want              map[string]string
		saves             []string
	}{
		"Docker saves once": {dockerVersion, "",
			map[string]string{"aa:1": "dockeraa:1", "bb:latest": "dockerbb:latest", "cc" + digest: "dockercc" + digest}, []string{"save aa:1 bb:latest", "save cc" + digest}},
		"podman is installed as docker": {podmanVersion, "", map[string]string{"aa:1": "dockeraa:1", "bb:latest": "dockerbb:latest"}, []string{"save aa:1", "save bb:latest"}},
		"kind's variable":               {dockerVersion, "podman", map[string]string{"aa:1": "podmanquay.io/aa:1", "bb:latest": "dockerbb:latest"}, []string{"save bb:latest"}},
	} {
		t.Run(name, func(t *testing.T) {
			e := newEngines(t)
			t.Setenv("KIND_EXPERIMENTAL_PROVIDER", tt.provider)
			store := e.install("docker", tt.version, "aa:1", "bb:latest", "cc"+digest)
			e.install("podman", podmanVersion, "quay.io/aa:1")
			args := []string{"aa:1", "bb", "aa:1"}
			if len(tt.want) == 3 {
				args = append(args, "cc"+digest)
			}
			_, ids, err := opened(t, Sources{Args: args, Engine: EngineOnly})
			for name, content := range tt.want {
				if ids["docker.io/library/"+name] != idOf(content) {
					t.Errorf("%s is not %s: %v, %v", name, content, ids, err)
				}
			}
			if saves := keys(store, "calls"); !slices.Equal(saves, tt.saves) {
				t.Errorf("got the calls %q, want %q", saves, tt.saves)
			}
		})
	}
}

func TestEngineFaults(t *testing.T) {
	e := newEngines(t)
	fails := func(want string, args ...string) {
		t.Helper()
		_, _, err := opened(t, Sources{Args: args, Engine: EngineOnly})
		wantError(t, err, want)
	}
	fails(`not present locally \(PATH has no docker or podman\)$`, "aa:1")
	store := e.install("docker", dockerVersion, "aa:1")
	fails(`^image: "bb:1" not present locally$`, "aa:1", "bb:1")
	fails("is not an image name", "--help")
	fails("give it one with docker tag", idOf("dockeraa:1").Hex[:shortID])
	if saves := keys(store, "calls"); len(saves) > 0 {
		t.Errorf("got the calls %q before all images were found", saves)
	}
	put(store, "", "fault", "save no space left on device")
	fails("^aa:1: docker save failed: .*no space left on device$", "aa:1")
	put(store, "", "fault", "image Cannot connect to the Docker daemon")
	fails(`not present locally \(docker: .*Cannot connect to the Docker daemon\)$`, "aa:1")

	_, _, err := opened(t, Sources{Args: []string{"name=archive"}, ArchivesOnly: true})
	wantError(t, err, "^name=archive: no such file")
}

func TestEveryPlatformOfAListOfPodmanIsRead(t *testing.T) {
	const list = "localhost/list:1"
	store := newEngines(t).install("podman", podmanVersion, "localhost/app:dev")
	put(store, "images", "localhost/part:arm", "other")
	put(store, "images", "localhost/part:amd", "listed")
	put(store, "lists", list, "localhost/part:arm localhost/part:amd")
	_, ids, err := opened(t, Sources{Engine: EngineFallback, Args: []string{"containers-storage:" + list}})
	if err != nil || ids[list] != idOf("listed") {
		t.Errorf("got %v and %v", ids, err)
	}
	_, _, err = opened(t, Sources{Engine: EngineFallback, Args: []string{"docker-daemon:app:dev"}})
	wantError(t, err, "PATH has no docker.*write containers-storage:app:dev")
}
