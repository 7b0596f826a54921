package session

import (
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/cli/cmdutil"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func TestWaitingInstanceIsNotCalledProvisioning(t *testing.T) {
	for reason, want := range map[v1alpha1.Reason]string{
		v1alpha1.ReasonWaitingForBudget: "Instance clusters/a waits for budget",
		v1alpha1.ReasonWaitingForHosts:  "Instance clusters/a waits for hosts",
		v1alpha1.ReasonBudgetReserved:   "Provisioning clusters/a",
	} {
		instance := &v1alpha1.ClusterInstance{ObjectMeta: metav1.ObjectMeta{Namespace: "clusters", Name: "a"}}
		instance.Status.Conditions = []metav1.Condition{{Type: v1alpha1.ConditionReady, Status: metav1.ConditionFalse, Reason: string(reason)}}
		if got := activity(instance, nil); got != want {
			t.Errorf("%s: got %q, want %q", reason, got, want)
		}
	}
}

func TestActivityNamesThePullOfANodeImage(t *testing.T) {
	const pull = "; waiting for node metal to pull example.org/node and start pod a-0"
	instance := &v1alpha1.ClusterInstance{ObjectMeta: metav1.ObjectMeta{Namespace: "clusters", Name: "a"}}
	instance.MarkProvisioning(v1alpha1.ReasonRunRunning, "PipelineRun a is running"+pull)
	if got, want := activity(instance, []string{"provision"}), "Provisioning clusters/a: task provision"+pull; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestABoundLeaseWarnsOfACatalog(t *testing.T) {
	var out strings.Builder
	lease := &v1alpha1.ClusterLease{}
	lease.Status.InstanceRef = &v1alpha1.ObjectReference{}
	lease.Status.Conditions = []metav1.Condition{{Type: v1alpha1.ConditionCatalogsReady, Message: "no catalog"}}
	(&Session{Progress: cmdutil.NewProgress(&out)}).ReportBound(lease)
	if !strings.Contains(out.String(), "warning: no catalog") {
		t.Errorf("got %q", &out)
	}
}
