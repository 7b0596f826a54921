//go:build integration && linux

package cli

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/internal/broker"
)

func TestRunBySelectorPassesAPausedPool(t *testing.T) {
	w := working(t)
	for _, name := range []string{"a-paused", "b-working"} {
		_, err := w.pools().Create(t.Context(), &v1alpha1.ClusterPool{
			ObjectMeta: metav1.ObjectMeta{Name: name, Labels: map[string]string{"tier": "small"}},
			Spec: v1alpha1.ClusterPoolSpec{
				Type: v1alpha1.TypeCustom, MaxSize: 3, MaxConcurrent: 3, Paused: name == "a-paused", Provisioning: &v1alpha1.Provisioning{Pipeline: broker.Pipeline},
			},
		}, metav1.CreateOptions{})
		w.must(err)
	}
	w.run("run --selector tier=small -- true", 0, "that matches tier=small", "Pool:     "+w.namespace+"/b-working", "Released lease")
	w.run("run -l tier=large --pool-namespace "+w.namespace+" -- true", 125, "NoMatchingPool", "a-paused (tier=small), b-working (tier=small), p (no labels)")
	w.expectNoLiveLease()

	w.run("acquire --name dev --selector tier=small --ttl 1h", 0)
	w.run("acquire --name named --pool p --ttl 1h", 0)
	w.expect(w.shell("kubectl get clusterleases dev named | tr -s ' '").start().exits(0).stdout.String(),
		"dev b-working Bound", "named p Bound")
	w.expect(w.run("status", 0).stdout.String(), "b-working (tier=small)")
	w.expect(w.run("describe lease/dev", 0).stdout.String(), "Selector: tier=small in namespace "+w.namespace, "Pool: "+w.namespace+"/b-working")
}
