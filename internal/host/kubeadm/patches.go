package kubeadm

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation"

	"opdev.io/guestcluster/internal/base/manifest"
)

const (
	initKind    = "InitConfiguration"
	joinKind    = "JoinConfiguration"
	clusterKind = "ClusterConfiguration"
	kubeletKind = "KubeletConfiguration"
	proxyKind   = "KubeProxyConfiguration"

	kubeadmAPI = "kubeadm.k8s.io/v1beta4"
)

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

func (c *Cluster) setPatches(text string) error {
	documents, err := manifest.Documents(text)
	if err != nil {
		return err
	}
	c.patches = map[string][][]byte{}
	for n, document := range documents {
		kind, err := checkPatch(document)
		if err != nil {
			return fmt.Errorf("document %d: %w", n+1, err)
		}
		c.patches[kind] = append(c.patches[kind], document)
	}
	patched, err := c.patched(clusterKind)
	if err != nil {
		return err
	}
	c.DNSDomain = cmp.Or(patched.Networking.DNSDomain, "cluster.local")
	if len(validation.IsDNS1123Subdomain(c.DNSDomain)) > 0 {
		return fmt.Errorf("networking.dnsDomain %q is not a DNS name", c.DNSDomain)
	}
	if c.APIServers > 1 {
		return c.checkReplicable(patched)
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

// checkPatch returns the kind of a valid patch.
func checkPatch(document []byte) (string, error) {
	var meta metav1.TypeMeta
	var fields map[string]json.RawMessage
	if err := cmp.Or(json.Unmarshal(document, &meta), json.Unmarshal(document, &fields)); err != nil {
		return "", err
	}
	kind, known := kinds[meta.Kind]
	if !known {
		return "", fmt.Errorf("kind %q cannot be patched; set kind to one of %s", meta.Kind, strings.Join(slices.Sorted(maps.Keys(kinds)), ", "))
	}
	if meta.APIVersion != "" && meta.APIVersion != kind.apiVersion {
		return "", fmt.Errorf("%s has apiVersion %s; write the patch for %s", meta.Kind, meta.APIVersion, kind.apiVersion)
	}
	for path := range strings.FieldsSeq(kind.reserved) {
		if hasField(document, path) {
			return "", fmt.Errorf("%s of %s is managed by Guestcluster; remove it, and use the field of the template or inventory if there is one", path, meta.Kind)
		}
	}
	for _, field := range slices.Sorted(maps.Keys(fields)) {
		if kind.fields != "" && !slices.Contains(strings.Fields("apiVersion kind "+kind.fields), field) {
			return "", fmt.Errorf("%s has no field %q; a patch can set: %s", meta.Kind, field, kind.fields)
		}
	}
	if err := json.Unmarshal(document, &configuration{}); err != nil {
		return "", fmt.Errorf("%s does not match %s: %w", meta.Kind, kind.apiVersion, err)
	}
	return meta.Kind, nil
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
