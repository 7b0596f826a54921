package lease

import (
	"errors"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"opdev.io/guestcluster/internal/base/kubeconfig"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func TestARefusedSecretSaysWhatHelps(t *testing.T) {
	secrets := schema.GroupResource{Resource: "secrets"}
	for name, tt := range map[string]struct {
		err  error
		says string
	}{
		"no right": {apierrors.NewForbidden(secrets, "", errors.New(`User "x" cannot create resource "secrets" in API group ""`)), "kubectl create rolebinding"},
		"a quota":  {apierrors.NewForbidden(secrets, "job-access", errors.New("exceeded quota: small")), "cannot be created: secrets \"job-access\" is forbidden: exceeded quota: small"},
	} {
		wanted := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: "ci", Name: "job-access"}}
		if o := refusedSecret(wanted, tt.err); !strings.Contains(o.Message, tt.says) {
			t.Errorf("%s: the lease says %q, want %q", name, o.Message, tt.says)
		}
	}
}

func TestTheSecretSaysIfOnlyRoutersReachTheAPI(t *testing.T) {
	ranges := []string{"192.0.2.0/24"}
	for name, tt := range map[string]struct {
		exposure v1alpha1.ExposureType
		ranges   []string
		want     bool
	}{
		"a Route":                     {v1alpha1.ExposureRoute, nil, false},
		"a Route with ranges":         {v1alpha1.ExposureRoute, ranges, true},
		"a load balancer with ranges": {v1alpha1.ExposureLoadBalancer, ranges, false},
	} {
		instance := &v1alpha1.ClusterInstance{}
		instance.Status.Exposure, instance.Spec.Template.AllowedSourceRanges = tt.exposure, tt.ranges
		secret := accessSecret(&v1alpha1.ClusterLease{}, instance, &corev1.Secret{})
		if got := metav1.HasAnnotation(secret.ObjectMeta, kubeconfig.RoutersOnlyAnnotation); got != tt.want {
			t.Errorf("%s: got %t, want %t", name, got, tt.want)
		}
	}
}
