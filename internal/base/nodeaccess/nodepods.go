package nodeaccess

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/util/rand"
	"k8s.io/client-go/rest"

	"opdev.io/guestcluster/internal/base/shellword"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

const (
	// NodeContainer is the container of a node pod.
	NodeContainer = "node"
	// DropCapabilities starts a command line. A node's init has given these up, so that the node cannot set the
	// clock of its machine or reboot it. An exec in the privileged node pod would have them again.
	DropCapabilities = "setpriv --inh-caps=-all --bounding-set -sys_time,-sys_boot,-sys_rawio,-syslog,-wake_alarm,-audit_control --"

	// nodePodTimeout leaves time for a helper pod.
	nodePodTimeout = 15 * time.Second
)

// architectures has the names of uname that differ from those of Kubernetes.
var architectures = map[string]string{"x86_64": "amd64", "aarch64": "arm64"}

// NodePods are the pods of the management cluster that run the nodes of a cluster of type pod.
type NodePods struct {
	// Core, if set, lists the pods. The plugin's client reloads an expired login.
	Core rest.Interface

	instance v1alpha1.ObjectReference
	config   func() *rest.Config
	// stateDir is a directory of each node.
	stateDir string
}

// PodInstance returns the instance of a bound lease if its nodes are pods, and otherwise nil.
func PodInstance(lease *v1alpha1.ClusterLease) *v1alpha1.ObjectReference {
	if lease.Status.Topology != string(v1alpha1.TypePod) {
		return nil
	}
	return lease.Status.InstanceRef
}

// NewNodePods returns nil without an instance. config returns the caller's current login for the management cluster.
func NewNodePods(instance *v1alpha1.ObjectReference, config func() *rest.Config) *NodePods {
	if instance == nil {
		return nil
	}
	return &NodePods{instance: *instance, config: config, stateDir: "/run"}
}

func (p *NodePods) client() (rest.Interface, error) {
	if p.Core != nil {
		return p.Core, nil
	}
	management, err := New(p.config())
	if err != nil {
		return nil, err
	}
	return management.core, nil
}

