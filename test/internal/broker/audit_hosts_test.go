package broker

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// hostHistory is one correct use of a host, as named writes.
func hostHistory(t *testing.T) (names []string, writes []Revision) {
	write := func(name, resource string, object metav1.Object) {
		content, err := runtime.DefaultUnstructuredConverter.ToUnstructured(object)
		if err != nil {
			t.Fatal(err)
		}
		names = append(names, name)
		writes = append(writes, Revision{Resource: resource, Object: &unstructured.Unstructured{Object: content}, Gone: strings.HasSuffix(name, "gone")})
	}
	i := &v1alpha1.ClusterInstance{ObjectMeta: metav1.ObjectMeta{Name: "i", UID: "i", Finalizers: []string{guestcluster.InstanceFinalizer}}}
	i.Spec.Template = HostPool(1, 1).Template
	write("instance", "clusterinstances", i)
	h := &v1alpha1.Host{ObjectMeta: metav1.ObjectMeta{Name: "h", UID: "h"}, Status: v1alpha1.HostStatus{Phase: v1alpha1.HostAvailable}}
	write("host", "hosts", h)
	h.Spec.ConsumerRef = &v1alpha1.HostConsumer{Name: i.Name, UID: i.UID}
	write("reserve", "hosts", h)
	h.Spec.Claim = &v1alpha1.HostClaim{ConsumerUID: i.UID}
	write("claim", "hosts", h)
	provision := &pipelinev1.PipelineRun{ObjectMeta: i.ChildMeta("provision")}
	provision.Labels[guestcluster.AttemptLabel] = "0"
	write("run", "pipelineruns", provision)
	i.DeletionTimestamp = new(metav1.Now())
	write("delete", "clusterinstances", i)
	write("run gone", "pipelineruns", provision)
	h.RequestReset(v1alpha1.HostResetNormal)
	write("release", "hosts", h)
	write("instance gone", "clusterinstances", i)
	reset := &pipelinev1.PipelineRun{ObjectMeta: metav1.ObjectMeta{Name: "reset", OwnerReferences: []metav1.OwnerReference{h.OwnerReference()}}}
	reset.Spec.Params = pipelinev1.Params{{Name: "job", Value: *pipelinev1.NewStructuredValues(`{"id":"1","host":{"claim":{"consumerUID":"i"}}}`)}}
	write("reset", "pipelineruns", reset)
	write("report", "configmaps", &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Name: h.StateName()}, Data: map[string]string{hostjob.ReportKey: `{"id":"1"}`}})
	h.Spec.Claim, h.Spec.Reset = nil, nil
	write("free", "hosts", h)
	h.Spec.ConsumerRef = &v1alpha1.HostConsumer{Name: "next", UID: "next"}
	write("reserve again", "hosts", h)
	return names, writes
}

func TestAuditFindsAMissingWriteOfAHost(t *testing.T) {
	names, writes := hostHistory(t)
	for omitted, want := range map[string]string{
		"":             "^$",
		"release,free": "14: Host h passed from i to next",
		"free":         "15: Host h was reserved",
		"report":       "15: .* without a verified reset",
		"reset":        "15: .* without a verified reset",
		"delete":       "15: .* no consumer released it",
		"release":      "15: .* did not release 1 hosts.* without a request",
		"claim":        "17: run provision starts with 0 of 1",
		"user":         "cause: instance i is destroyed",
		"run gone":     "19: ",
	} {
		audit := NewAudit()
		audit.Persons["i"] = omitted != "user"
		for n, write := range writes {
			if !slices.Contains(strings.Split(omitted, ","), names[n]) {
				audit.See(write)
			}
		}
		if got := strings.Join(audit.Breaches(), "; "); !regexp.MustCompile(want).MatchString(got) {
			t.Errorf("without %q: got %q, want %q", omitted, got, want)
		}
	}
}
