package kindconfig

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"

	jsonpatch "github.com/evanphx/json-patch/v5"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/kind/pkg/apis/config/v1alpha4"
	"sigs.k8s.io/yaml"

	"opdev.io/guestcluster/internal/base/manifest"
)

const (
	clusterKind = "ClusterConfiguration"
	initKind    = "InitConfiguration"
	joinKind    = "JoinConfiguration"
	kubeletKind = "KubeletConfiguration"
	proxyKind   = "KubeProxyConfiguration"

	currentAPI = "kubeadm.k8s.io/v1beta4"
	// formerAPI is what kind uses before Kubernetes 1.36.
	formerAPI = "kubeadm.k8s.io/v1beta3"
)

var (
	// initKinds are what the first control plane reads. The other nodes read only joinKind.
	initKinds = []string{clusterKind, initKind, kubeletKind, proxyKind}
	apiOf     = map[string]string{
		clusterKind: currentAPI, initKind: currentAPI, joinKind: currentAPI,
		kubeletKind: "kubelet.config.k8s.io/v1beta1", proxyKind: "kubeproxy.config.k8s.io/v1alpha1",
	}
	flagIndex = regexp.MustCompile(`xtraArgs/\d+(/|$)`)
	listItem  = regexp.MustCompile(`/\d+$`)
)

// patch has a document to merge, or operations of JSON 6902.
type patch struct {
	metav1.TypeMeta
	document   json.RawMessage
	operations jsonpatch.Patch
}

// readPatches returns the patches of a cluster or a node that have an effect, in the order in which kind applies them.
func (c *Config) readPatches(texts []string, lists []v1alpha4.PatchJSON6902) ([]patch, error) {
	var merges, operations []patch
	for i, text := range texts {
		documents, err := manifest.Documents(text)
		for _, document := range documents {
			p := patch{document: document}
			if err == nil {
				err = json.Unmarshal(document, &p.TypeMeta)
			}
			merges = append(merges, p)
		}
		if err != nil {
			return nil, fmt.Errorf("kubeadmConfigPatches[%d]: %w", i, manifest.Explain(err))
		}
	}
	for i, list := range lists {
		p := patch{Kind: list.Kind, APIVersion: strings.TrimPrefix(list.Group+"/"+list.Version, "/")}
		encoded, err := yaml.YAMLToJSON([]byte(list.Patch))
		if err == nil {
			p.operations, err = jsonpatch.DecodePatch(encoded)
		}
		if err != nil {
			return nil, fmt.Errorf("kubeadmConfigPatchesJSON6902[%d] is not a list of op, path and value", i)
		}
		operations = append(operations, p)
	}
	return slices.Concat(c.effective(merges), c.effective(operations)), nil
}

// effective drops the patches that kind ignores. Of two for the current and the former API, it keeps the current.
func (c *Config) effective(all []patch) (kept []patch) {
	for _, p := range all {
		supersedes := func(other patch) bool { return other.Kind == p.Kind && other.APIVersion == currentAPI }
		switch api, known := apiOf[p.Kind]; {
		case !known:
			c.note("a patch of kind %.60q is left out, because kind ignores it too", p.Kind)
		case p.APIVersion == "" || p.APIVersion == api:
			kept = append(kept, p)
		case p.APIVersion != formerAPI || api != currentAPI:
			c.note("a patch of %s for %.60s is left out, because kind ignores that apiVersion too", p.Kind, p.APIVersion)
		case !slices.ContainsFunc(all, supersedes):
			kept = append(kept, p)
		}
	}
	return kept
}

// applyPatches applies those of some kinds to a node's settings.
func (c *Config) applyPatches(s settings, kinds []string, patches []patch) error {
	for _, p := range patches {
		if !slices.Contains(kinds, p.Kind) {
			continue
		}
		if p.document == nil {
			if err := s.applyOperations(p); err != nil {
				c.Unsupported.Add(KubeadmPatches, "a JSON 6902 patch of %s cannot be converted: %v; write it as a merge patch", p.Kind, err)
			}
		} else if err := s.merge(p.Kind, p.document); err != nil {
			return fmt.Errorf("kubeadmConfigPatches: %w", err)
		}
		for _, field := range []string{"apiVersion", "kind", "metadata"} {
			s.remove(pathOf(p.Kind, field))
		}
	}
	return nil
}

// applyOperations works on a document that lacks what kind generates, so a replaced field and its parents may be missing.
func (s settings) applyOperations(p patch) error {
	flagLists := p.APIVersion == currentAPI
	for _, operation := range p.operations {
		path, err := operation.Path()
		switch {
		case err != nil:
			return err
		case flagIndex.MatchString(path):
			return fmt.Errorf("%s depends on the order of kind's own flags", path)
		case operation.Kind() == "replace" && !listItem.MatchString(path):
			operation["op"] = new(encode("add"))
		}
		flagLists = flagLists || strings.HasSuffix(path, "xtraArgs/-")
	}
	options := jsonpatch.NewApplyOptions()
	options.EnsurePathExistsOnAdd, options.AllowMissingPathOnRemove, options.AccumulatedCopySizeLimit = true, true, maxPatchesSize
	document, err := p.operations.ApplyWithOptions(s.document(p.Kind, flagLists), options)
	if err != nil {
		return err
	}
	s.remove(p.Kind)
	return s.merge(p.Kind, document)
}

// asPatches returns a pool's kubeadmPatches.
func (s settings) asPatches() string {
	var texts []string
	for _, kind := range []string{clusterKind, initKind, joinKind, kubeletKind, proxyKind} {
		if document := s.document(kind, false); string(document) != "{}" {
			body, _ := yaml.JSONToYAML(document) // the pool's validation refuses what is not an object
			texts = append(texts, "kind: "+kind+"\n"+string(body))
		}
	}
	return strings.Join(texts, "---\n")
}

// readDocuments returns the settings of kubeadm's files.
func readDocuments(text string) (settings, error) {
	documents, err := manifest.Documents(text)
	s := settings{}
	for _, document := range documents {
		var meta metav1.TypeMeta
		if err == nil {
			err = json.Unmarshal(document, &meta)
		}
		if err == nil {
			err = s.merge(meta.Kind, document)
		}
	}
	return s, err
}
