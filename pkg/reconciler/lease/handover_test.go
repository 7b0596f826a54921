package lease

import (
	"errors"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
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
