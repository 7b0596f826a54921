package kindcontext

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/tools/clientcmd"
	"k8s.io/client-go/tools/clientcmd/api"

	"opdev.io/guestcluster/internal/cli/cmdutil"
)

// Journal has what one run needs to take its clusters out of the kubeconfig files again.
type Journal struct {
	mu    sync.Mutex
	files map[string]fileHistory
}

type fileHistory struct {
	// before is what the user had at the start of the run. It is nil for a file that is not the user's.
	before *api.Config
	// edited is set if kind has changed the file, and previous is the user's context that was current then.
	edited   bool
	previous string
}

// NewJournal reads the user's files, into which a suite may copy a leased cluster without kind.
func NewJournal(paths []string) *Journal {
	j := &Journal{files: map[string]fileHistory{}}
	for _, path := range paths {
		config, err := Read(path)
		if err == nil {
			j.files[path] = historyOf(config)
		}
	}
	return j
}

// historyOf keeps only the user's part of a file. The entries of another run must not come back after its end.
func historyOf(config *api.Config) fileHistory {
	before := config.DeepCopy()
	before.CurrentContext = UsersContext(config)
	for name := range config.Contexts {
		if IsLeased(config, name) && !IsForeign(config, name) {
			Remove(before, name)
		}
	}
	return fileHistory{before: before}
}

// NoteEdit keeps what it knows if a file has no current context, because kind delete cluster leaves none.
func (j *Journal) NoteEdit(path, previous string) {
	j.mu.Lock()
	defer j.mu.Unlock()
	history := j.files[path]
	history.edited, history.previous = true, cmp.Or(previous, history.previous)
	j.files[path] = history
}

// Restore removes the entries of some leases from all files but one. The leases' kubeconfigs are by NAMESPACE/NAME.
func (j *Journal) Restore(ctx context.Context, kubeconfigs map[string][]byte, except string) error {
	j.mu.Lock()
	defer j.mu.Unlock()
	own := entriesOf(kubeconfigs)
	var errs []error
	for path, history := range j.files {
		restore := func(config *api.Config) bool { return own.restore(config, history) }
		// A file that stays as it is needs no lock, and may be read-only.
		config, err := Read(path)
		readable := err == nil && cmdutil.IsFile(path)
		if path == except || !readable || !restore(config) {
			continue
		}
		err = Edit(ctx, path, restore)
		if err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", path, err))
		}
	}
	return errors.Join(errs...)
}

// ownEntries identifies the entries of one run.
type ownEntries struct {
	// leases are in the marks. names are those of the clusters and users in the leases' own kubeconfigs, which are unique.
	leases, names []string
}

func entriesOf(kubeconfigs map[string][]byte) (own ownEntries) {
	for lease, raw := range kubeconfigs {
		own.leases = append(own.leases, lease)
		config, err := clientcmd.Load(raw)
		if err == nil && config.Contexts[config.CurrentContext] != nil {
			current := config.Contexts[config.CurrentContext]
			own.names = append(own.names, current.Cluster, current.AuthInfo)
		}
	}
	return own
}

func (o ownEntries) marked(extensions map[string]runtime.Object) bool {
	return slices.Contains(o.leases, markIn(extensions).Name)
}

// restore deletes the run's entries and the contexts that use them, and reports whether that has changed anything.
// An entry that the user had under the same name comes back, as after a merge with a context called admin.
func (o ownEntries) restore(config *api.Config, history fileHistory) bool {
	before := cmp.Or(history.before, api.NewConfig())
	replaced, wasDefined := markOf(config, config.CurrentContext).Replaced, config.Contexts[config.CurrentContext] != nil
	clusters := revert(config.Clusters, before.Clusters, func(name string, c *api.Cluster) bool {
		return o.marked(c.Extensions) || slices.Contains(o.names, name)
	})
	users := revert(config.AuthInfos, before.AuthInfos, func(name string, u *api.AuthInfo) bool {
		return o.marked(u.Extensions) || slices.Contains(o.names, name)
	})
	contexts := revert(config.Contexts, before.Contexts, func(name string, c *api.Context) bool {
		// kind delete cluster leaves the further contexts that a suite has added for its cluster.
		isNew := history.edited && history.before != nil && before.Contexts[name] == nil
		orphaned := isNew && config.Clusters[c.Cluster] == nil && strings.HasPrefix(c.Cluster, cmdutil.KindPrefix)
		usesOwn := slices.Contains(clusters, c.Cluster) || slices.Contains(users, c.AuthInfo)
		return usesOwn || orphaned || o.marked(c.Extensions)
	})
	changed := len(clusters)+len(users)+len(contexts) > 0
	// A suite or kind delete cluster can leave the name of a context that is gone, or no name.
	lost := slices.Contains(contexts, config.CurrentContext) || (history.edited && !wasDefined)
	if !lost {
		return changed
	}
	selected := before.CurrentContext
	if config.Contexts[history.previous] != nil {
		selected = history.previous
	}
	if IsLeased(config, replaced) {
		selected = replaced
	}
	changed = changed || selected != config.CurrentContext
	config.CurrentContext = selected
	return changed
}

// revert replaces the run's entries with those that had their names before, or deletes them. It returns their names.
func revert[T api.Cluster | api.AuthInfo | api.Context](entries, before map[string]*T, isOwn func(string, *T) bool) (names []string) {
	for name, entry := range maps.Clone(entries) {
		if !isOwn(name, entry) {
			continue
		}
		names = append(names, name)
		delete(entries, name)
		if before[name] != nil {
			entries[name] = before[name]
		}
	}
	return names
}
