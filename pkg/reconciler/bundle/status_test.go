package bundle

import (
	"fmt"
	"strings"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func TestRepeatedDenialKeepsItsMessage(t *testing.T) {
	b := &v1alpha1.CRCBundle{}
	for request := range 2 {
		denied := apierrors.NewForbidden(runGVR.GroupResource(), "run", fmt.Errorf("denied the request with ID %d", request))
		if _, err := explain(b, denied); err != nil || !strings.HasSuffix(b.ReadyMessage(), "ID 0") {
			t.Errorf("request %d: message %q, error %v", request, b.ReadyMessage(), err)
		}
	}
}
