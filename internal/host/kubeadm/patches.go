package kubeadm

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation"

	"opdev.io/guestcluster/internal/base/manifest"
)

const defaultDNSDomain = "cluster.local"

const (
	initKind    = "InitConfiguration"
	joinKind    = "JoinConfiguration"
	clusterKind = "ClusterConfiguration"
	kubeletKind = "KubeletConfiguration"
	proxyKind   = "KubeProxyConfiguration"

	kubeadmAPI = "kubeadm.k8s.io/v1beta4"

	kindAdvice = "copy the text of each item of kubeadmConfigPatches, with a line --- between them"
)

var olderAPI = regexp.MustCompile(`^kubeadm\.k8s\.io/v1beta[123]$`)

// movedTimeouts are the fields of v1beta3 that v1beta4 has under timeouts.
var movedTimeouts = []struct {
	kind, path, name string
	targets          []string
}{
	{clusterKind, "apiServer.timeoutForControlPlane", "controlPlaneComponentHealthCheck", []string{initKind, joinKind}},
	{joinKind, "discovery.timeout", "discovery", []string{joinKind}},
}

// kinds describes what a patch may do. Lists are separated by spaces.
var kinds = map[string]struct {
	apiVersion string
	// fields are the top-level fields that may be patched. Empty leaves the check to kubeadm.
	fields string
	// reserved are the fields that the template, the exposed API or the reset depend on.
	reserved string
}{
	initKind: {kubeadmAPI, "nodeRegistration skipPhases patches timeouts",
		"bootstrapTokens certificateKey dryRun localAPIEndpoint nodeRegistration.name nodeRegistration.criSocket"},
	joinKind: {kubeadmAPI, "nodeRegistration skipPhases patches timeouts",
		"discovery controlPlane caCertPath dryRun nodeRegistration.name nodeRegistration.criSocket"},
	clusterKind: {kubeadmAPI, "etcd networking apiServer controllerManager scheduler dns proxy featureGates clusterName " +
		"encryptionAlgorithm certificateValidityPeriod caCertificateValidityPeriod",
		"kubernetesVersion controlPlaneEndpoint imageRepository certificatesDir networking.podSubnet networking.serviceSubnet etcd.local.dataDir"},
	kubeletKind: {"kubelet.config.k8s.io/v1beta1", "", "providerID containerRuntimeEndpoint staticPodPath podLogsDir"},
	proxyKind:   {"kubeproxy.config.k8s.io/v1alpha1", "", ""},
}

// maxExpandedPatches limits the size of the patches in JSON. It is eight times the API field's maximum length, and a
// character takes at most six bytes in JSON, so in practice only patches with YAML aliases exceed it.
const maxExpandedPatches = 128 << 10

func (c *Cluster) setPatches(text string) error {
	c.patches, c.flags = map[string][][]byte{}, map[string]map[string]flagList{}
	if text == "" { // Each plan of hosts comes here for each template, and most templates have no patches.
		c.DNSDomain = defaultDNSDomain
		return nil
	}
	return c.addPatches(text, nil)
}

// addPatches adds the patches of the template or, with nodeKinds, those of a node that takes these kinds.
func (c *Cluster) addPatches(text string, nodeKinds []string) error {
	documents, err := manifest.Documents(text)
	if errors.Is(err, manifest.ErrNotObject) {
		return fmt.Errorf("%w; JSON 6902 patches are not supported, and from a configuration of kind, %s", err, kindAdvice)
	} else if err != nil {
		return err
	}
	// Each patch is decoded many times, by every worker of the controller.
	if len(bytes.Join(documents, nil)) > maxExpandedPatches {
		return fmt.Errorf("with their aliases written out, the patches exceed %d KiB; shorten them", maxExpandedPatches>>10)
	}
	converters, numbers := map[string]*converter{}, readNumbers(text)
	for kind := range kinds {
		converters[kind] = &converter{numbers: numbers, flags: map[string]flagList{}, merging: nodeKinds != nil}
		maps.Copy(converters[kind].flags, c.flags[kind])
		c.flags[kind] = converters[kind].flags
	}
	var certSANs []string
	if nodeKinds != nil {
		before, _ := c.patched(clusterKind) // This error was reported for the template's patches.
		certSANs = before.APIServer.CertSANs
	}
	earlier := len(c.patches[clusterKind])
	for n, document := range documents {
		if nodeKinds == nil {
			err = c.addPatch(document, converters)
		} else {
			err = c.addNodePatch(document, converters, nodeKinds)
		}
		if err != nil {
			return fmt.Errorf("document %d: %w", n+1, err)
		}
	}
	if nodeKinds != nil {
		c.joinCertSANs(certSANs, c.patches[clusterKind][earlier:])
	}
	patched, err := c.patched(clusterKind)
	if err != nil {
		return manifest.Explain(err)
	}
	c.DNSDomain = cmp.Or(patched.Networking.DNSDomain, defaultDNSDomain)
	if len(validation.IsDNS1123Subdomain(c.DNSDomain)) > 0 {
		return fmt.Errorf("networking.dnsDomain %q is not a DNS name", c.DNSDomain)
	}
	if c.APIServers > 1 {
		return c.checkReplicable(patched)
	}
	return nil
}

// Underlay adds patches that those of the template override.
func (c *Cluster) Underlay(text string) error {
	var base Cluster
	if err := base.setPatches(text); err != nil {
		return err
	}
	for kind, patches := range base.patches {
		c.patches[kind] = append(patches, c.patches[kind]...)
	}
	return nil
}

