package kindconfig

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"

	"github.com/distribution/reference"
	"github.com/pelletier/go-toml/v2"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/kind/pkg/apis/config/v1alpha4"

	"opdev.io/guestcluster/internal/base/podrecord"
	"opdev.io/guestcluster/internal/host/kubeadm"
	"opdev.io/guestcluster/internal/host/podjob"
	"opdev.io/guestcluster/internal/host/podnode"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

const unrecorded = "the cluster has no record of how it was built"

var (
	minorVersion = regexp.MustCompile(`^v?(1\.\d{1,3})\b`)
	// timeout matches the settings that matter only while a cluster is built.
	timeout = regexp.MustCompile(`^(Init|Join|Cluster)Configuration (timeouts\.|apiServer\.timeoutForControlPlane$|discovery\.timeout$)`)
)

// Cluster is what is known of a leased cluster.
type Cluster struct {
	// Nodes has the Nodes by kind's names without the cluster's, such as worker2.
	Nodes map[string]corev1.Node
	// Record is nil unless the cluster is of type pod and has one.
	Record *podrecord.Record
	// Stored has the documents that kubeadm keeps in ConfigMaps. It is read only without a record.
	Stored string
}

// Compare returns what the configuration asks for and a cluster lacks, other than labels, taints and ports.
// What a cluster has in addition is no difference, except for nodes.
func (c *Config) Compare(cluster Cluster) Differences {
	found := slices.Clone(c.Unsupported)
	var template v1alpha1.PodTemplate
	if cluster.Record != nil {
		template = cluster.Record.Template
	}
	c.compareCounts(cluster, &found)
	for _, n := range c.Nodes {
		node, exists := cluster.Nodes[n.Name]
		if !exists {
			continue // the counts differ
		}
		if minor := minorOf(node.Status.NodeInfo.KubeletVersion); !satisfies(n.Image, template.Image, minor) {
			found.Add(Version, "the image is %s, but the cluster has Kubernetes %s", n.Image, minor)
		}
		cluster.compareFiles(n, node.Name, &found)
		cluster.compareSettings(n, node.Name, &found)
	}
	actual, _ := cluster.settings(Node{}, "") // compareSettings has reported an error that matters
	c.compareNetworks(actual, template, &found)
	c.compareGates(actual, template, &found)
	c.compareContainerd(cluster, template, &found)
	return found
}

func (c *Config) compareCounts(cluster Cluster, found *Differences) {
	if !c.ListsNodes {
		return
	}
	compare := func(name Name, role v1alpha4.NodeRole) {
		has := 0
		for cluster.Nodes[nodeName(role, has)].Name != "" {
			has++
		}
		if wanted := c.count(role == v1alpha4.WorkerRole); has != wanted {
			found.Add(name, "the configuration has %d, but the cluster has %d", wanted, has)
		}
	}
	compare(ControlPlanes, v1alpha4.ControlPlaneRole)
	compare(Workers, v1alpha4.WorkerRole)
}

func minorOf(version string) string {
	if found := minorVersion.FindStringSubmatch(version); found != nil {
		return "v" + found[1]
	}
	return ""
}

// minorOfImage is empty if the tag names no version of Kubernetes.
func minorOfImage(image string) string {
	named, _ := reference.ParseNormalizedNamed(image)
	if tagged, ok := named.(reference.Tagged); ok {
		return minorOf(tagged.Tag())
	}
	return ""
}

// satisfies reports whether a node of an image and a minor version can replace one of the wanted image.
func satisfies(wanted, image, minor string) bool {
	first, firstErr := reference.ParseDockerRef(wanted) // keeps only the digest if there is one
	second, secondErr := reference.ParseDockerRef(image)
	sameImage := firstErr == nil && secondErr == nil && first.String() == second.String()
	sameMinor := minor != "" && minorOfImage(wanted) == minor
	return wanted == "" || sameImage || sameMinor
}

func (cluster Cluster) compareFiles(n Node, name string, found *Differences) {
	for _, f := range n.Files {
		if cluster.Record == nil {
			found.Add(Mounts, "%s cannot be compared: %s", f.Path, unrecorded)
			continue
		}
		switch i := slices.IndexFunc(cluster.Record.Files, func(r podrecord.File) bool { return r.Node == name && r.Path == f.Path }); {
		case i < 0:
			found.Add(Mounts, "node %s lacks %s", name, f.Path)
		case cluster.Record.Files[i].SHA256 != f.SHA256:
			found.Add(Mounts, "%s has other content on node %s", f.Path, name)
		}
	}
}

// settings returns the configuration that kubeadm had on a node, as far as it is known.
func (cluster Cluster) settings(n Node, name string) (settings, error) {
	if cluster.Record == nil {
		return readDocuments(cluster.Stored)
	}
	built, err := podnode.Cluster(podjob.New(&v1alpha1.ClusterTemplate{Pod: &cluster.Record.Template}), "")
	if err != nil {
		return nil, err
	}
	var documents []byte
	if n.Worker {
		documents, err = built.JoinConfig(name)
	} else {
		documents, err = built.InitConfig(kubeadm.Init{})
	}
	if err != nil {
		return nil, err
	}
	return readDocuments(string(documents))
}

