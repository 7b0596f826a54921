package createhostedcluster

import (
	"flag"
	"os"
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"
	hyperv1 "github.com/openshift/hypershift/api/hypershift/v1beta1"
	"sigs.k8s.io/yaml"
)

var update = flag.Bool("update", false, "write the golden files")

func TestHostedClusters(t *testing.T) {
	for name, change := range map[string]func(*Options) []hyperv1.ImageContentSource{
		"plain": func(*Options) []hyperv1.ImageContentSource { return nil },
		"node-port": func(o *Options) []hyperv1.ImageContentSource {
			o.nodePortAddress = "192.0.2.7"
			return nil
		},
		"full": func(o *Options) []hyperv1.ImageContentSource {
			o.SSHKey, o.AvailabilityPolicy, o.StorageClass = "true", "HighlyAvailable", "fast"
			return []hyperv1.ImageContentSource{{Source: "quay.io/openshift-release-dev", Mirrors: []string{"mirror.example.com/ocp"}}}
		},
	} {
		t.Run(name, func(t *testing.T) {
			o := options()
			mirrors := change(&o)
			if err := o.validate(); err != nil {
				t.Fatal(err)
			}
			got, err := yaml.Marshal(o.Build(mirrors))
			if err != nil {
				t.Fatal(err)
			}
			file := filepath.Join("testdata", name+".yaml")
			if *update {
				if err := os.WriteFile(file, got, 0o644); err != nil {
					t.Fatal(err)
				}
			}
			want, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			if diff := cmp.Diff(string(want), string(got)); diff != "" {
				t.Error(diff)
			}
		})
	}
}
