package kind

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"

	"opdev.io/guestcluster/internal/cli/cmdutil"
	"opdev.io/guestcluster/internal/cli/kindcontext"
)

// kindKubeconfig has one cluster, user and context, which are all called kind-NAME.
func kindKubeconfig(c Cluster, internal bool) (*clientcmdapi.Config, error) {
	raw := c.Kubeconfig
	if internal {
		raw = c.Internal
	}
	return kindcontext.New(cmdutil.KindPrefix+c.Name, c.Lease, raw)
}

// kubeconfigFiles are those that one call of kind may change.
type kubeconfigFiles struct {
	// paths come from --kubeconfig, KUBECONFIG or the home directory.
	paths []string
	// ofUser can have a context of real kind, even that of the management cluster, under the same name.
	ofUser []string
}

func findKubeconfigs(explicit string, ofUser []string) kubeconfigFiles {
	paths := slices.DeleteFunc(filepath.SplitList(os.Getenv(clientcmd.RecommendedConfigPathEnvVar)), func(path string) bool { return path == "" })
	switch {
	case explicit != "":
		paths = []string{explicit}
	case len(paths) == 0:
		paths = []string{clientcmd.RecommendedHomeFile}
	}
	return kubeconfigFiles{paths, append(ofUser, clientcmd.RecommendedHomeFile)}
}

// target is the first file that exists, or else the last.
func (f kubeconfigFiles) target() string {
	if i := slices.IndexFunc(f.paths, cmdutil.IsFile); i >= 0 {
		return f.paths[i]
	}
	return f.paths[len(f.paths)-1]
}

// isForeign reports whether a file of the user has entries of that name which this kind did not write.
func (f kubeconfigFiles) isForeign(path string, config *clientcmdapi.Config, key string) bool {
	info, err := os.Stat(path)
	isSame := func(other string) bool {
		otherInfo, otherErr := os.Stat(other)
		return err == nil && otherErr == nil && os.SameFile(info, otherInfo)
	}
	return kindcontext.IsForeign(config, key) && slices.ContainsFunc(f.ofUser, isSame)
}

// checkMerge says why a cluster's context cannot be written.
func (f kubeconfigFiles) checkMerge(name string) error {
	config, err := kindcontext.Read(f.target())
	if err == nil && f.isForeign(f.target(), config, cmdutil.KindPrefix+name) {
		return fmt.Errorf("%s has a context %s%s of another cluster: keep the KUBECONFIG that run has set, or use another --name or --kubeconfig", f.target(), cmdutil.KindPrefix, name)
	}
	return err
}

// merge adds a cluster's context and selects it. It tells run first, which undoes that at its end.
func (k *kindProgram) merge(ctx context.Context, f kubeconfigFiles, c Cluster) error {
	own, err := kindKubeconfig(c, k.internal)
	path, pathErr := filepath.Abs(f.target())
	err = errors.Join(err, pathErr, f.checkMerge(c.Name))
	if err != nil {
		return err
	}
	var askErr error
	err = kindcontext.Edit(ctx, path, func(config *clientcmdapi.Config) bool {
		_, askErr = k.ask(ctx, Request{Verb: VerbEdit, Name: c.Name, Path: path, Previous: kindcontext.UsersContext(config)})
		overwritten := kindcontext.Add(config, own)
		if overwritten != "" {
			k.printf("warning: this replaces the context %s of lease %s in %s. If another run still uses it, its suite now reaches "+
				"this cluster, and your own after this run: give each run its own --name or --kubeconfig",
				own.CurrentContext, overwritten, path)
		}
		return askErr == nil
	})
	return errors.Join(err, askErr)
}

// remove deletes a cluster's context from all files. It tells run of each, because a file can lose its current context.
func (k *kindProgram) remove(ctx context.Context, f kubeconfigFiles, name string) (err error) {
	key := cmdutil.KindPrefix + name
	for _, path := range f.paths {
		remove := func(config *clientcmdapi.Config) bool {
			return !f.isForeign(path, config, key) && kindcontext.Remove(config, key)
		}
		// A file that stays as it is needs no lock, and may be read-only.
		if config, readErr := kindcontext.Read(path); readErr == nil && !remove(config) {
			continue
		}
		absolute, pathErr := filepath.Abs(path)
		_, askErr := k.ask(ctx, Request{Verb: VerbEdit, Name: name, Path: absolute})
		err = errors.Join(err, pathErr, askErr, kindcontext.Edit(ctx, path, remove))
	}
	return err
}
