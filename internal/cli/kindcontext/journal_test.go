package kindcontext

import (
	"os"
	"path/filepath"
	"testing"

	"k8s.io/client-go/tools/clientcmd/api"
)

func noError(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newFile(t *testing.T, text string) string {
	path := filepath.Join(t.TempDir(), "config")
	noError(t, os.WriteFile(path, []byte(text), 0o600))
	return path
}

func change(t *testing.T, path string, edit func(*api.Config)) {
	t.Helper()
	noError(t, Edit(t.Context(), path, func(config *api.Config) bool { edit(config); return true }))
}

// runAround exports kind-kind into a file, lets the user work meanwhile, and returns the file after the run.
func runAround(t *testing.T, journal *Journal, path string, meanwhile func(*api.Config)) *api.Config {
	t.Helper()
	change(t, path, func(config *api.Config) {
		journal.NoteEdit(path, "kind-kind", UsersContext(config), "")
		Add(config, leased(t, "kind-kind", "ci/job"))
		meanwhile(config)
	})
	noError(t, journal.Restore(t.Context(), map[string][]byte{"ci/job": []byte(leasedFile)}, ""))
	config, err := Read(path)
	noError(t, err)
	return config
}

func TestWhatTheUserDoesWithAnotherFileStays(t *testing.T) {
	first := newFile(t, usersFile)
	second := newFile(t, `{clusters: [{name: kind-far, cluster: {server: "https://far"}}], contexts: [{name: staging}]}`)
	got := runAround(t, NewJournal([]string{first, second}), first, func(config *api.Config) {
		config.CurrentContext, config.Contexts["far"] = "staging", &api.Context{Cluster: "kind-far"}
	})
	if got.CurrentContext != "staging" || got.Contexts["far"] == nil {
		t.Errorf("got:\n%s", write(t, got))
	}
}

func TestAContextThatLeadsToTheClusterOfAKilledRunIsTheUsers(t *testing.T) {
	path := newFile(t, usersFile+"\n- {name: dev, context: {cluster: kind-kind, user: me}}")
	change(t, path, func(config *api.Config) { Add(config, leased(t, "kind-kind", "ci/killed")) })
	got := runAround(t, NewJournal([]string{path}), path, func(*api.Config) {})
	if got.Contexts["dev"] == nil || got.Clusters["kind-kind"] != nil {
		t.Errorf("got:\n%s", write(t, got))
	}
}

func TestALinkAndItsTargetHaveOneHistory(t *testing.T) {
	for range 40 { // The order of two histories would be random.
		target, link := newFile(t, usersFile), filepath.Join(t.TempDir(), "link")
		noError(t, os.Symlink(target, link))
		got := runAround(t, NewJournal([]string{link}), target, func(config *api.Config) { merge(config, load(t, leasedFile)) })
		if got.Contexts["admin"] == nil {
			t.Fatalf("got:\n%s", write(t, got))
		}
	}
}
