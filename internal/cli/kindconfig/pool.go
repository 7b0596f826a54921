package kindconfig

import (
	"fmt"
	"maps"
	"net/netip"
	"path"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/distribution/reference"
	"k8s.io/utils/ptr"

	"opdev.io/guestcluster/internal/host/kubeadm"
	"opdev.io/guestcluster/internal/host/podjob"
	"opdev.io/guestcluster/internal/host/podnode"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// DefaultImage is that of the quickstart.
const DefaultImage = "docker.io/kindest/node:v1.38.0@sha256:c5e78f4b27a62c386aa83d7eb06611c86cba355c32b4dfd0cd22cadeab894010"

// The bounds of the CRD.
const (
	maxWorkers        = 253
	maxNodes          = 32
	maxLabels         = 32
	maxGates          = 64
	maxItems          = 16 // files, taints and containerd patches
	maxPathSize       = 1024
	maxPatchesSize    = 16384
	maxContainerdSize = 8192
)

var (
	// managementNetworks are the defaults of kind, and so those of many management clusters.
	managementNetworks = []netip.Prefix{netip.MustParsePrefix("10.244.0.0/16"), netip.MustParsePrefix("10.96.0.0/16")}
	notInKey           = regexp.MustCompile(`[^-._a-zA-Z0-9]|^\.\.`)
)

// Pool is the nearest that a pool of type pod comes to a configuration.
type Pool struct {
	Template v1alpha1.PodTemplate
	// ConfigMap and Secret hold the files by their keys. Both objects are called FilesName.
	ConfigMap, Secret map[string]File
	FilesName         string
	// Lost is what could not be carried over.
	Lost  Differences
	Notes []string

	filesSize int
}

// Pool returns a valid template with all that it can take of the configuration.
func (c *Config) Pool(name string) *Pool {
	p := &Pool{
		Template:  v1alpha1.PodTemplate{Image: DefaultImage, Workers: int32(min(c.count(true), maxWorkers)), NetworkPolicies: v1alpha1.NetworkPoliciesEnforce},
		ConfigMap: map[string]File{}, Secret: map[string]File{}, FilesName: name + "-files",
		Lost: slices.Clone(c.Unsupported), Notes: slices.Clone(c.Notes),
	}
	if c.count(true) > maxWorkers {
		p.Lost.Add(Workers, "a pool has at most %d workers", maxWorkers)
	}
	if c.count(false) > 1 {
		p.Lost.Add(ControlPlanes, "the configuration has %d control planes, but a pool of type pod has one", c.count(false))
	}
	if c.OwnCNI {
		p.Lost.Add(CNI, "disableDefaultCNI is set, but a cluster needs a pod network before it is leased; set cni: None, and install yours through manifestsRef")
		p.Template.NetworkPolicies = "" // they are the job's network's to enforce
	} else {
		p.Notes = append(p.Notes, podnode.EnforcementNote)
	}
	nodes := append([]Node{c.Nodes[0]}, c.Nodes[c.count(false):][:p.Template.Workers]...)
	p.setImage(nodes)
	p.setSubnet(PodSubnet, c.PodSubnet, func(t *v1alpha1.PodTemplate) { t.PodCIDR = c.PodSubnet.String() })
	p.setSubnet(ServiceSubnet, c.ServiceSubnet, func(t *v1alpha1.PodTemplate) { t.ServiceCIDR = c.ServiceSubnet.String() })
	if len(c.FeatureGates) > 0 {
		p.carry(FeatureGates, "featureGates", func(t *v1alpha1.PodTemplate) { t.FeatureGates = new(c.FeatureGates) })
	}
	for i, patch := range c.ContainerdPatches {
		p.carry(ContainerdPatches, fmt.Sprintf("containerdConfigPatches[%d]", i), func(t *v1alpha1.PodTemplate) {
			t.ContainerdPatches = new(append(ptr.Deref(t.ContainerdPatches, nil), patch))
		})
	}
	p.addFiles(nodes)
	p.addPatches(nodes)
	p.addLabelsAndTaints(nodes)
	p.noteMissingPaths(nodes)
	p.Notes = append(p.Notes, podnode.Warnings(podjob.New(&v1alpha1.ClusterTemplate{Pod: &p.Template}))...)
	slices.SortFunc(ptr.Deref(p.Template.Nodes, nil), func(a, b v1alpha1.PodNode) int { return strings.Compare(a.Name, b.Name) })
	for _, port := range c.Ports {
		p.Notes = append(p.Notes, port.note())
	}
	return p
}

func (p Port) note() string {
	from, caveat := p.Listen.String(), ""
	switch {
	case p.Listen.Port() == 0:
		from = "a free port of " + p.Listen.Addr().String()
	case p.Listen.Port() < 1024:
		caveat = ", but a hostPort below 1024 needs root, or on Linux a lower sysctl net.ipv4.ip_unprivileged_port_start"
	}
	return fmt.Sprintf("port %d of node %s needs no setting: kind create cluster in run --kind forwards %s to it%s", p.Target, p.Node, from, caveat)
}

// try changes the template if a pool accepts the result.
func (p *Pool) try(change func(*v1alpha1.PodTemplate)) error {
	changed := p.Template.DeepCopy()
	change(changed)
	err := checkBounds(changed)
	if err == nil {
		err = podnode.Validate(podjob.New(&v1alpha1.ClusterTemplate{Pod: changed}))
	}
	if err == nil {
		p.Template = *changed
	}
	return err
}

func (p *Pool) carry(name Name, what string, change func(*v1alpha1.PodTemplate)) bool {
	err := p.try(change)
	if err != nil {
		p.Lost.Add(name, "a pool refuses %s: %v", what, err)
	}
	return err == nil
}

func checkBounds(t *v1alpha1.PodTemplate) error {
	type bound struct {
		what       string
		size, most int
	}
	nodes, gates, patches := ptr.Deref(t.Nodes, nil), ptr.Deref(t.FeatureGates, nil), ptr.Deref(t.ContainerdPatches, nil)
	bounds := []bound{{"nodes with settings", len(nodes), maxNodes}, {"feature gates", len(gates), maxGates}, {"containerd patches", len(patches), maxItems}}
	for _, patch := range patches {
		bounds = append(bounds, bound{"bytes in a containerd patch", len(patch), maxContainerdSize})
	}
	for _, n := range append([]v1alpha1.PodNode{{Files: ptr.Deref(t.Files, nil), KubeadmPatches: t.KubeadmPatches}}, nodes...) {
		bounds = append(bounds, bound{"labels of a node", len(n.Labels), maxLabels}, bound{"taints of a node", len(n.Taints), maxItems},
			bound{"files of a node", len(n.Files), maxItems}, bound{"bytes of kubeadm patches", len(n.KubeadmPatches), maxPatchesSize})
		for _, f := range n.Files {
			bounds = append(bounds, bound{"bytes in a path", len(f.Path), maxPathSize})
		}
	}
	for _, b := range bounds {
		if b.size > b.most {
			return fmt.Errorf("it takes at most %d %s", b.most, b.what)
		}
	}
	return nil
}

// entry returns the settings of the node with an index, and adds them if needed.
func entry(t *v1alpha1.PodTemplate, node int) *v1alpha1.PodNode {
	nodes := ptr.Deref(t.Nodes, nil)
	i := slices.IndexFunc(nodes, func(n v1alpha1.PodNode) bool { return n.Name == podnode.Name(node) })
	if i < 0 {
		i, t.Nodes = len(nodes), new(append(nodes, v1alpha1.PodNode{Name: podnode.Name(node)}))
	}
	return &(*t.Nodes)[i]
}

func (p *Pool) setImage(nodes []Node) {
	chosen := false
	for _, n := range nodes {
		named, err := reference.ParseNormalizedNamed(n.Image)
		switch minor := minorOfImage(n.Image); {
		case n.Image == "":
		case err != nil:
			p.Lost.Add(Version, "%q is not the name of an image", n.Image)
		case minor != "" && !kubeadm.Supports(minor+".0"):
			p.Lost.Add(Version, "%s has Kubernetes %s, but a pool needs %s or later", n.Image, minor, kubeadm.OldestVersion)
		case !chosen:
			p.Template.Image, chosen = named.String(), true
		case !satisfies(n.Image, p.Template.Image, minorOfImage(p.Template.Image)):
			p.Lost.Add(Version, "node %s has the image %s, but all nodes of a pool have the same", n.Name, n.Image)
		}
	}
}

func (p *Pool) setSubnet(name Name, subnet netip.Prefix, change func(*v1alpha1.PodTemplate)) {
	switch {
	case !subnet.IsValid():
	case slices.ContainsFunc(managementNetworks, subnet.Overlaps):
		p.Lost.Add(name, "%s overlaps the default networks of kind and kubeadm; if the management cluster has others, set it as podCIDR or serviceCIDR", subnet)
	case p.carry(name, subnet.String(), change):
		p.Notes = append(p.Notes, fmt.Sprintf("%s must not overlap the networks of the management cluster", subnet))
	}
}

func (p *Pool) addFiles(nodes []Node) {
	for i, n := range nodes {
		for _, f := range n.Files {
			lacks := func(other Node) bool {
				return !slices.ContainsFunc(other.Files, func(o File) bool { return o.Path == f.Path && o.HostPath == f.HostPath })
			}
			if slices.ContainsFunc(nodes, lacks) {
				p.addFile(f, func(t *v1alpha1.PodTemplate) *[]v1alpha1.NodeFile { return &entry(t, i).Files })
			} else if i == 0 {
				p.addFile(f, func(t *v1alpha1.PodTemplate) *[]v1alpha1.NodeFile {
					t.Files = new(ptr.Deref(t.Files, nil))
					return t.Files
				})
			}
		}
	}
}

func (p *Pool) addFile(f File, list func(*v1alpha1.PodTemplate) *[]v1alpha1.NodeFile) {
	file, object := v1alpha1.NodeFile{Path: f.Path}, p.ConfigMap
	if ref := (&v1alpha1.LocalReference{Name: p.FilesName}); f.maybeSecret() {
		file.SecretRef, object = ref, p.Secret
	} else {
		file.ConfigMapRef = ref
	}
	if f.Mode&0o100 != 0 {
		file.Mode = new(int32(0o755))
	}
	base := fmt.Sprintf("%.200s", notInKey.ReplaceAllString(path.Base(f.Path), "_"))
	file.Key = base
	for n := 2; object[file.Key].HostPath != "" && object[file.Key].HostPath != f.HostPath; n++ {
		file.Key = strconv.Itoa(n) + "-" + base
	}
	if p.filesSize+len(f.Content) > maxFilesSize {
		p.Lost.Add(Mounts, "%s does not fit in the %d KiB that a pool takes of files; put it in the node image", f.Path, maxFilesSize>>10)
	} else if p.carry(Mounts, f.Path, func(t *v1alpha1.PodTemplate) { files := list(t); *files = append(*files, file) }) {
		object[file.Key] = f
		p.filesSize += len(f.Content)
	}
}

// noteMissingPaths names the patches that need a mount which was lost.
func (p *Pool) noteMissingPaths(nodes []Node) {
	cluster, err := podnode.Cluster(podjob.New(&v1alpha1.ClusterTemplate{Pod: &p.Template}), "")
	if err != nil {
		return
	}
	for i, n := range nodes {
		for _, needed := range cluster.Paths(podnode.Name(i), i == 0, i == 0) {
			isBelow := func(mount string) bool { return kubeadm.Within(path.Clean(needed.Path), mount) }
			provides := func(s podnode.Source) bool { return kubeadm.Within(s.Path, path.Clean(needed.Path)) }
			if slices.ContainsFunc(n.mounts, isBelow) && !slices.ContainsFunc(podnode.Sources(&p.Template), provides) {
				p.Notes = append(p.Notes, fmt.Sprintf("node %s cannot start until you add %s to files, or remove %s from the patches", n.Name, needed.Path, needed.Field))
			}
		}
	}
}

// addPatches gives the template those of the control plane, and those of the workers if they are all the same.
func (p *Pool) addPatches(nodes []Node) {
	shared, workers := maps.Clone(nodes[0].Settings), nodes[1:]
	differs := func(n Node) bool { return !reflect.DeepEqual(n.Settings, workers[0].Settings) }
	if len(workers) > 0 && !slices.ContainsFunc(workers, differs) {
		maps.Copy(shared, workers[0].Settings)
		workers = nil
	}
	p.addSettings(shared, func(t *v1alpha1.PodTemplate, patches string) { t.KubeadmPatches = patches })
	for i, n := range workers {
		p.addSettings(n.Settings, func(t *v1alpha1.PodTemplate, patches string) { entry(t, i+1).KubeadmPatches = patches })
	}
}

// addSettings leaves out only the values that a pool refuses.
func (p *Pool) addSettings(all settings, set func(*v1alpha1.PodTemplate, string)) {
	if len(all) == 0 || p.try(func(t *v1alpha1.PodTemplate) { set(t, all.asPatches()) }) == nil {
		return
	}
	kept := settings{}
	for _, path := range all.paths() {
		kept[path] = all[path]
		if !p.carry(KubeadmPatches, display(path), func(t *v1alpha1.PodTemplate) { set(t, kept.asPatches()) }) {
			delete(kept, path)
		}
	}
}

// addLabelsAndTaints loses nothing, because kind create cluster sets what the pool lacks.
func (p *Pool) addLabelsAndTaints(nodes []Node) {
	p.Template.TaintControlPlane = len(nodes) > 1 && slices.Contains(nodes[0].Taints, controlPlaneTaint)
	for i, n := range nodes {
		labels, taints := map[string]v1alpha1.LabelValue{}, []v1alpha1.NodeTaint(nil)
		for key, value := range n.Labels {
			labels[key] = v1alpha1.LabelValue(value)
		}
		for _, t := range n.Taints {
			if t != controlPlaneTaint || i > 0 {
				taints = append(taints, v1alpha1.NodeTaint{Key: t.Key, Value: t.Value, Effect: t.Effect})
			}
		}
		add := func(what string, change func(*v1alpha1.PodTemplate)) {
			if err := p.try(change); err != nil {
				p.Notes = append(p.Notes, fmt.Sprintf("only kind create cluster in run --kind sets the %s of node %s, because a pool refuses them: %v", what, n.Name, err))
			}
		}
		if len(labels) > 0 {
			add("labels", func(t *v1alpha1.PodTemplate) { entry(t, i).Labels = labels })
		}
		if len(taints) > 0 {
			add("taints", func(t *v1alpha1.PodTemplate) { entry(t, i).Taints = taints })
		}
	}
}
