package imageload

import (
	"cmp"
	"net/http"
	"path"
	"regexp"
	"runtime"
	"strings"
	"sync/atomic"
	"testing"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/remote"
	"github.com/google/go-containerregistry/pkg/v1/types"
)

// openWithEngines opens one argument as the command load does.
func openWithEngines(t *testing.T, r *testRegistry, arg string) (ids map[string]v1.Hash, err error) {
	sources := r.sources(arg)
	sources.Engine = EngineFallback
	_, ids, err = opened(t, sources)
	return ids, err
}

func TestTheRefusalOfTwoImagesPrintsAnArgumentForEach(t *testing.T) {
	ways := regexp.MustCompile(`different images of this name: write (\S+) for the image that \w+ has, or (\S+) for the`)
	for name, tt := range map[string]struct{ program, version, naming string }{
		"Docker has the build":       {"docker", dockerVersion, ""},
		"the argument gives it NAME": {"podman", podmanVersion, "app:dev="},
	} {
		t.Run(name, func(t *testing.T) {
			// The build was pushed under another tag.
			e, r := newEngines(t), newRegistry(t, map[string]remote.Taggable{
				"app:dev": sample("linux/amd64", "older"), "app:commit": sample("linux/amd64", "built"),
			})
			ref := r.host + "/app:dev"
			put(e.install(tt.program, tt.version), "images", ref, "built")
			_, err := openWithEngines(t, r, tt.naming+ref)
			if err == nil || !ways.MatchString(err.Error()) {
				t.Fatalf("got the error %v, want %s", err, ways)
			}
			loadedAs := ref
			if tt.naming != "" {
				loadedAs = appName
			}
			printed := ways.FindStringSubmatch(err.Error())
			for arg, want := range map[string]string{printed[1]: "built", printed[2]: "older"} {
				if ids, err := openWithEngines(t, r, arg); ids[loadedAs] != idOf(want) {
					t.Errorf("%s: got %v and %v, want the %s image as %s", arg, ids, err, want, loadedAs)
				}
			}
		})
	}
}

func TestEveryEngineThatHasTheNameIsCompared(t *testing.T) {
	const down = "image cannot connect"
	for name, tt := range map[string]struct{ docker, podman, dockerFault, podmanFault, refusal string }{
		"both have the registry's image": {docker: "pushed", podman: "pushed"},
		"only podman's differs":          {docker: "pushed", podman: "built", refusal: "write containers-storage:"},
		"only Docker's differs":          {docker: "built", podman: "pushed", refusal: "write docker-daemon:"},
		"Docker is not running":          {docker: "built", podman: "pushed", dockerFault: down},
		"podman is not running":          {docker: "pushed", podman: "built", podmanFault: down},
	} {
		t.Run(name, func(t *testing.T) {
			e, r := newEngines(t), newRegistry(t, map[string]remote.Taggable{"app:1": sample("linux/amd64", "pushed")})
			ref := r.host + "/app:1"
			docker, podman := e.install("docker", dockerVersion), e.install("podman", podmanVersion)
			put(docker, "images", ref, tt.docker)
			put(docker, "", "fault", tt.dockerFault)
			put(podman, "images", ref, tt.podman)
			put(podman, "", "fault", tt.podmanFault)
			ids, err := openWithEngines(t, r, ref)
			for _, store := range []string{docker, podman} {
				if n := len(keys(store, "inspections")); n > 1 {
					t.Errorf("%s was asked for the image %d times", path.Base(store), n)
				}
			}
			if tt.refusal != "" {
				wantError(t, err, "different images of this name: "+tt.refusal+ref)
			} else if ids[ref] != idOf("pushed") {
				t.Errorf("got %v and %v", ids, err)
			}
		})
	}
}

