package bootvm

import (
	"testing"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func TestPriorityClassOfTheTemplate(t *testing.T) {
	o := options()
	o.Owner.Template = &v1alpha1.ClusterTemplate{PriorityClassName: "ci"}
	class := o.Build().Spec.Template.Spec.PriorityClassName
	if class != "ci" {
		t.Errorf("got %q", class)
	}
}
