package crds

import (
	"embed"
	"fmt"
	"io/fs"
	"slices"
	"strings"
)

//go:generate go run ./generate

//go:embed *.yaml
var files embed.FS

// ClusterVersion is a kind of hosted clusters only.
//
//go:embed guest/clusterversions.yaml
var ClusterVersion []byte

// Console is a kind of hosted clusters only.
//
//go:embed guest/consoles.yaml
var Console []byte

// DataVolumes is CDI's kind.
const DataVolumes = "datavolumes"

// HostedClusters names the kinds that a pool of hosted clusters works with.
var HostedClusters = []string{"hostedclusters", "nodepools", "imagedigestmirrorsets", "imagecontentsourcepolicies"}

// Manifests are the texts of the named kinds, or of all.
func Manifests(plurals ...string) ([][]byte, error) {
	names, err := fs.Glob(files, "*.yaml")
	if err != nil {
		return nil, fmt.Errorf("list the kinds: %w", err)
	}
	var texts [][]byte
	for _, name := range names {
		if len(plurals) > 0 && !slices.Contains(plurals, strings.TrimSuffix(name, ".yaml")) {
			continue
		}
		text, err := files.ReadFile(name)
		if err != nil {
			return nil, fmt.Errorf("read kind %s: %w", name, err)
		}
		texts = append(texts, text)
	}
	return texts, nil
}