// list returns the exec URL of each pod that has not ended, by the name of its Node.
func (p *NodePods) list(ctx context.Context) (map[string]*url.URL, error) {
	if p == nil {
		return nil, nil
	}
	core, err := p.client()
	if err != nil {
		return nil, err
	}
	request := func() *rest.Request { return core.Get().Namespace(p.instance.Namespace).Resource("pods") }
	selector := guestcluster.NodeLabel + "," + guestcluster.InstanceUIDLabel + "=" + string(p.instance.UID)
	var pods corev1.PodList
	ctx, cancel := context.WithTimeout(ctx, nodePodTimeout)
	defer cancel()
	listed := make(chan error, 1)
	// A credential plugin ignores the context, and may wait for a login in a browser.
	go func() { listed <- request().Param("labelSelector", selector).Do(ctx).Into(&pods) }()
	select {
	case err = <-listed:
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	endpoints := map[string]*url.URL{}
	for _, pod := range pods.Items {
		if !ended(&pod) {
			endpoints[pod.Spec.Hostname] = request().Name(pod.Name).SubResource("exec").URL()
		}
	}
	return endpoints, err
}

// asNodes returns Node objects that have only their names.
func asNodes(endpoints map[string]*url.URL) (items []corev1.Node) {
	for name := range endpoints {
		items = append(items, corev1.Node{Name: name})
	}
	slices.SortFunc(items, func(a, b corev1.Node) int { return cmp.Compare(a.Name, b.Name) })
	return items
}

// Named returns the cluster's nodes, of which only the names and roles are certain to be set.
// For a caller who may list the node pods, it works while the cluster's API server is down.
func (c *Cluster) Named(ctx context.Context) ([]corev1.Node, error) {
	patience := requestTimeout
	deadline, limited := ctx.Deadline()
	if limited && c.Pods != nil {
		patience = time.Until(deadline) / 2
	}
	first, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	items, err := c.List(first)
	if err == nil {
		return items, nil
	}
	endpoints, podsErr := c.Pods.list(ctx)
	if len(endpoints) > 0 {
		return asNodes(endpoints), nil
	}
	return nil, c.explain(err, podsErr)
}

// Nodes returns those that the names resolve to, each once, or all. This is where the way to a node is chosen:
// its own pod if a command can run there, and otherwise a helper pod in the leased cluster.
func (c *Cluster) Nodes(ctx context.Context, names []string) ([]Node, error) {
	nodes, podsErr := c.nodesOfPods(ctx, names)
	if podsErr == nil && len(nodes) > 0 {
		return nodes, nil
	}
	nodes, err := c.nodesOfAPI(ctx, names)
	return nodes, c.explain(err, podsErr)
}

// explain adds to an error of the leased cluster's API server why the node pods were not used instead.
func (c *Cluster) explain(err, podsErr error) error {
	switch {
	case podsErr == nil || !errors.Is(err, errAPIDown):
		return err
	case apierrors.IsForbidden(podsErr):
		return fmt.Errorf("%w; only a user who may list and exec in the pods of namespace %s can still reach the nodes",
			err, c.Pods.instance.Namespace)
	}
	return fmt.Errorf("%w; through the node pods: %v", err, podsErr)
}

func (c *Cluster) nodesOfPods(ctx context.Context, names []string) ([]Node, error) {
	ctx, cancel := context.WithTimeout(ctx, nodePodTimeout)
	defer cancel()
	endpoints, err := c.Pods.list(ctx)
	if len(endpoints) == 0 {
		return nil, err
	}
	items, err := choose(asNodes(endpoints), names)
	nodes := make([]Node, len(items))
	var probes errgroup.Group
	for i, item := range items {
		n := &nodes[i]
		*n = Node{Name: item.Name, OS: "linux", controlPlane: isControlPlane(&item), pod: endpoints[item.Name]}
		probes.Go(func() error {
			machine, err := (&Helper{cluster: c, node: *n}).Run(ctx, nil, `printf %s "$(uname -m)"`)
			n.Arch = cmp.Or(architectures[machine], machine)
			return err
		})
	}
	return nodes, cmp.Or(err, probes.Wait())
}

// Start returns a Helper for a node, and the output of its first script. That script may run more than once.
// It gets the name of the helper pod as $1, which is empty in the node's own pod. After an error, no helper pod remains.
func (c *Cluster) Start(ctx context.Context, n Node, spec Spec, script string, args ...string) (*Helper, string, error) {
	if n.pod == nil {
		return c.startHelperPod(ctx, n, spec, script, args...)
	}
	h, out, podErr := c.startInNodePod(ctx, n, spec, script, args)
	if podErr == nil || ctx.Err() != nil {
		return h, out, podErr
	}
	nodes, err := c.nodesOfAPI(ctx, []string{n.Name})
	if err == nil {
		h, out, err = c.startHelperPod(ctx, nodes[0], spec, script, args...)
	}
	if err != nil {
		return nil, "", fmt.Errorf("%w; with a helper pod instead: %v", podErr, err)
	}
	return h, out, nil
}

func (c *Cluster) startInNodePod(ctx context.Context, n Node, spec Spec, script string, args []string) (*Helper, string, error) {
	ctx, cancel := context.WithTimeout(ctx, nodePodTimeout)
	defer cancel()
	h, dir := &Helper{cluster: c, node: n}, ""
	if spec.keepsFiles {
		dir = c.Pods.stateDir + "/guestcluster-" + spec.Purpose + "-" + rand.String(10)
		script += "\nmkdir -m 700 " + shellword.Printable(dir)
	}
	out, err := h.Run(ctx, nil, script, append([]string{""}, args...)...)
	if err != nil {
		return nil, "", err
	}
	h.dir = dir
	return h, out, nil
}

// inNodePod gives a command the directory and the variables that it would have in a helper pod.
func (h *Helper) inNodePod(args []string) []string {
	env := []string{"env", "--chdir=" + cmp.Or(h.dir, "/")}
	for _, variable := range containerdEnv {
		env = append(env, variable.Name+"="+variable.Value)
	}
	return slices.Concat(strings.Fields(DropCapabilities), env, args)
}