func TestComparingAnImageOfTheRegistryAndTheEngine(t *testing.T) {
	amd, arm := sample("linux/amd64", "same"), sample("linux/arm64", "same")
	both, newerArm := indexOf(amd, arm), sample("linux/arm64", "newer")
	attestation := sample("unknown/unknown", "provenance")

	// An engineSetup installs an engine that has an image named ref.
	type engineSetup func(t *testing.T, e engineWorld, ref string)
	withID := func(image v1.Image) engineSetup {
		return func(_ *testing.T, e engineWorld, ref string) {
			store := e.install("docker", dockerVersion)
			put(store, "ids", ref, must(image.ConfigName()).String())
			put(store, "archives", ref, string(dockerSave(image, ref).tar()))
		}
	}
	// Docker's containerd store keeps the whole index, but has pulled only the platform amd64.
	withIndex := func(index v1.ImageIndex) engineSetup {
		return func(t *testing.T, e engineWorld, ref string) {
			store := e.install("docker", dockerVersion)
			archive := ociFiles(t, entry(index, containerdName, ref))
			put(store, "ids", ref, must(index.Digest()).String())
			put(store, "archives", ref, string(archive.without("blobs/sha256/"+must(arm.Digest()).Hex).tar()))
		}
	}
	// podman gives a list the ID of its image for podman's own platform, or none.
	withList := func(id string) engineSetup {
		return func(_ *testing.T, e engineWorld, ref string) {
			store := e.install("podman", podmanVersion)
			put(store, "images", "localhost/part:amd", "same")
			put(store, "images", "localhost/part:arm", "same")
			put(store, "lists", ref, "localhost/part:amd localhost/part:arm")
			put(store, "ids", ref, id)
		}
	}
	const different, failed = "have different images", "cannot be compared.*501.*write docker-daemon:.* or docker://"
	for name, tt := range map[string]struct {
		registry remote.Taggable
		engine   engineSetup
		// broken is the image whose manifest the registry fails to send. It answers with status, or else with 501.
		broken  v1.Image
		status  int
		refusal string
	}{
		"the image is the same":           {registry: amd, engine: withID(amd)},
		"the engine has the amd64 image":  {registry: both, engine: withID(amd)},
		"the engine has the arm64 image":  {registry: both, engine: withID(arm)},
		"the engine has no such platform": {registry: indexOf(amd), engine: withID(arm), refusal: different},
		"the manifest has another format": {registry: mutate.MediaType(amd, types.OCIManifestSchema1), engine: withID(amd)},
		"the index is nested": {
			registry: mutate.AppendManifests(empty.Index, entry(both, "", "")), engine: withID(arm),
		},
		"the index is the same":          {registry: both, engine: withIndex(both)},
		"only an attestation differs":    {registry: both, engine: withIndex(indexOf(amd, arm, attestation))},
		"only another platform differs":  {registry: indexOf(amd, newerArm), engine: withIndex(both)},
		"only one platform was pushed":   {registry: amd, engine: withIndex(both)},
		"the pulled platform is old":     {registry: sample("linux/amd64", "newer"), engine: withIndex(both), refusal: different},
		"a list without an ID is pushed": {registry: both, engine: withList("")},
		"one image of a list differs": {
			registry: indexOf(amd, newerArm), engine: withList(idOf("same").String()), refusal: different,
		},
		"the request for the engine's platform fails": {registry: both, engine: withID(arm), broken: arm, refusal: failed},
		"the request for an earlier platform fails": {
			registry: indexOf(amd, newerArm, arm), engine: withID(arm), broken: newerArm, refusal: failed,
		},
		"the registry lacks another platform": {
			registry: indexOf(amd, newerArm, arm), engine: withID(arm), broken: newerArm, status: http.StatusNotFound,
		},
		"the registry lacks another platform, and the ID is that of an index": {
			registry: indexOf(newerArm, amd), engine: withIndex(both), broken: newerArm, status: http.StatusNotFound,
		},
	} {
		t.Run(name, func(t *testing.T) {
			e, r := newEngines(t), newRegistry(t, map[string]remote.Taggable{"app:1": tt.registry})
			ref := r.host + "/app:1"
			tt.engine(t, e, ref)
			r.intercept = func(out http.ResponseWriter, request *http.Request) bool {
				broken := tt.broken != nil && path.Base(request.URL.Path) == must(tt.broken.Digest()).String()
				if broken {
					out.WriteHeader(cmp.Or(tt.status, http.StatusNotImplemented))
				}
				return broken
			}
			ids, err := openWithEngines(t, r, ref)
			if tt.refusal != "" {
				wantError(t, err, tt.refusal)
			} else if ids[ref] != idOf("same") {
				t.Errorf("got %v and %v", ids, err)
			}
		})
	}
}

func TestAPulledImageCostsOneRequestForAManifestAndNoSave(t *testing.T) {
	own := sample("linux/"+runtime.GOARCH, "same")
	e, r := newEngines(t), newRegistry(t, map[string]remote.Taggable{"app:1": indexOf(sample("linux/mips", "same"), own)})
	store := e.install("docker", dockerVersion)
	put(store, "ids", r.host+"/app:1", must(own.ConfigName()).String())
	var requests atomic.Int32
	r.intercept = func(_ http.ResponseWriter, request *http.Request) bool {
		if strings.Contains(request.URL.Path, "/manifests/sha256:") {
			requests.Add(1)
		}
		return false
	}
	sources := r.sources(r.host + "/app:1")
	sources.Engine = EngineFallback
	must(Open(t.Context(), sources, quiet)).Close()
	if n, saves := requests.Load(), keys(store, "calls"); n != 1 || len(saves) > 0 {
		t.Errorf("got %d requests for the manifest of a platform, and the calls %q", n, saves)
	}
}

