package imageload

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/serializer"
	utilruntime "k8s.io/apimachinery/pkg/util/runtime"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"

	"opdev.io/guestcluster/internal/base/kubeconfig"
)

const requestTimeout = 30 * time.Second

// ErrOpenShift says what to do instead on a cluster with CRI-O.
var ErrOpenShift = errors.New("images cannot be loaded into OpenShift (types crc and hcp), because CRI-O has no import: " +
	"push the image to a registry that the cluster reaches, and give its pods a pull secret; " +
	"or build it in the cluster with oc new-build --kubeconfig LEASE_KUBECONFIG --binary --name app " +
	"and oc start-build --kubeconfig LEASE_KUBECONFIG app --from-dir . --follow")

// cluster is a client of the leased cluster. The typed clients are too large for the steps' image.
type cluster struct {
	config *rest.Config
	core   rest.Interface
}

type node struct {
	name, os, arch string
	// pause is the node's sandbox image, if its status lists it.
	pause string
	// pod is the helper on the node.
	pod string

	contents []*content
	// snapshotter is the one that the node's pods use, and snapshots are the layers that it has.
	snapshotter string
	snapshots   map[string]bool
}

// silenceStreams keeps client-go from logging the errors of an exec, which it also returns.
var silenceStreams = sync.OnceFunc(func() { utilruntime.ErrorHandlers = nil })

func connect(raw []byte) (*cluster, error) {
	silenceStreams()
	file, err := kubeconfig.Parse(raw)
	if err == nil {
		raw, err = file.Bytes()
	}
	c := &cluster{}
	if err == nil {
		c.config, err = clientcmd.RESTConfigFromKubeConfig(raw)
	}
	if err != nil {
		return nil, fmt.Errorf("read the cluster's kubeconfig: %w", err)
	}
	c.config.QPS, c.config.WarningHandler = -1, rest.NoWarnings{}
	scheme, core := runtime.NewScheme(), rest.CopyConfig(c.config)
	if err := corev1.AddToScheme(scheme); err != nil {
		return nil, err
	}
	core.APIPath, core.GroupVersion, core.Timeout = "/api", &corev1.SchemeGroupVersion, requestTimeout
	core.NegotiatedSerializer = serializer.NewCodecFactory(scheme).WithoutConversion()
	c.core, err = rest.RESTClientFor(core)
	return c, err
}

func (c *cluster) pods(method string) *rest.Request {
	return c.core.Verb(method).Namespace(helperNamespace).Resource("pods")
}

// nodes returns those of the given names, or all.
func (c *cluster) nodes(ctx context.Context, names []string) ([]*node, error) {
	var list corev1.NodeList
	if err := c.core.Get().Resource("nodes").Do(ctx).Into(&list); err != nil {
		if lookup, ok := errors.AsType[*net.DNSError](err); ok && lookup.IsNotFound {
			return nil, fmt.Errorf("%s does not resolve here: run this in a pod, or change the pool's template.exposure", lookup.Name)
		}
		return nil, fmt.Errorf("list the cluster's nodes: %w", err)
	}
	if len(list.Items) == 0 {
		return nil, errors.New("the cluster has no nodes: lease one of type pod or host")
	}
	var nodes []*node
	var all []string
	for i := range list.Items {
		item := &list.Items[i]
		if all = append(all, item.Name); len(names) > 0 && !slices.Contains(names, item.Name) {
			continue
		}
		n, err := newNode(item)
		if err != nil {
			return nil, err
		}
		nodes = append(nodes, n)
	}
	for _, name := range names {
		if !slices.Contains(all, name) {
			return nil, fmt.Errorf("the cluster has no node %q: choose from %s", name, strings.Join(all, ", "))
		}
	}
	return nodes, nil
}

func newNode(item *corev1.Node) (*node, error) {
	info := item.Status.NodeInfo
	switch engine, _, _ := strings.Cut(info.ContainerRuntimeVersion, ":"); {
	case engine == "cri-o":
		return nil, ErrOpenShift
	case engine != "containerd" || info.OperatingSystem != "linux":
		return nil, fmt.Errorf("node %s does not run containerd on Linux: push the image to a registry that the cluster reaches", item.Name)
	}
	for _, condition := range item.Status.Conditions {
		// A node that is only not Ready, such as one without a pod network, runs the helper.
		if condition.Type == corev1.NodeReady && condition.Status == corev1.ConditionUnknown {
			return nil, fmt.Errorf("node %s is unreachable: %s Repair or delete the node, or name the others with load --nodes", item.Name, condition.Message)
		}
	}
	n := &node{name: item.Name, os: info.OperatingSystem, arch: info.Architecture}
	for _, image := range item.Status.Images {
		for _, name := range image.Names {
			if strings.Contains(name, "/pause:") {
				n.pause = name
			}
		}
	}
	return n, nil
}
