package kindconfig

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"net/netip"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/validate/content"
	"sigs.k8s.io/kind/pkg/apis/config/v1alpha4"

	"opdev.io/guestcluster/internal/host/kubeadm"
)

const localhost = "127.0.0.1"

var (
	controlPlaneTaint = corev1.Taint{Key: "node-role.kubernetes.io/control-plane", Effect: corev1.TaintEffectNoSchedule}
	taintEffects      = []corev1.TaintEffect{corev1.TaintEffectNoSchedule, corev1.TaintEffectPreferNoSchedule, corev1.TaintEffectNoExecute}
	// privateHost matches a registry whose name only the machine of the job, or its Docker network, resolves.
	privateHost = regexp.MustCompile(`https?://([\w-]+|127\.0\.0\.1|[\w.-]+\.(local|localhost|docker\.internal))(:\d+)?["'/]`)
)

// Config is what a configuration asks for. It omits kind's defaults.
type Config struct {
	// Nodes has the first control plane first.
	Nodes []Node
	// ListsNodes is false if the configuration leaves the number of nodes to kind.
	ListsNodes               bool
	PodSubnet, ServiceSubnet netip.Prefix
	FeatureGates             map[string]bool
	ContainerdPatches        []string
	// OwnCNI is true if the job installs the pod network.
	OwnCNI bool
	Ports  []Port
	// Unsupported is what no leased cluster offers.
	Unsupported Differences
	// Notes describe what works differently, but is no reason to refuse a cluster.
	Notes []string
}

// Node is a node of a configuration.
type Node struct {
	// Name is kind's without the cluster's, such as control-plane, worker or worker2.
	Name   string
	Worker bool
	Image  string
	Labels map[string]string
	Taints []corev1.Taint
	// Settings are the result of all kubeadm patches, without labels, taints and subnets.
	Settings settings
	Files    []File

	// mounts are the paths of all extraMounts.
	mounts []string
}

// Port is a TCP port of a node that is published on this machine.
type Port struct {
	// Node is the Name of a Node.
	Node string
	// Listen is a loopback address. Port 0 is any free port.
	Listen netip.AddrPort
	Target int
	// APIServer is set for apiServerPort. The kubeconfig does not name that port, so a suite may do without it.
	APIServer bool
}

// Convert interprets a parsed configuration. An image replaces those of the nodes, as kind's --image does.
func Convert(cluster *v1alpha4.Cluster, image string, sources Sources) (*Config, error) {
	c := &Config{ListsNodes: len(cluster.Nodes) > 0, FeatureGates: cluster.FeatureGates}
	shared, err := c.readPatches(cluster.KubeadmConfigPatches, cluster.KubeadmConfigPatchesJSON6902)
	if err != nil {
		return nil, err
	}
	var controlPlanes, workers []v1alpha4.Node
	for _, n := range cluster.Nodes {
		if isControlPlane(n) {
			controlPlanes = append(controlPlanes, n)
		} else {
			workers = append(workers, n)
		}
	}
	if !c.ListsNodes {
		controlPlanes = []v1alpha4.Node{{}}
	}
	for i, n := range slices.Concat(controlPlanes, workers) {
		node := Node{Name: nodeName(v1alpha4.ControlPlaneRole, i), Image: cmp.Or(image, n.Image), Settings: settings{}}
		if node.Worker = !isControlPlane(n); node.Worker {
			node.Name = nodeName(v1alpha4.WorkerRole, i-len(controlPlanes))
		}
		for _, m := range n.ExtraMounts {
			node.mounts = append(node.mounts, path.Clean(m.ContainerPath))
		}
		if err := c.addNode(cluster, node, n, shared); err != nil {
			return nil, fmt.Errorf("node %s: %w", node.Name, err)
		}
		c.Nodes[i].Files = c.files(n.ExtraMounts, sources)
		c.addPorts(node.Name, n.ExtraPortMappings)
	}
	c.addNetworking(cluster.Networking)
	return c, c.addContainerd(cluster)
}

func nodeName(role v1alpha4.NodeRole, index int) string {
	if index == 0 {
		return string(role)
	}
	return string(role) + strconv.Itoa(index+1)
}

func (c *Config) note(format string, args ...any) {
	if note := fmt.Sprintf(format, args...); !slices.Contains(c.Notes, note) {
		c.Notes = append(c.Notes, note)
	}
}

