package lease

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
	kubefake "k8s.io/client-go/kubernetes/fake"
	"k8s.io/client-go/tools/record"
	clocktesting "k8s.io/utils/clock/testing"
	"knative.dev/pkg/controller"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	clientfake "opdev.io/guestcluster/pkg/client/clientset/versioned/fake"
	"opdev.io/guestcluster/pkg/reconciler/metrics"
)

func TestBindCopiesTheConsoleURL(t *testing.T) {
	lease, i := boundPair()
	i.Status.ConsoleURL = "https://console.example.org"
	kube := kubefake.NewSimpleClientset(&corev1.Secret{ObjectMeta: i.ChildMeta(i.KubeconfigSecretName()), Data: map[string][]byte{
		guestcluster.KubeconfigKey: []byte(guestKubeconfig), guestcluster.RunUIDKey: []byte("r1")}})
	r := &Reconciler{Client: clientfake.NewSimpleClientset(lease), Kube: kube, Clock: clocktesting.NewFakePassiveClock(restoreNow), Metrics: metrics.New(t.Context())}
	err := r.handOver(controller.WithEventRecorder(t.Context(), &record.FakeRecorder{}), lease, i, nil)
	if err != nil || lease.Status.ConsoleURL != i.Status.ConsoleURL {
		t.Errorf("consoleURL %q, error %v", lease.Status.ConsoleURL, err)
	}
}
