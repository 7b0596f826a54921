// Package describe builds the tree from a lease, pool or instance down to the step that waits or failed.
package describe

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	coreclient "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/utils/clock"

	"opdev.io/guestcluster/internal/cli/kubeapi"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// Describer reads trees from a cluster.
type Describer struct {
	Core coreclient.CoreV1Interface
	// Clock is the API server's.
	Clock clock.PassiveClock
	// Tail is the number of log lines of each step.
	Tail int64
	// OnlyKeptLogs leaves out the logs of pods, and shows those that failures have kept.
	OnlyKeptLogs bool
}

// Resource resolves a kind in any spelling that kubectl accepts, or lease, pool or instance.
func Resource(kind string) (schema.GroupVersionResource, bool) {
	kind = strings.TrimSuffix(strings.ToLower(kind), "."+guestcluster.GroupName)
	switch strings.TrimPrefix(strings.TrimSuffix(kind, "s"), "cluster") {
	case "lease", "clease":
		return kubeapi.Leases, true
	case "pool", "cpool":
		return kubeapi.Pools, true
	case "instance", "cinst":
		return kubeapi.Instances, true
	}
	return schema.GroupVersionResource{}, false
}

// Describe returns the tree of [KIND/][NAMESPACE/]NAME. Only an unreadable root is an error.
func (d Describer) Describe(ctx context.Context, namespace, target string) (*Node, error) {
	parts := strings.Split(target, "/")
	candidates := []schema.GroupVersionResource{kubeapi.Leases, kubeapi.Pools, kubeapi.Instances}
	if resource, ok := Resource(parts[0]); ok && len(parts) > 1 {
		candidates, parts = []schema.GroupVersionResource{resource}, parts[1:]
	}
	if len(parts) > 2 || slices.Contains(parts, "") {
		return nil, fmt.Errorf("%q is not a name: write [KIND/][NAMESPACE/]NAME, where KIND is lease, pool or instance", target)
	}
	name := parts[len(parts)-1]
	if len(parts) == 2 {
		namespace = parts[0]
	}
	resource, err := d.find(ctx, candidates, namespace, name)
	if err != nil {
		return nil, err
	}
	switch resource {
	case kubeapi.Leases:
		return root(ctx, d, resource, namespace, name, d.lease)
	case kubeapi.Pools:
		return root(ctx, d, resource, namespace, name, func(ctx context.Context, parent *Node, p *v1alpha1.ClusterPool) {
			d.supply(ctx, poolNode(parent, p), p)
		})
	}
	return root(ctx, d, resource, namespace, name, d.instanceWithBundle)
}

func root[T v1alpha1.ClusterLease | v1alpha1.ClusterPool | v1alpha1.ClusterInstance](
	ctx context.Context, d Describer, resource schema.GroupVersionResource, namespace, name string, add func(context.Context, *Node, *T),
) (*Node, error) {
	object, err := kubeapi.Get[T](ctx, d.Core.RESTClient(), resource, namespace, name)
	if err != nil {
		return nil, err
	}
	var top Node
	add(ctx, &top, object)
	return top.Children[0], nil
}

// find returns the only candidate that has an object of the name.
func (d Describer) find(ctx context.Context, candidates []schema.GroupVersionResource, namespace, name string) (found schema.GroupVersionResource, err error) {
	var matches, missing, forbidden []string
	for _, resource := range candidates {
		kind := strings.TrimSuffix(strings.TrimPrefix(resource.Resource, "cluster"), "s")
		switch _, err := kubeapi.Get[metav1.TypeMeta](ctx, d.Core.RESTClient(), resource, namespace, name); {
		case err == nil:
			found, matches = resource, append(matches, kind+"/"+name)
		case apierrors.IsNotFound(err):
			missing = append(missing, kind)
		case apierrors.IsForbidden(err):
			forbidden = append(forbidden, kind)
		default:
			return found, err
		}
	}
	if len(matches) > 1 {
		return found, fmt.Errorf("%q is ambiguous: write %s", name, strings.Join(matches, " or "))
	}
	if len(matches) == 1 {
		return found, nil
	}
	if err := kubeapi.Installed(ctx, d.Core.RESTClient()); err != nil {
		return found, err
	}
	if len(missing) > 0 {
		err = fmt.Errorf("no %s %q in namespace %s: for the names, run 'kubectl guestcluster status -n %[3]s'", alternatives(missing), name, namespace)
	}
	if len(forbidden) > 0 {
		err = errors.Join(err, fmt.Errorf("no permission to get any %s in namespace %s: ask an administrator for the role view", alternatives(forbidden), namespace))
	}
	return found, err
}

// alternatives returns "a", "a or b", or "a, b or c".
func alternatives(words []string) string {
	return strings.Replace(strings.Join(words, " or "), " or ", ", ", len(words)-2)
}
