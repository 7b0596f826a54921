package pod

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes/fake"
	clienttesting "k8s.io/client-go/testing"
	"k8s.io/utils/clock"
	"sigs.k8s.io/yaml"

	"opdev.io/guestcluster/internal/host/podjob"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/reconciler/internal/kit"
	"opdev.io/guestcluster/pkg/reconciler/internal/provider"
)

const (
	autoscalerKey = "cluster-autoscaler.kubernetes.io/safe-to-evict"
	karpenterKey  = "karpenter.sh/do-not-disrupt"

	spareYAML  = "{spec: {poolRef: {name: p, uid: p}}, status: {readyTime: '2030-01-01T00:00:00Z'}}"
	leasedYAML = "{spec: {claimRef: {}}}"
)

// syncer calls Sync for one instance.
type syncer struct {
	t        *testing.T
	kube     *fake.Clientset
	provider *Provider
	instance *v1alpha1.ClusterInstance
}

func newSyncer(t *testing.T, changes ...string) *syncer {
	s := &syncer{t: t, kube: fake.NewSimpleClientset(), instance: instance()}
	s.change(changes...)
	job := podjob.New(&s.instance.Spec.Template)
	job.Pods = s.instance.NodePodNames()
	s.provider = &Provider{Base: provider.Base{Kube: s.kube, Clock: clock.RealClock{}, Wake: func(types.NamespacedName) {}}}
	s.provider.Marked = &kit.Recent{}
	s.provider.Watches(t.Context())
	if err := s.provider.startNodes(t.Context(), s.instance, job); err != nil {
		t.Fatal(err)
	}
	return s
}

func (s *syncer) change(changes ...string) {
	for _, change := range changes {
		if err := yaml.UnmarshalStrict([]byte(change), s.instance); err != nil {
			s.t.Fatal(err)
		}
	}
}

// sync returns the number of patches that it sent.
func (s *syncer) sync() (patches int) {
	s.t.Helper()
	synctest.Wait()
	s.kube.ClearActions()
	if next, err := s.provider.Sync(s.t.Context(), s.instance, nil); err != nil || next.Reason != "" {
		s.t.Fatalf("Sync gives %+v, %v", next, err)
	}
	for _, action := range s.kube.Actions() {
		if action.Matches("patch", "pods") {
			patches++
		}
	}
	return patches
}

func (s *syncer) nodesHave(want map[string]string) {
	s.t.Helper()
	for _, name := range s.instance.NodePodNames() {
		pod, err := s.kube.CoreV1().Pods(s.instance.Namespace).Get(s.t.Context(), name, metav1.GetOptions{})
		if err != nil {
			s.t.Fatal(err)
		}
		if diff := cmp.Diff(want, pod.Annotations, cmpopts.EquateEmpty()); diff != "" {
			s.t.Fatalf("annotations of %s: %s", name, diff)
		}
	}
}

func TestAutoscalersMayEvictOnlySpares(t *testing.T) {
	type annotations = map[string]string
	protected := annotations{autoscalerKey: "false", karpenterKey: "true"}
	for name, tc := range map[string]struct {
		instance       []string
		before, leased annotations
	}{
		"a spare":                   {[]string{spareYAML}, annotations{autoscalerKey: "true"}, protected},
		"a cluster during setup":    {[]string{"{spec: {poolRef: {name: p, uid: p}}}"}, nil, protected},
		"an instance without pool":  {[]string{spareYAML, "{spec: {poolRef: null}}"}, nil, protected},
		"a template that pins them": {[]string{spareYAML, "{spec: {template: {annotations: {" + autoscalerKey + ": 'false'}}}}"}, annotations{autoscalerKey: "false"}, protected},
		"a template with a duration": {[]string{spareYAML, "{spec: {template: {annotations: {" + karpenterKey + ": 1h}}}}"},
			annotations{autoscalerKey: "true", karpenterKey: "1h"}, annotations{autoscalerKey: "false", karpenterKey: "1h"}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newSyncer(t, tc.instance...)
				s.sync()
				s.nodesHave(tc.before)
				s.change(leasedYAML)
				s.sync()
				s.nodesHave(tc.leased)
				if patches := s.sync(); patches > 0 {
					t.Errorf("%d patches without a change", patches)
				}
			})
		})
	}
}

func TestARefusedAnnotationIsRetriedLater(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, refused := newSyncer(t, spareYAML, leasedYAML), true
		s.kube.Lock() // PrependReactor takes no lock, and the informer is running
		s.kube.PrependReactor("patch", "pods", func(clienttesting.Action) (bool, runtime.Object, error) {
			return refused, nil, apierrors.NewForbidden(corev1.Resource("pods"), "node", errors.New("cannot patch"))
		})
		s.kube.Unlock()
		if patches := s.sync() + s.sync(); patches != 1 {
			t.Errorf("%d refused patches, want 1", patches)
		}
		refused = false
		time.Sleep(provider.PollInterval)
		s.sync()
		s.nodesHave(map[string]string{autoscalerKey: "false", karpenterKey: "true"})
	})
}
