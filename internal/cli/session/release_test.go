package session

import (
	"errors"
	"strings"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	clienttesting "k8s.io/client-go/testing"

	"opdev.io/guestcluster/internal/cli/cmdutil"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/client/clientset/versioned/fake"
)

func TestEndedLeaseIsNotReleasedThroughAnUnreachableWebhook(t *testing.T) {
	bound := &v1alpha1.ClusterLease{ObjectMeta: metav1.ObjectMeta{Namespace: "ci", Name: "job", UID: "1"}}
	ended := bound.DeepCopy()
	ended.MarkEnded(v1alpha1.ReasonHeartbeatLost, "", metav1.Now())
	client := fake.NewSimpleClientset(ended)
	client.PrependReactor("patch", "*", func(clienttesting.Action) (bool, runtime.Object, error) {
		return true, nil, apierrors.NewInternalError(errors.New(`failed calling webhook "policy.example.com"`))
	})
	var out strings.Builder
	s := &Session{&cmdutil.Clients{Guest: client.GuestclusterV1alpha1()}, cmdutil.NewProgress(&out)}
	s.ReleaseOrWarn(t.Context(), bound)
	if out.String() != "Lease ci/job had already ended: HeartbeatLost\n" {
		t.Errorf("got %q", &out)
	}
}
