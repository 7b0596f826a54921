package plan

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// maxMirrors is the limit of HostedCluster's spec.imageContentSources.
const maxMirrors = 255

// HostedNamespaceProblem says why no hosted cluster fits into a namespace;
// nothing when one does.
func HostedNamespaceProblem(namespace string) string {
	if len(namespace) <= v1alpha1.MaxHCPNamespace {
		return ""
	}
	return fmt.Sprintf("namespace %s has a name of %d characters; hosted clusters need one of at most %d, "+
		"because HyperShift derives hostnames and namespaces from it: create the pool in another namespace",
		namespace, len(namespace), v1alpha1.MaxHCPNamespace)
}

// MirrorSet is what counts of an ImageDigestMirrorSet or an
// ImageContentSourcePolicy, whose lists have the same form.
type MirrorSet struct {
	// Kind and Name say where it comes from.
	Kind, Name string
	Mirrors    []ImageMirrors
}

// ImageMirrors says where else the images of a repository are.
type ImageMirrors struct {
	Source  string   `json:"source"`
	Mirrors []string `json:"mirrors,omitempty"`
	// Policy is mirrorSourcePolicy, AllowContactingSource or NeverContactSource.
	Policy string `json:"mirrorSourcePolicy,omitempty"`
}

// ImageContentSources merges mirror sets into the JSON of HostedCluster's
// spec.imageContentSources: one entry for each source, its mirrors in the order
// of the sets. Lost names the sources whose NeverContactSource cannot be kept:
// that field has no such thing.
func ImageContentSources(sets []MirrorSet) (text []byte, lost []string, err error) {
	var merged []ImageMirrors
	for _, set := range sets {
		for _, m := range set.Mirrors {
			if m.Source == "" {
				return nil, nil, fmt.Errorf("%s %s has an entry without a source", set.Kind, set.Name)
			}
			if m.Policy == "NeverContactSource" && !slices.Contains(lost, m.Source) {
				lost = append(lost, m.Source)
			}
			n := slices.IndexFunc(merged, func(o ImageMirrors) bool { return o.Source == m.Source })
			if n < 0 {
				n = len(merged)
				merged = append(merged, ImageMirrors{Source: m.Source})
			}
			for _, mirror := range m.Mirrors {
				if !slices.Contains(merged[n].Mirrors, mirror) {
					merged[n].Mirrors = append(merged[n].Mirrors, mirror)
				}
			}
		}
	}
	if len(merged) > maxMirrors {
		return nil, nil, fmt.Errorf("%s list %d sources, but a HostedCluster accepts at most %d: remove those that the cluster does not pull from",
			strings.Join(setNames(sets), " and "), len(merged), maxMirrors)
	}
	text, err = json.Marshal(merged)
	if err != nil {
		return nil, nil, fmt.Errorf("encode image content sources: %w", err)
	}
	return text, lost, nil
}

func setNames(sets []MirrorSet) []string {
	var names []string
	for _, s := range sets {
		names = append(names, s.Kind+" "+s.Name)
	}
	return names
}