func (cluster Cluster) compareSettings(n Node, name string, found *Differences) {
	if len(n.Settings) == 0 {
		return
	}
	actual, err := cluster.settings(n, name)
	if err != nil {
		found.Add(KubeadmPatches, "the cluster's patches cannot be read: %v", err)
		return
	}
	if mode := pathOf(proxyKind, "mode"); text(actual[mode]) == "" {
		actual.setText(mode, "iptables")
	}
	for _, path := range n.Settings.paths() {
		wanted, ofNode := n.Settings[path], within(path, initKind) || within(path, joinKind)
		switch {
		case timeout.MatchString(display(path)):
		case ofNode && cluster.Record == nil:
			found.Add(KubeadmPatches, "%s cannot be compared: %s", display(path), unrecorded)
		case !actual.has(path, wanted):
			found.Add(KubeadmPatches, "%s is %.200s, but %s on node %s", display(path), wanted, shown(actual[path]), name)
		}
	}
}

func shown(value json.RawMessage) string { return cmp.Or(fmt.Sprintf("%.200s", value), "not set") }

func (c *Config) compareNetworks(actual settings, template v1alpha1.PodTemplate, found *Differences) {
	pods := text(actual[pathOf(clusterKind, "networking", "podSubnet")])
	if c.PodSubnet.IsValid() && firstIPv4(pods) != c.PodSubnet {
		found.Add(PodSubnet, "the configuration has %s, but the cluster's is %s", c.PodSubnet, cmp.Or(pods, "unknown"))
	}
	services := text(actual[pathOf(clusterKind, "networking", "serviceSubnet")])
	if c.ServiceSubnet.IsValid() && firstIPv4(services) != c.ServiceSubnet {
		found.Add(ServiceSubnet, "the configuration has %s, but the cluster's is %s", c.ServiceSubnet, cmp.Or(services, "unknown"))
	}
	if c.OwnCNI && template.CNI != v1alpha1.PodCNINone {
		found.Add(CNI, "disableDefaultCNI is set, but the cluster has a pod network")
	}
}

// compareGates also accepts a gate that patches set for the API server and the kubelets.
func (c *Config) compareGates(actual settings, template v1alpha1.PodTemplate, found *Differences) {
	for _, gate := range slices.Sorted(maps.Keys(c.FeatureGates)) {
		wanted := strconv.FormatBool(c.FeatureGates[gate])
		on, recorded := ptr.Deref(template.FeatureGates, nil)[gate]
		patched := actual.has(pathOf(clusterKind, "apiServer", "extraArgs", "feature-gates"), encode(gate+"="+wanted)) &&
			actual.has(pathOf(kubeletKind, "featureGates", gate), json.RawMessage(wanted))
		if set := recorded && on == c.FeatureGates[gate]; !set && !patched {
			found.Add(FeatureGates, "the cluster does not set %s=%s", gate, wanted)
		}
	}
}

func (c *Config) compareContainerd(cluster Cluster, template v1alpha1.PodTemplate, found *Differences) {
	wanted, _ := containerdSettings(c.ContainerdPatches)                        // Convert has read them
	actual, _ := containerdSettings(ptr.Deref(template.ContainerdPatches, nil)) // and the pool these
	for _, path := range wanted.paths() {
		if cluster.Record == nil {
			found.Add(ContainerdPatches, "%s cannot be compared: %s", display(path), unrecorded)
		} else if !actual.has(path, wanted[path]) {
			found.Add(ContainerdPatches, "the cluster has another value of %s, or none", display(path)) // a value may be a password
		}
	}
}

func containerdSettings(patches []string) (settings, error) {
	const root = "containerd's"
	s := settings{}
	for i, patch := range patches {
		var tables map[string]any // a patch can hold the settings of any plugin
		var document []byte
		err := toml.Unmarshal([]byte(patch), &tables)
		if delete(tables, "version"); err == nil {
			document, err = json.Marshal(tables)
		}
		if err == nil && len(tables) > 0 {
			err = s.merge(root, document)
		}
		if err != nil {
			return nil, fmt.Errorf("containerdConfigPatches[%d]: %w", i, err)
		}
	}
	return s, nil
}

// Taints returns all that a Node should have. A cluster without workers keeps its control plane open to pods.
func (c *Config) Taints(n Node, node corev1.Node, hasWorkers bool) []corev1.Taint {
	taints := slices.Clone(node.Spec.Taints)
	if c.ListsNodes && !slices.ContainsFunc(n.Taints, isControlPlaneTaint) {
		taints = slices.DeleteFunc(taints, isControlPlaneTaint)
	}
	for _, t := range n.Taints {
		if hasWorkers || !isControlPlaneTaint(t) {
			taints = withTaint(taints, t)
		}
	}
	return taints
}
