package lease

import (
	"context"
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	kubefake "k8s.io/client-go/kubernetes/fake"
	"k8s.io/client-go/tools/record"
	clocktesting "k8s.io/utils/clock/testing"
	"knative.dev/pkg/controller"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	clientfake "opdev.io/guestcluster/pkg/client/clientset/versioned/fake"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/holder"
	"opdev.io/guestcluster/pkg/reconciler/metrics"
)

func TestAnEndedLeaseGetsNothingFromAStaleCache(t *testing.T) {
	type (
		lease    = *v1alpha1.ClusterLease
		instance = *v1alpha1.ClusterInstance
	)
	for name, step := range map[string]func(context.Context, *Reconciler, lease, instance) error{
		"its first access Secret":  func(ctx context.Context, r *Reconciler, l lease, i instance) error { return r.handOver(ctx, l, i, nil) },
		"a restored access Secret": func(ctx context.Context, r *Reconciler, l lease, i instance) error { return r.restore(ctx, l, i) },
		"a claim":                  func(ctx context.Context, r *Reconciler, l lease, i instance) error { return r.claim(ctx, l, i) },
		"a grant of a hold": func(ctx context.Context, r *Reconciler, l lease, _ instance) error {
			return r.requestHold(ctx, l, plan.HoldTerm{})
		},
	} {
		t.Run(name, func(t *testing.T) {
			cached, i := boundPair()
			cached.Spec.PoolRef.Name, cached.ResourceVersion = "p", "1"
			live := cached.DeepCopy()
			live.ResourceVersion = "2"
			live.MarkEnded(v1alpha1.ReasonHeartbeatLost, "", metav1.NewTime(restoreNow))
			pool := &v1alpha1.ClusterPool{ObjectMeta: metav1.ObjectMeta{Namespace: "ci", Name: "p"}, Spec: v1alpha1.ClusterPoolSpec{MaxSize: 4}}
			client := clientfake.NewSimpleClientset(live, i, pool)
			kube := kubefake.NewSimpleClientset(&corev1.Secret{ObjectMeta: i.ChildMeta(i.KubeconfigSecretName()), Data: map[string][]byte{
				guestcluster.KubeconfigKey: []byte(guestKubeconfig), guestcluster.RunUIDKey: []byte("r1")}})
			r := &Reconciler{
				Client: client, Kube: kube, Holders: &holder.Checker{},
				Clock: clocktesting.NewFakePassiveClock(restoreNow.Add(justBound)), Metrics: metrics.New(t.Context()),
			}

			err := step(controller.WithEventRecorder(t.Context(), record.NewFakeRecorder(10)), r, cached, i)
			if requeued, _ := controller.IsRequeueKey(settle(err)); !requeued {
				t.Errorf("the lease is not requeued: %v", err)
			}
			for _, action := range slices.Concat(client.Actions(), kube.Actions()) {
				if action.GetVerb() != "get" {
					t.Errorf("unexpected request: %s %s", action.GetVerb(), action.GetResource().Resource)
				}
			}
		})
	}
}
