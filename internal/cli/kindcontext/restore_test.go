package kindcontext

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"k8s.io/client-go/tools/clientcmd"
	"k8s.io/client-go/tools/clientcmd/api"
)

const usersFile = `
current-context: prod
clusters: [{name: prod, cluster: {server: "https://prod"}}, {name: kind-mine, cluster: {server: "https://mine"}}]
users: [{name: me, user: {token: mine}}, {name: kind-mine, user: {token: of-kind}}]
contexts:
- {name: prod, context: {cluster: prod, user: me}}
- {name: admin, context: {cluster: prod, user: me, namespace: kube-system}}
- {name: kind-mine, context: {cluster: kind-mine, user: kind-mine}}
- {name: renamed, context: {cluster: kind-mine, user: kind-mine}}`

const leasedFile = `
current-context: gc-1
clusters: [{name: gc-1, cluster: {server: "https://leased"}}]
users: [{name: gc-1, user: {token: leased}}]
contexts: [{name: gc-1, context: {cluster: gc-1, user: gc-1}}, {name: admin, context: {cluster: gc-1, user: gc-1}}]`

func load(t *testing.T, text string) *api.Config {
	t.Helper()
	config, err := clientcmd.Load([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return config
}

func write(t *testing.T, config *api.Config) string {
	t.Helper()
	text, err := clientcmd.Write(*config)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func leased(t *testing.T, key, lease string) *api.Config {
	t.Helper()
	config, err := New(key, lease, []byte(leasedFile))
	if err != nil {
		t.Fatal(err)
	}
	return config
}

// merge does what kubectl config view --flatten does if the other file comes first.
func merge(config, other *api.Config) {
	maps.Copy(config.Clusters, other.Clusters)
	maps.Copy(config.AuthInfos, other.AuthInfos)
	maps.Copy(config.Contexts, other.Contexts)
	config.CurrentContext = other.CurrentContext
}

// suite does to the user's file what kind and kubectl config do, at random.
type suite struct {
	*rand.Rand
	t       *testing.T
	config  *api.Config
	journal *Journal
	steps   []string
}

// pick returns one of the names for which include is true, or nothing.
func (s *suite) pick(names []string, include func(string) bool) string {
	names = slices.DeleteFunc(names, func(name string) bool { return !include(name) })
	if len(names) == 0 {
		return ""
	}
	slices.Sort(names)
	return names[s.IntN(len(names))]
}

func (s *suite) step() {
	c, key := s.config, []string{"kind-kind", "kind-two", "kind-mine"}[s.IntN(3)]
	ours := s.pick(slices.Collect(maps.Keys(c.Contexts)), func(name string) bool { return markIn(c.Contexts[name].Extensions).Name != "" })
	actions := []string{
		"export", "delete", "merge", "overwrite", "user", "cluster", "token", "rename", "drop", "second context", "redirect",
	}
	action := actions[s.IntN(len(actions))]
	s.steps = append(s.steps, fmt.Sprint(action, " ", key, " ", ours))
	switch {
	case action == "export" && !IsForeign(c, key):
		s.journal.NoteEdit("file", key, UsersContext(c), "")
		Add(c, leased(s.t, key, "ci/job"))
	case action == "delete" && !IsForeign(c, key):
		s.journal.NoteEdit("file", key, "", "")
		Remove(c, key)
	case action == "merge":
		merge(c, load(s.t, leasedFile))
	case action == "overwrite":
		s.journal.NoteEdit("the run's own file", key, "", "")
		merge(c, leased(s.t, key, "ci/job"))
	case action == "redirect" && c.Clusters["kind-kind"] != nil:
		c.Contexts["prod"].Cluster = "kind-kind"
	case ours == "":
	case action == "user":
		c.Contexts[ours].AuthInfo = []string{"me", "kind-mine"}[s.IntN(2)]
	case action == "cluster":
		c.Contexts[ours].Cluster = []string{"prod", "kind-mine"}[s.IntN(2)]
	case action == "token" && c.AuthInfos["kind-kind"] != nil:
		c.AuthInfos["kind-kind"].Token = "changed"
	case action == "rename" && c.Contexts[key] == nil:
		c.Contexts[key], c.CurrentContext = c.Contexts[ours], key
		delete(c.Contexts, ours)
	case action == "drop":
		delete(c.Contexts, ours)
	case action == "second context" && c.Clusters["kind-kind"] != nil:
		c.Contexts["viewer"], c.CurrentContext = &api.Context{Cluster: "kind-kind", AuthInfo: "me"}, "viewer"
	}
	s.config = load(s.t, write(s.t, c))
}

func TestEveryEntryOfTheUserSurvives(t *testing.T) {
	want, own := write(t, load(t, usersFile)), entriesOf(map[string][]byte{"ci/job": []byte(leasedFile)})
	for seed := range uint64(1000) {
		config := load(t, usersFile)
		s := &suite{Rand: rand.New(rand.NewPCG(seed, 0)), t: t, config: config}
		s.journal = &Journal{files: map[string]fileHistory{"file": {before: usersPart(config)}}}
		for range s.IntN(10) {
			s.step()
		}
		own.keys = s.journal.keys
		own.restore(s.config, s.journal.files["file"], nil)
		diff := cmp.Diff(want, write(t, s.config))
		if diff != "" {
			t.Fatalf("seed %d, after:\n%s\n(-want +got):\n%s", seed, strings.Join(s.steps, "\n"), diff)
		}
	}
}

// Releases up to af8a976c marked only the context.
func TestWhatAKilledRunOfAnEarlierReleaseLeftIsNotTheUsers(t *testing.T) {
	config := load(t, `
clusters: [{name: kind-kind, cluster: {server: "https://old"}}]
users: [{name: kind-kind, user: {token: old}}]
contexts:
- name: kind-kind
  context: {cluster: kind-kind, user: kind-kind, extensions: [{name: guestcluster.opdev.io/lease, extension: {name: ci/old}}]}`)
	if IsForeign(config, "kind-kind") {
		t.Error("the entries count as the user's")
	}
}
