package pod

import (
	"slices"
	"testing"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func TestAllowedEgressRangesAddOneRule(t *testing.T) {
	i := instance()
	without := len(isolation(i).Spec.Egress)
	i.Spec.Template.Pod.AllowedEgressRanges = &[]string{}
	if len(isolation(i).Spec.Egress) != without {
		t.Error("an empty list adds a rule, which would allow everything")
	}
	i.Spec.Template.Pod.AllowedEgressRanges = &[]string{"10.20.0.5", " 192.168.1.7/24"}
	rules := isolation(i).Spec.Egress
	var got []string
	for _, peer := range rules[len(rules)-1].To {
		got = append(got, peer.IPBlock.CIDR)
	}
	if len(rules) != without+1 || !slices.Equal(got, []string{"10.20.0.5/32", "192.168.1.0/24"}) {
		t.Errorf("the last of %d rules allows %v", len(rules), got)
	}
}

func TestEachSpellingOfAMirrorOpensItsPort(t *testing.T) {
	for mirror, want := range map[v1alpha1.ImageLocation]int32{
		"cache.example.com:5000":          5000,
		"https://cache.example.com:5000/": 5000,
		" cache.example.com:5000 ":        5000,
		"https://cache.example.com/hub":   443,
	} {
		template := &instance().Spec.Template
		template.ImageMirrors = []v1alpha1.ImageMirror{{Source: "docker.io", Mirrors: []v1alpha1.ImageLocation{mirror}}}
		got := egressPorts(template)
		if !slices.Equal(got, []int32{want}) {
			t.Errorf("%q opens %v, want %d", mirror, got, want)
		}
	}
}
