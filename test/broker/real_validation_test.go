//go:build integration

package broker_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/tektoncd/pipeline/pkg/apis/pipeline/v1beta1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func TestClusterAPINodePortIsRestored(t *testing.T) {
	t.Parallel()
	w, services := newCAPIWorld(t, nil), serverOf(t).Kube.CoreV1().Services
	set := w.start()
	w.inventory(hostA)
	w.exposedCluster("inventoryRef: {name: lab}, exposure: {type: NodePort, address: nodes.example.com}")
	w.connect()
	c := w.clusterIs(v1alpha1.ReasonProvisioned)
	service := w.serviceIs(c, "NodePort [] true")
	w.published(v1alpha1.ExposureNodePort, "nodes.example.com", service.Spec.Ports[0].NodePort)

	w.must(services(w.namespace).Delete(t.Context(), service.Name, metav1.DeleteOptions{}))
	w.reconcileCluster()
	if diff := cmp.Diff(service.Spec.Ports, w.serviceIs(c, "NodePort [] true").Spec.Ports); diff != "" {
		t.Error(diff)
	}

	// The EndpointSlice is maintained while the endpoint is lost.
	set.Stop()
	w.must(services(w.namespace).Delete(t.Context(), service.Name, metav1.DeleteOptions{}))
	other := &corev1.Service{ObjectMeta: metav1.ObjectMeta{Name: "other"}, Spec: corev1.ServiceSpec{Type: corev1.ServiceTypeNodePort, Ports: service.Spec.Ports}}
	w.wrote(services(w.namespace).Create(t.Context(), other, metav1.CreateOptions{}))
	w.start()
	w.clusterIs(v1alpha1.ReasonEndpointLost, "taken its node port")
	w.machine("cp", cloudConfig)
	w.routed(hostA)
	w.must(services(w.namespace).Delete(t.Context(), other.Name, metav1.DeleteOptions{}))
	w.reconcileCluster()
	w.published(v1alpha1.ExposureNodePort, "nodes.example.com", service.Spec.Ports[0].NodePort)
}

func TestExposureNodePortIsRestored(t *testing.T) {
	t.Parallel()
	w := newWorld(t, nil)
	set := w.start()
	w.pool(exposed(v1alpha1.ExposureNodePort, "2001:db8::7"))
	w.lease(job, nil)
	_, i := w.bound(job)
	port := w.apiService(i).Spec.Ports[0]
	w.leasedAt(fmt.Sprintf("https://[2001:db8::7]:%d", port.NodePort))

	set.Stop()
	w.deleteAPIService(i)
	set = w.start()
	if got := w.apiService(i).Spec.Ports[0]; got != port {
		t.Errorf("port is %+v, was %+v", got, port)
	}

	set.Stop()
	w.deleteAPIService(i)
	other := &corev1.Service{ObjectMeta: metav1.ObjectMeta{Name: "other"}, Spec: corev1.ServiceSpec{Type: corev1.ServiceTypeNodePort, Ports: []corev1.ServicePort{port}}}
	if _, err := w.server.Kube.CoreV1().Services(w.namespace).Create(t.Context(), other, metav1.CreateOptions{}); err != nil {
		t.Fatal(err)
	}
	w.start()
	w.instanceCondition(i.Name, v1alpha1.ConditionProvisioningAllowed, v1alpha1.ReasonEndpointLost, "taken its node port")
	w.bound(job)
	w.giveBack()
}

func TestCustomRunFailsAtOnce(t *testing.T) {
	t.Parallel()
	w := running(t, nil)
	owner := w.holder("build")
	w.acquire("no-pool", owner, nil, func(r *v1beta1.CustomRun) { r.Spec.Retries = 3 })
	run := w.ran("no-pool", corev1.ConditionFalse, v1alpha1.ReasonPoolNotFound, "no ClusterPool pool in namespace "+w.namespace)
	if run.GetRetryCount() != 0 {
		t.Errorf("it was tried again %d times", run.GetRetryCount())
	}
	w.leaseGone(leaseOf(owner))
	for name, row := range map[string]struct {
		params map[string]string
		change func(*v1beta1.CustomRun)
		reason v1alpha1.Reason
		text   string
	}{
		"bad-ttl":      {map[string]string{"ttl": "soon"}, nil, v1alpha1.ReasonInvalidRequest, `ttl "soon"`},
		"unknown":      {map[string]string{"pools": "x"}, nil, v1alpha1.ReasonInvalidRequest, "param pools is unknown"},
		"bad-priority": {map[string]string{"priority": "1001"}, nil, v1alpha1.ReasonLeaseRefused, "spec.priority"},
		"embedded": {nil, func(r *v1beta1.CustomRun) {
			r.Spec.CustomSpec = &v1beta1.EmbeddedCustomRunSpec{TypeMeta: runtime.TypeMeta{APIVersion: r.Spec.CustomRef.APIVersion, Kind: acquireKind}}
			r.Spec.CustomRef = nil
		}, v1alpha1.ReasonInvalidRequest, "taskSpec is not supported"},
	} {
		w.acquire(name, owner, row.params, row.change)
		w.ran(name, corev1.ConditionFalse, row.reason, row.text)
	}
	leases, err := w.leases.List(t.Context(), metav1.ListOptions{})
	if err != nil || len(leases.Items) > 0 {
		t.Errorf("%d leases are left, %v", len(leases.Items), err)
	}
}

// asOtherOperator has the other operator's field manager.
var asOtherOperator = metav1.PatchOptions{FieldManager: "manager"}

func TestOtherOperatorsBundleIsNotUsed(t *testing.T) {
	w := newCRCWorld(t, nil)
	bundles, version := w.server.Guest.GuestclusterV1alpha1().CRCBundles(), "4.22.9001"
	theirs, err := bundles.Create(t.Context(), &v1alpha1.CRCBundle{
		ObjectMeta: metav1.ObjectMeta{Name: v1alpha1.BundleName(version, "")}, Spec: v1alpha1.CRCBundleSpec{Version: version, Arch: v1alpha1.DefaultArch},
	}, metav1.CreateOptions{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = bundles.Delete(context.Background(), theirs.Name, metav1.DeleteOptions{}) })
	if _, err := bundles.Patch(t.Context(), theirs.Name, types.MergePatchType, []byte(`{"status":{"phase":"Ready"}}`), asOtherOperator, "status"); err != nil {
		t.Fatal(err)
	}
	w.start()
	t.Cleanup(w.giveBack)
	w.pool(func(s *v1alpha1.ClusterPoolSpec) {
		s.Type, s.Provisioning, s.Template = v1alpha1.TypeCRC, nil, v1alpha1.ClusterTemplate{CRCVersion: version}
	})
	w.poolCondition(v1alpha1.ConditionProvisioningAllowed, v1alpha1.ReasonRequestRefused, theirs.Name, otherOperator)
}

// It runs alone, because every set of bundle controllers sees the run.
func TestPersonsRunForNoVersion(t *testing.T) {
	b := newBundleWorld(t, nil)
	b.version = "latest"
	b.start()
	run := b.personsRun(map[string]string{})
	time.Sleep(sincePause)
	if _, err := b.bundles.Get(t.Context(), "crc-latest-amd64", metav1.GetOptions{}); err == nil {
		t.Error("it made a bundle")
	}
	_ = b.server.Tekton.TektonV1().PipelineRuns(run.Namespace).Delete(t.Context(), run.Name, metav1.DeleteOptions{})
}