func (c *Config) addNode(cluster *v1alpha4.Cluster, node Node, given v1alpha4.Node, shared []patch) error {
	s, registration, kinds := node.Settings, joinKind, []string{joinKind}
	if len(c.Nodes) == 0 {
		registration, kinds = initKind, initKinds
		if len(cluster.RuntimeConfig) > 0 {
			s.setText(pathOf(clusterKind, "apiServer", "extraArgs", "runtime-config"), pairs(cluster.RuntimeConfig))
		}
		if mode := cluster.Networking.KubeProxyMode; mode != "" && mode != proxyNone {
			s.setText(pathOf(proxyKind, "mode"), string(mode))
		}
		if cluster.Networking.KubeProxyMode == v1alpha4.IPVSProxyMode {
			c.note("kubeProxyMode ipvs needs the kernel module ip_vs and its schedulers on the machines that run the nodes")
		}
	}
	registration = pathOf(registration, "nodeRegistration")
	// kind passes labels in this flag, so a patch of the flag replaces them.
	s.setText(pathOf(registration, "kubeletExtraArgs", "node-labels"), pairs(given.Labels))
	own, err := c.readPatches(given.KubeadmConfigPatches, given.KubeadmConfigPatchesJSON6902)
	if err != nil {
		return err
	}
	if err := c.applyPatches(s, kinds, slices.Concat(shared, own)); err != nil {
		return err
	}
	for _, p := range own {
		if !slices.Contains(kinds, p.Kind) {
			c.note("the patch of %s on node %s is left out, because kubeadm does not read it there", p.Kind, node.Name)
		}
	}
	s.cut(registration, "criSocket") // every node image has the same
	if node.Labels, err = parseLabels(text(s.cut(registration, "kubeletExtraArgs", "node-labels"))); err != nil {
		return err
	}
	if node.Taints, err = cutTaints(s, registration, !node.Worker); err != nil {
		return err
	}
	if len(cluster.Nodes) <= 1 {
		node.Taints = slices.DeleteFunc(node.Taints, isControlPlaneTaint)
	}
	c.Nodes = append(c.Nodes, node)
	return nil
}

func pairs(values map[string]string) string {
	var list []string
	for _, key := range slices.Sorted(maps.Keys(values)) {
		list = append(list, key+"="+values[key])
	}
	return strings.Join(list, ",")
}

func parseLabels(list string) (map[string]string, error) {
	labels := map[string]string{}
	for pair := range strings.SplitSeq(list, ",") {
		key, value, _ := strings.Cut(pair, "=")
		if key, value = strings.TrimSpace(key), strings.TrimSpace(value); key+value == "" {
			continue
		}
		if problems := syntaxProblems(key, value); len(problems) > 0 {
			return nil, fmt.Errorf("invalid label %q: %s", pair, problems[0])
		}
		labels[key] = value
	}
	return labels, nil
}

func syntaxProblems(key, value string) []string {
	return append(content.IsLabelKey(key), content.IsLabelValue(value)...)
}

// cutTaints returns the taints with which kubeadm would register a node.
func cutTaints(s settings, registration string, controlPlane bool) (taints []corev1.Taint, err error) {
	var listed []struct{ Key, Value, Effect json.RawMessage }
	if list := s.cut(registration, "taints"); list == nil && controlPlane {
		taints = append(taints, controlPlaneTaint)
	} else if list != nil && json.Unmarshal(list, &listed) != nil {
		return nil, fmt.Errorf("%s.taints is not a list of key, value and effect", display(registration))
	}
	for _, t := range listed {
		taints = append(taints, corev1.Taint{Key: text(t.Key), Value: text(t.Value), Effect: corev1.TaintEffect(text(t.Effect))})
	}
	// The kubelet's flag replaces the list, to which kubeadm adds the control plane's taints again.
	if flag := text(s.cut(registration, "kubeletExtraArgs", "register-with-taints")); flag != "" {
		if !controlPlane {
			taints = nil
		}
		for item := range strings.SplitSeq(flag, ",") {
			pair, effect, _ := strings.Cut(strings.TrimSpace(item), ":")
			key, value, _ := strings.Cut(pair, "=")
			taints = withTaint(taints, corev1.Taint{Key: key, Value: value, Effect: corev1.TaintEffect(effect)})
		}
	}
	for _, t := range taints {
		if len(syntaxProblems(t.Key, t.Value)) > 0 || !slices.Contains(taintEffects, t.Effect) {
			return nil, fmt.Errorf("invalid taint %q: it needs the key and value of a label, and one of the effects %v", t.ToString(), taintEffects)
		}
	}
	return taints, nil
}

func isControlPlaneTaint(t corev1.Taint) bool { return t.Key == controlPlaneTaint.Key }

// withTaint replaces the taint that has the same key and effect, or appends it.
func withTaint(taints []corev1.Taint, taint corev1.Taint) []corev1.Taint {
	if i := slices.IndexFunc(taints, func(t corev1.Taint) bool { return t.MatchTaint(&taint) }); i >= 0 {
		taints[i].Value = taint.Value
		return taints
	}
	return append(taints, taint)
}

