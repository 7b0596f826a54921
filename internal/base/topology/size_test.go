package topology

import (
	"testing"

	"k8s.io/apimachinery/pkg/api/resource"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func TestSizesCountAllNodes(t *testing.T) {
	type template = v1alpha1.ClusterTemplate
	quantity := func(text string) *resource.Quantity { return new(resource.MustParse(text)) }
	for name, tt := range map[string]struct {
		kind     v1alpha1.ClusterType
		template template
		want     Size
	}{
		"crc by default":       {v1alpha1.TypeCRC, template{}, Size{4000, 14 << 30, 80 << 30}},
		"crc":                  {v1alpha1.TypeCRC, template{Cores: 6, Memory: quantity("10.5Gi"), RootVolumeSize: quantity("50G")}, Size{6000, 10752 << 20, 50e9}},
		"hcp by default":       {v1alpha1.TypeHCP, template{}, Size{4000, 14 << 30, 32 << 30}},
		"hcp with three nodes": {v1alpha1.TypeHCP, template{NodePoolReplicas: 3, Memory: quantity("8Gi")}, Size{12000, 24 << 30, 96 << 30}},
		"no overflow":          {v1alpha1.TypeHCP, template{NodePoolReplicas: 100, Memory: quantity("1e99"), RootVolumeSize: quantity("1Ei")}, Size{400000, maxBytes, maxBytes}},
		"pod by default":       {v1alpha1.TypePod, template{}, Size{2000, 2 << 30, 0}},
		"pod with two workers": {v1alpha1.TypePod, template{Cores: 1, Pod: &v1alpha1.PodTemplate{Workers: 2}}, Size{3000, 6 << 30, 0}},
		"host":                 {v1alpha1.TypeHost, template{}, Size{}},
		"custom by default":    {v1alpha1.TypeCustom, template{}, Size{}},
		"custom":               {v1alpha1.TypeCustom, template{Cores: 2, Memory: quantity("1Gi")}, Size{2000, 1 << 30, 0}},
	} {
		if got := SizeOf(tt.kind, &tt.template); got != tt.want {
			t.Errorf("%s: %+v, want %+v", name, got, tt.want)
		}
	}
}

func TestTypesWithNodesHaveASize(t *testing.T) {
	for kind, topology := range topologies {
		if topology.MinimumVM != nil && topology.Size == nil {
			t.Errorf("type %s would not count against budgets", kind)
		}
	}
}
