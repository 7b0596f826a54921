package imageload

import (
	"encoding/json"
	"slices"
	"testing"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/remote"
)

// namesOf returns the names of each image.
func namesOf(t *testing.T, sources Sources) (names [][]string) {
	t.Helper()
	images, err := Open(t.Context(), sources, quiet)
	if err != nil {
		t.Fatal(err)
	}
	defer images.Close()
	for _, im := range images.list {
		names = append(names, im.names)
	}
	return names
}

func wantNames(t *testing.T, sources Sources, want ...[]string) {
	t.Helper()
	if got := namesOf(t, sources); !slices.EqualFunc(got, want, slices.Equal) {
		t.Errorf("%q: got the names %q, want %q", sources.Args, got, want)
	}
}

func TestAGivenNameWorksWithTheDigest(t *testing.T) {
	setLogins(t, "")
	index := indexOf(armApp, app)
	r := newRegistry(t, map[string]remote.Taggable{"other:1": index})
	manifest := must(app.Manifest())
	// Docker 25 and later write both formats. An image that is saved by its ID has no name in either.
	byID := ociFiles(t, entry(app, "", "")).with(dockerFile, string(must(json.Marshal([]dockerEntry{{
		Config: blobPath(manifest.Config.Digest), Layers: []string{layerPath(app, 0), layerPath(app, 1), layerPath(app, 2)},
	}}))))
	for source, digest := range map[string]v1.Hash{
		save(t, ociFiles(t, entry(app, "", "")).tar()):               must(app.Digest()),
		save(t, ociFiles(t, entry(index, ociName, "other:1")).tar()): must(index.Digest()),
		save(t, byID.tar()): must(app.Digest()),
		r.host + "/other:1": must(index.Digest()),
	} {
		want := []string{appName, "docker.io/library/app@" + digest.String()}
		wantNames(t, r.sources("app:dev="+source), want)
		wantNames(t, r.sources("app:dev@"+digest.String()+"="+source), want)
	}
	// No digest stands for entries that are joined.
	joined := save(t, ociFiles(t, entry(armApp, "", ""), entry(app, "", "")).tar())
	wantNames(t, r.sources("app:dev="+joined), []string{appName})
}

func TestPodmansNamesGetTheirShortForm(t *testing.T) {
	const local = "localhost/app:dev"
	digest := "@" + must(app.Digest()).String()
	podman, other := save(t, dockerSave(app, local).tar()), save(t, dockerSave(armApp, "app:dev").tar())
	wantNames(t, Sources{Args: []string{podman}}, []string{local, appName})
	wantNames(t, Sources{Args: []string{ociDirectory(t, entry(app, ociName, "localhost/team/app:1"))}},
		[]string{"localhost/team/app:1", "localhost/team/app" + digest, "docker.io/team/app:1", "docker.io/team/app" + digest})
	wantNames(t, Sources{Args: []string{podman, other}}, []string{local}, []string{appName})
	wantNames(t, Sources{Args: []string{local + "=" + other}}, []string{local})
	for _, name := range []string{"localhost:5000/app:dev", "localhost/example.com/app:dev"} {
		wantNames(t, Sources{Args: []string{save(t, dockerSave(app, name).tar())}}, []string{name})
	}
}