func TestTheComparisonStopsAtAFailedRequest(t *testing.T) {
	index := indexOf(sample("linux/amd64", "a"), sample("linux/arm64", "a"), sample("linux/s390x", "a"))
	e, r := newEngines(t), newRegistry(t, map[string]remote.Taggable{"app:1": index})
	store := e.install("docker", dockerVersion, r.host+"/app:1")
	var requests atomic.Int32
	r.intercept = func(out http.ResponseWriter, request *http.Request) bool {
		broken := strings.Contains(request.URL.Path, "/manifests/sha256:")
		if broken {
			requests.Add(1)
			out.WriteHeader(http.StatusNotImplemented)
		}
		return broken
	}
	_, err := openWithEngines(t, r, r.host+"/app:1")
	wantError(t, err, "cannot be compared.*501")
	if n, saves := requests.Load(), keys(store, "calls"); n != 1 || len(saves) > 0 {
		t.Errorf("got %d requests for the manifest of a platform, and the calls %q", n, saves)
	}
}

func TestTwoEnginesHaveANameThatTheRegistryLacks(t *testing.T) {
	amd, arm := sample("linux/amd64", "same"), sample("linux/arm64", "same")
	// A storeSetup gives an engine an image named ref.
	type storeSetup func(store, ref string)
	image := func(text string) storeSetup { return func(store, ref string) { put(store, "images", ref, text) } }
	faulty := func(text, fault string) storeSetup {
		return func(store, ref string) {
			put(store, "images", ref, text)
			put(store, "", "fault", fault)
		}
	}
	// With containerd's store, Docker's ID is the digest of an index.
	index := func(images ...v1.Image) storeSetup {
		return func(store, ref string) {
			put(store, "ids", ref, must(indexOf(images...).Digest()).String())
			put(store, "archives", ref, string(ociFiles(t, entry(indexOf(images...), containerdName, ref)).tar()))
		}
	}
	list := func(armText string) storeSetup {
		return func(store, ref string) {
			put(store, "images", "localhost/part:amd", "same")
			put(store, "images", "localhost/part:arm", armText)
			put(store, "lists", ref, "localhost/part:amd localhost/part:arm")
		}
	}
	const ways = `write app:dev=docker-daemon:\S+ for the image that docker has, ` +
		`or write app:dev=containers-storage:\S+ for the image that podman has$`
	const different = "docker and podman have different images of this name: " + ways
	for name, tt := range map[string]struct {
		docker, podman storeSetup
		refusal        string
	}{
		"the images differ":             {image("same"), image("other"), different},
		"equal IDs need no second save": {image("same"), faulty("same", "save no space"), ""},
		"only the IDs differ":           {index(amd), image("same"), ""},
		"Docker has a further platform": {index(amd, arm), image("same"), ""},
		"podman has a further platform": {image("same"), list("same"), ""},
		"one of two platforms differs":  {index(amd, arm), list("other"), different},
		"podman is not running":         {image("same"), faulty("other", "image cannot connect"), ""},
		"Docker is not running":         {faulty("other", "image cannot connect"), image("same"), ""},
		"podman's image cannot be saved": {
			image("same"), faulty("other", "save no space"), "cannot be compared.*no space.*" + ways,
		},
	} {
		t.Run(name, func(t *testing.T) {
			e, r := newEngines(t), newRegistry(t, nil)
			ref := r.host + "/app:1"
			tt.docker(e.install("docker", dockerVersion), ref)
			tt.podman(e.install("podman", podmanVersion), ref)
			ids, err := openWithEngines(t, r, "app:dev="+ref)
			if tt.refusal != "" {
				wantError(t, err, tt.refusal)
			} else if ids[appName] != idOf("same") {
				t.Errorf("got %v and %v", ids, err)
			}
		})
	}
}

func TestTheRegistrysErrorIsPrintedIfALocalImageIsTaken(t *testing.T) {
	e, r := newEngines(t), newRegistry(t, nil)
	e.install("docker", dockerVersion, r.host+"/app:1")
	r.intercept = func(out http.ResponseWriter, _ *http.Request) bool {
		out.WriteHeader(http.StatusForbidden)
		return true
	}
	sources := r.sources(r.host + "/app:1")
	sources.Engine = EngineFallback
	output, _, err := opened(t, sources)
	if err != nil || !regexp.MustCompile(`denied access.*\nReading .* from docker\n$`).MatchString(output) {
		t.Errorf("got %q and %v", output, err)
	}
}
