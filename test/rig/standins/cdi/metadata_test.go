package cdi

import "testing"

func TestClaimHasTheDataVolumesMetadata(t *testing.T) {
	v := &DataVolume{Spec: Spec{Source: &Source{}, Storage: spec("80Gi")}}
	v.Labels, v.Annotations = map[string]string{"team": "ci"}, map[string]string{"owner": "me"}
	if claim := buildClaim(v, nil, false); claim.Labels["team"] != "ci" || claim.Annotations["owner"] != "me" {
		t.Errorf("labels %v, annotations %v", claim.Labels, claim.Annotations)
	}
}
