//go:build e2e

package e2e

import (
	"context"
	"fmt"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// TestRestartedGuestWithoutOperatorsIsNotReady restarts a guest of which only the API server comes back.
func TestRestartedGuestWithoutOperatorsIsNotReady(t *testing.T) {
	ns := machineNamespace(t, "guest-faults: operators-down-after-reboot")
	standalone(t, ns, crcVersion, "")
	var i *v1alpha1.ClusterInstance
	await := func(reason v1alpha1.Reason, text string) {
		waitFor(t, string(reason), func(ctx context.Context) (bool, string) {
			var err error
			if i, err = rig.Guest.GuestclusterV1alpha1().ClusterInstances(ns).Get(ctx, "alone", metav1.GetOptions{}); err != nil {
				return false, err.Error()
			}
			conditions := fmt.Sprintf("%+v", i.Status.Conditions)
			return i.Status.ReadyReason() == reason && strings.Contains(conditions, text), conditions
		})
	}
	await(v1alpha1.ReasonInstanceReady, "")
	if err := rig.Dynamic.Resource(vmis).Namespace(ns).Delete(t.Context(), i.DerivedName(), metav1.DeleteOptions{}); err != nil {
		t.Fatal(err)
	}
	await(v1alpha1.ReasonGuestRestarted, "has not recovered")
}