// checkReplicable refuses the patches that work only with one control plane.
func (c *Cluster) checkReplicable(cluster configuration) error {
	const advice = "cannot be used with several control planes or a temporary one; remove it"
	for _, a := range slices.Concat(cluster.ControllerManager.ExtraArgs, cluster.Scheduler.ExtraArgs) {
		if on, _ := strconv.ParseBool(a.Value); a.Name == "leader-elect" && !on {
			return fmt.Errorf("leader-elect=%s %s", a.Value, advice)
		}
	}
	if slices.ContainsFunc(c.patches[clusterKind], func(patch []byte) bool { return hasField(patch, "etcd.external") }) {
		return fmt.Errorf("etcd.external %s", advice)
	}
	return nil
}

// addPatch checks a document, and stores it as merge patches for the current API versions.
func (c *Cluster) addPatch(document []byte, converters map[string]*converter) error {
	kind, err := kindOf(document)
	if err != nil {
		return err
	}
	known, err := forms()
	if err != nil {
		return err
	}
	if document, err = converters[kind].convert(known[kind], "", document); err != nil {
		return fmt.Errorf("%s: %w", kind, err)
	}
	// kind's documents once needed a name.
	_, document = cutField(document, "metadata")
	for _, moved := range movedTimeouts {
		if moved.kind != kind || !hasField(document, moved.path) {
			continue
		}
		var timeout json.RawMessage
		timeout, document = cutField(document, moved.path)
		for _, target := range moved.targets {
			c.patches[target] = append(c.patches[target], fmt.Appendf(nil, `{"timeouts":{%q:%s}}`, moved.name, timeout))
		}
	}
	if err := checkFields(kind, document); err != nil {
		return err
	}
	c.patches[kind] = append(c.patches[kind], document)
	return nil
}

// addNodePatch is addPatch for a node's own patch, which must have one of nodeKinds.
func (c *Cluster) addNodePatch(document []byte, converters map[string]*converter, nodeKinds []string) error {
	if kind, err := kindOf(document); err == nil && !slices.Contains(nodeKinds, kind) {
		return fmt.Errorf("%s has no effect on this node, which takes %s; move it to the template's kubeadmPatches", kind, strings.Join(nodeKinds, ", "))
	}
	return c.addPatch(document, converters)
}

// joinCertSANs makes the certSANs of a node's patches add to the template's, instead of replacing them.
func (c *Cluster) joinCertSANs(ofTemplate []string, nodePatches [][]byte) {
	names, replaced := ofTemplate, false
	for _, patch := range nodePatches {
		var node configuration
		if hasField(patch, "apiServer.certSANs") && json.Unmarshal(patch, &node) == nil {
			names, replaced = append(names, node.APIServer.CertSANs...), true
		}
	}
	if replaced {
		slices.Sort(names)
		patch, _ := json.Marshal(configuration{APIServer: component{CertSANs: slices.Compact(names)}}) // Strings always encode.
		c.patches[clusterKind] = append(c.patches[clusterKind], patch)
	}
}

func kindOf(document []byte) (string, error) {
	var meta metav1.TypeMeta
	if err := json.Unmarshal(document, &meta); err != nil {
		return "", manifest.Explain(err)
	}
	kind, known := kinds[meta.Kind]
	switch {
	case meta.Kind == "Cluster":
		return "", errors.New("this is a whole configuration of kind; " + kindAdvice)
	case !known:
		return "", fmt.Errorf("kind %q cannot be patched; set kind to one of %s", meta.Kind, strings.Join(slices.Sorted(maps.Keys(kinds)), ", "))
	case meta.APIVersion == "" || meta.APIVersion == kind.apiVersion || kind.apiVersion == kubeadmAPI && olderAPI.MatchString(meta.APIVersion):
		return meta.Kind, nil
	}
	return "", fmt.Errorf("%s has apiVersion %s; write the patch for %s", meta.Kind, meta.APIVersion, kind.apiVersion)
}

func checkFields(name string, document []byte) error {
	kind := kinds[name]
	for path := range strings.FieldsSeq(kind.reserved) {
		if hasField(document, path) {
			return fmt.Errorf("%s of %s is managed by Guestcluster; remove it, and use the field of the template or inventory if there is one", path, name)
		}
	}
	var fields map[string]json.RawMessage
	if err := cmp.Or(json.Unmarshal(document, &fields), json.Unmarshal(document, &configuration{})); err != nil {
		return fmt.Errorf("%s: %w", name, manifest.Explain(err))
	}
	for _, field := range slices.Sorted(maps.Keys(fields)) {
		if kind.fields != "" && !slices.Contains(strings.Fields("apiVersion kind "+kind.fields), field) {
			return fmt.Errorf("%s has no field %q; a patch can set: %s", name, field, kind.fields)
		}
	}
	return nil
}

// cutField returns the value at a path, and the document without it and without the maps that it leaves empty.
func cutField(document []byte, path string) (value, rest json.RawMessage) {
	name, below, nested := strings.Cut(path, ".")
	var fields map[string]json.RawMessage
	if json.Unmarshal(document, &fields) != nil || fields[name] == nil {
		return nil, document
	}
	if value = fields[name]; nested {
		value, fields[name] = cutField(value, below)
	}
	if !nested || string(fields[name]) == "{}" {
		delete(fields, name)
	}
	rest, _ = json.Marshal(fields) // each value was just decoded
	return value, rest
}

func hasField(document []byte, path string) bool {
	for name := range strings.SplitSeq(path, ".") {
		var fields map[string]json.RawMessage
		if json.Unmarshal(document, &fields) != nil || fields[name] == nil {
			return false
		}
		document = fields[name]
	}
	return true
}
