package kindcontext

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"sync"

	"k8s.io/client-go/tools/clientcmd/api"

	"opdev.io/guestcluster/internal/cli/cmdutil"
)

// Journal has what one run needs to take its clusters out of the kubeconfig files again.
type Journal struct {
	mu sync.Mutex
	// files are by their resolved path, so that a link and its target have one history.
	files map[string]fileHistory
	// keys are the names under which kind has written or deleted entries, such as kind-kind.
	keys []string
}

type fileHistory struct {
	// path is the name by which kubectl locks the file.
	path string
	// before is what the user had at the start of the run. It is nil for a file that is not the user's.
	before *api.Config
	// edited is set if kind has changed the file, and previous is the user's context that was current then.
	edited   bool
	previous string
	// displaced is the context of another run that kind has deselected. It outlasts the entries that have it in a mark.
	displaced string
}

// NewJournal reads the user's files, into which a suite may copy a leased cluster without kind.
func NewJournal(paths []string) *Journal {
	j := &Journal{files: map[string]fileHistory{}}
	for _, path := range paths {
		config, err := Read(path)
		if err == nil {
			j.files[resolve(path)] = fileHistory{path: path, before: usersPart(config)}
		}
	}
	return j
}

func resolve(path string) string {
	resolved, err := filepath.EvalSymlinks(path)
	if err != nil {
		return path
	}
	return resolved
}

// usersPart leaves out the entries of other runs, which must not come back after those have ended.
func usersPart(config *api.Config) *api.Config {
	part := config.DeepCopy()
	part.CurrentContext = UsersContext(config)
	maps.DeleteFunc(part.Clusters, func(_ string, c *api.Cluster) bool { return markIn(c.Extensions).Name != "" })
	maps.DeleteFunc(part.AuthInfos, func(_ string, u *api.AuthInfo) bool { return markIn(u.Extensions).Name != "" })
	for name, context := range config.Contexts {
		if markIn(context.Extensions).Name == "" {
			continue
		}
		delete(part.Contexts, name)
		if !IsForeign(config, name) {
			Remove(part, name) // Earlier releases marked only the context.
		}
	}
	return part
}

// NoteEdit records that kind is about to write or delete the entries of a key.
// It keeps what it knows if the file has no current context, because kind delete cluster leaves none.
func (j *Journal) NoteEdit(path, key, previous, displaced string) {
	j.mu.Lock()
	defer j.mu.Unlock()
	history := j.files[resolve(path)]
	history.path, history.edited, history.previous = path, true, cmp.Or(previous, history.previous)
	history.displaced = cmp.Or(displaced, history.displaced)
	j.files[resolve(path)] = history
	j.keys = append(j.keys, key)
}

// Restore removes the entries of some leases from all files but one. The leases' kubeconfigs are by NAMESPACE/NAME.
func (j *Journal) Restore(ctx context.Context, kubeconfigs map[string][]byte, except string) error {
	j.mu.Lock()
	defer j.mu.Unlock()
	own := entriesOf(kubeconfigs)
	own.keys = j.keys
	usersContexts := j.usersContexts()
	var errs []error
	for resolved, history := range j.files {
		restore := func(config *api.Config) bool { return own.restore(config, history, usersContexts) }
		// A file that stays as it is needs no lock, and may be read-only.
		config, err := Read(history.path)
		readable := err == nil && cmdutil.IsFile(history.path)
		if resolved == resolve(except) || !readable {
			continue
		}
		if restore(config) {
			err = Edit(ctx, history.path, restore)
		}
		if err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", history.path, err))
		}
	}
	return errors.Join(errs...)
}

// usersContexts returns the contexts of all files of the user, because one file can select a context of another.
func (j *Journal) usersContexts() (names []string) {
	for _, history := range j.files {
		config, err := Read(history.path)
		if err == nil && history.before != nil {
			names = slices.AppendSeq(names, maps.Keys(usersPart(config).Contexts))
		}
	}
	return names
}
