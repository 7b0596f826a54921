// Package kindcontext adds the clusters of run --kind to kubeconfig files, and takes them out again.
//
// Each cluster, user and context that it writes carries a mark with the lease. A suite may edit, rename, copy or delete
// those entries, so only the mark tells them from the user's own, which must all survive.
package kindcontext

import (
	"cmp"
	"encoding/json"
	"errors"

	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/tools/clientcmd"
	"k8s.io/client-go/tools/clientcmd/api"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
)

const markExtension = guestcluster.GroupName + "/lease"

// mark is the content of markExtension. It is empty for an entry of the user.
type mark struct {
	// Name is the lease, as NAMESPACE/NAME.
	Name string `json:"name"`
	// Previous is the user's context that was current before, for another run that selects its own meanwhile.
	Previous string `json:"previous,omitempty"`
	// Replaced is the context of another run that was current before, if any. That run's suite may still use it.
	Replaced string `json:"replaced,omitempty"`
}

// putOn marks the three entries that have a key.
func (m mark) putOn(config *api.Config, key string) {
	raw, _ := json.Marshal(m) // Strings always encode.
	extensions := map[string]runtime.Object{markExtension: &runtime.Unknown{Raw: raw, ContentType: runtime.ContentTypeJSON}}
	config.Clusters[key].Extensions, config.AuthInfos[key].Extensions = extensions, extensions
	config.Contexts[key].Extensions = extensions
}

func markIn(extensions map[string]runtime.Object) (m mark) {
	extension, _ := extensions[markExtension].(*runtime.Unknown)
	if extension != nil {
		_ = json.Unmarshal(extension.Raw, &m) // A damaged mark counts as none.
	}
	return m
}

// markOf returns the mark of a context, or else that of its cluster. A suite's own context for a leased cluster has none.
func markOf(config *api.Config, name string) mark {
	context := config.Contexts[name]
	if context == nil {
		return mark{}
	}
	own, cluster := markIn(context.Extensions), config.Clusters[context.Cluster]
	if own.Name == "" && cluster != nil {
		return markIn(cluster.Extensions)
	}
	return own
}

// IsLeased reports whether a context is one that run --kind has written, or leads to such a cluster.
func IsLeased(config *api.Config, name string) bool { return markOf(config, name).Name != "" }

// Lease returns the lease whose entries Add or Remove would change for a key, as NAMESPACE/NAME, or nothing.
// The cluster decides, because a suite may have renamed the context that uses it.
func Lease(config *api.Config, key string) string {
	cluster := cmp.Or(config.Clusters[key], api.NewCluster())
	return cmp.Or(markIn(cluster.Extensions).Name, markOf(config, key).Name)
}

// UsersContext is the current context, or the one that a run has replaced.
func UsersContext(config *api.Config) string {
	if IsLeased(config, config.CurrentContext) {
		return markOf(config, config.CurrentContext).Previous
	}
	return config.CurrentContext
}

// New returns a lease's kubeconfig with one cluster, user and context, which all have the name key.
func New(key, lease string, kubeconfig []byte) (*api.Config, error) {
	leased, err := clientcmd.Load(kubeconfig)
	if err != nil || leased.Contexts[leased.CurrentContext] == nil {
		return nil, errors.New("the lease's kubeconfig cannot be parsed") // The parser's error quotes it.
	}
	config, current := api.NewConfig(), leased.Contexts[leased.CurrentContext]
	config.Clusters[key], config.AuthInfos[key] = leased.Clusters[current.Cluster], leased.AuthInfos[current.AuthInfo]
	config.Contexts[key], config.CurrentContext = &api.Context{Cluster: key, AuthInfo: key}, key
	mark{Name: lease}.putOn(config, key)
	return config, nil
}

// Add copies the entries of a kubeconfig from New into another, and selects their context.
func Add(config, own *api.Config) {
	own = own.DeepCopy()
	key, current := own.CurrentContext, markOf(config, config.CurrentContext)
	added := mark{Name: markOf(own, key).Name, Previous: UsersContext(config)}
	if current.Name == added.Name {
		added.Replaced = current.Replaced
	} else if current.Name != "" {
		added.Replaced = config.CurrentContext
	}
	config.Clusters[key], config.AuthInfos[key] = own.Clusters[key], own.AuthInfos[key]
	config.Contexts[key], config.CurrentContext = own.Contexts[key], key
	added.putOn(config, key)
}

// Remove deletes the entries that have a key, as kind delete cluster does, and reports whether that has changed anything.
func Remove(config *api.Config, key string) bool {
	found := config.Contexts[key] != nil || config.Clusters[key] != nil || config.AuthInfos[key] != nil
	delete(config.Clusters, key)
	delete(config.AuthInfos, key)
	delete(config.Contexts, key)
	if config.CurrentContext != key {
		return found
	}
	config.CurrentContext = ""
	return true
}

// IsForeign reports whether an entry of the user has a key, so that neither Add nor Remove may use it.
func IsForeign(config *api.Config, key string) bool {
	context, cluster, user := config.Contexts[key], config.Clusters[key], config.AuthInfos[key]
	if context != nil && !IsLeased(config, key) {
		return true
	}
	// Earlier releases marked only the context, and a killed run leaves its entries.
	ownCluster, ownUser := context != nil && context.Cluster == key, context != nil && context.AuthInfo == key
	if ownCluster && ownUser {
		return false
	}
	foreignCluster := cluster != nil && markIn(cluster.Extensions).Name == ""
	foreignUser := user != nil && markIn(user.Extensions).Name == ""
	return foreignCluster || foreignUser
}