func (c *Config) addPorts(node string, mappings []v1alpha4.PortMapping) {
	for _, m := range mappings {
		if protocol(m) != v1alpha4.PortMappingProtocolTCP {
			c.Unsupported.Add(Ports, "port %d/%s of node %s cannot be forwarded; only TCP can", m.ContainerPort, m.Protocol, node)
			continue
		}
		port := Port{node, netip.AddrPortFrom(c.loopback(m.ListenAddress), uint16(max(m.HostPort, 0))), int(m.ContainerPort), false}
		if port.Listen.Port() == 0 || !slices.Contains(c.Ports, port) {
			c.Ports = append(c.Ports, port)
		}
	}
}

// loopback returns the address to listen on. Other machines must not reach a cluster through this one.
func (c *Config) loopback(given string) netip.Addr {
	address, _ := netip.ParseAddr(given) // Parse has checked it
	switch {
	case address.IsLoopback():
		return address
	case address.IsUnspecified():
		c.note("ports for %s are opened only on %s", given, localhost)
	case given != "":
		c.Unsupported.Add(ListenAddress, "ports are opened on %s, not on %s", localhost, given)
	}
	return netip.MustParseAddr(localhost)
}

// addNetworking also takes from the first control plane's settings what a pool sets in other ways.
func (c *Config) addNetworking(n v1alpha4.Networking) {
	s := c.Nodes[0].Settings
	c.OwnCNI = n.DisableDefaultCNI
	c.PodSubnet = firstIPv4(cmp.Or(text(s.cut(clusterKind, "networking", "podSubnet")), n.PodSubnet))
	c.ServiceSubnet = firstIPv4(cmp.Or(text(s.cut(clusterKind, "networking", "serviceSubnet")), n.ServiceSubnet))
	if n.IPFamily != "" && n.IPFamily != v1alpha4.IPv4Family {
		c.Unsupported.Add(IPFamily, "ipFamily is %s, but leased clusters have only IPv4", n.IPFamily)
	}
	if n.DNSSearch != nil {
		c.Unsupported.Add(DNSSearch, "the search domains of nodes cannot be set")
	}
	if c.loopback(n.APIServerAddress); n.APIServerPort > 0 {
		mapped := len(c.Ports)
		c.addPorts(c.Nodes[0].Name, []v1alpha4.PortMapping{{ListenAddress: n.APIServerAddress, HostPort: n.APIServerPort, ContainerPort: kubeadm.APIPort}})
		if len(c.Ports) > mapped { // Otherwise extraPortMappings has the same port.
			c.Ports[mapped].APIServer = true
		}
	}
	skipped := pathOf(initKind, "skipPhases")
	skipsProxy := slices.Contains(s.list(skipped), "addon/kube-proxy")
	if skipsProxy || n.KubeProxyMode == proxyNone || text(s.cut(clusterKind, "proxy", "disabled")) == "true" {
		c.Unsupported.Add(KubeProxy, "the configuration has no kube-proxy, but a cluster needs one to become Ready before it is leased")
	}
	s.setList(skipped, slices.DeleteFunc(s.list(skipped), func(phase string) bool { return phase == "addon/kube-proxy" || phase == "preflight" }))
	names := pathOf(clusterKind, "apiServer", "certSANs")
	s.setList(names, slices.DeleteFunc(s.list(names), func(name string) bool { return name == "localhost" || name == localhost }))
	if s.cut(clusterKind, "etcd", "local", "dataDir") != nil {
		c.note("etcd.local.dataDir is left out; the etcd of a pod cluster does not sync to disk")
	}
}

func firstIPv4(list string) netip.Prefix {
	for item := range strings.SplitSeq(list, ",") {
		if prefix, err := netip.ParsePrefix(item); err == nil && prefix.Addr().Is4() {
			return prefix.Masked()
		}
	}
	return netip.Prefix{}
}

func (c *Config) addContainerd(cluster *v1alpha4.Cluster) error {
	c.ContainerdPatches = cluster.ContainerdConfigPatches
	if len(cluster.ContainerdConfigPatchesJSON6902) > 0 {
		c.Unsupported.Add(ContainerdPatches, "containerdConfigPatchesJSON6902 cannot be converted; write them as TOML")
	}
	for _, found := range privateHost.FindAllStringSubmatch(strings.Join(c.ContainerdPatches, "\n"), -1) {
		c.note("the nodes are not on your Docker network, so they reach the registry %s only if the pool's namespace resolves that name; otherwise load the images", found[1])
	}
	_, err := containerdSettings(c.ContainerdPatches)
	return err
}

func (c *Config) count(workers bool) (n int) {
	for _, node := range c.Nodes {
		if node.Worker == workers {
			n++
		}
	}
	return n
}
