package resources

import (
	"fmt"
	"testing"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func TestBundleOmitsPrefixedAnnotations(t *testing.T) {
	pool := &v1alpha1.ClusterPool{Spec: v1alpha1.ClusterPoolSpec{Type: v1alpha1.TypeCRC, Template: v1alpha1.ClusterTemplate{
		CRCVersion:  "4.22.7",
		Labels:      map[string]v1alpha1.LabelValue{"example.com/team": "ci"},
		Annotations: map[string]v1alpha1.AnnotationValue{"owner": "me", "injector.example.com/image": "sidecar"},
	}}}
	run := Bundle(pool).ChildMeta("run")
	if fmt.Sprint(run.Annotations) != "map[owner:me]" || run.Labels["example.com/team"] != "ci" {
		t.Errorf("the run has labels %v and annotations %v", run.Labels, run.Annotations)
	}
	if len(pool.Spec.Template.Annotations) != 2 {
		t.Error("the pool was modified")
	}
}
