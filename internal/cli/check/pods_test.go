package check

import (
	"encoding/json"
	"maps"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"
)

// refusingPods serves objects, and refuses dry runs with a message: all, or only those with an init container.
type refusingPods struct {
	objects
	message  string
	onlyInit bool
}

func (s refusingPods) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if !strings.HasSuffix(r.URL.Path, "/pods") {
		s.objects.ServeHTTP(w, r)
		return
	}
	var pod corev1.Pod
	_ = json.NewDecoder(r.Body).Decode(&pod)
	w.Header().Set("Content-Type", "application/json")
	if s.message == "" || (s.onlyInit && len(pod.Spec.InitContainers) == 0) {
		return
	}
	w.WriteHeader(http.StatusForbidden)
	_ = json.NewEncoder(w).Encode(metav1.Status{
		TypeMeta: metav1.TypeMeta{APIVersion: "v1", Kind: "Status"}, Status: metav1.StatusFailure, Code: http.StatusForbidden,
		Reason: metav1.StatusReasonForbidden, Message: `pods "` + pod.Name + `" is forbidden: ` + s.message,
	})
}

const limitRangesPath = "/api/v1/namespaces/clusters/limitranges"

// dryRunObjects let the user try the pods of a crc pool and of the Task acquire-cluster.
func dryRunObjects() objects {
	all := objects{
		poolsPath: crcPool(""), limitRangesPath: "items: []", "/api/v1/namespaces/clusters": "metadata: {name: clusters}",
		"/apis/authorization.k8s.io/v1/selfsubjectaccessreviews":                      "{apiVersion: authorization.k8s.io/v1, kind: SelfSubjectAccessReview, status: {allowed: true}}",
		"/api/v1/namespaces/guestcluster-system/configmaps/guestcluster-lessee-tasks": "data: {image: steps, a.yaml: '{apiVersion: tekton.dev/v1, kind: Task, metadata: {name: acquire-cluster}}'}",
		"/apis/tekton.dev/v1/namespaces/clusters/tasks/acquire-cluster":               "spec: {steps: [{image: steps}]}",
	}
	maps.Copy(all, openShift)
	return all
}

// A setup that works gets no warning, because that fails --strict.
func TestDryRunsWarnOnlyOfWhatFails(t *testing.T) {
	const (
		cdiConfigPath = "/apis/cdi.kubevirt.io/v1beta1/cdiconfigs/config"
		noDefaults    = "failed quota: q: must specify limits.cpu for: prepare"
	)
	podMinimum := "items: [{spec: {limits: [{type: Pod, min: {cpu: 200m}}]}}]"
	for name, tt := range map[string]struct {
		server       refusingPods
		want, absent string
	}{
		"a quota that is used up": {
			server: refusingPods{message: "exceeded quota: q, requested: limits.cpu=500m,pods=1, used: limits.cpu=4,pods=2, limited: limits.cpu=4,pods=2"},
			want:   "note +Step pod of type crc: .*no room for it now"},
		"the node selector of an OpenShift project": {
			server: refusingPods{message: "pod node label selector conflicts with its project node label selector"},
			want:   "fail +Step pod of type crc: .*openshift.io/node-selector", absent: "template.labels"},
		"a quota that is too small": {
			server: refusingPods{message: "exceeded quota: q, requested: limits.cpu=500m,pods=1, used: limits.cpu=0,pods=2, limited: limits.cpu=400m,pods=2"},
			want:   "warn +Step pod of type crc: .*smaller than this pod"},
		"a label that only the user's runs can have": {
			server: refusingPods{message: "each pod needs a team"}, want: "note +Pod of Task acquire-cluster: .*metadata of your PipelineRuns"},
		"a policy on what a Task does not set": {server: refusingPods{message: "a CPU limit is required"}, want: "warn +Pod of Task acquire-cluster: .*LimitRange with defaults"},
		"a quota on what a Task does not set":  {server: refusingPods{message: noDefaults}, want: "warn +Pod of Task acquire-cluster: a quota requires"},
		"init containers without resources":    {server: refusingPods{message: noDefaults, onlyInit: true}, want: "warn +Tekton's init containers"},
		"init containers that Tekton sizes": {
			server: refusingPods{objects{defaultsPath: "data: {default-container-resource-requirements: 'prepare: {limits: {cpu: 1}}'}"}, noDefaults, true},
			want:   "note +Tekton's init containers", absent: "warn +Tekton's init"},
		"Tekton's defaults are hidden": {
			server: refusingPods{objects{defaultsPath: forbidden}, noDefaults, true}, want: "note +Tekton's init containers", absent: "warn +Tekton's init"},
		"CDI's default size": {server: refusingPods{objects: objects{limitRangesPath: podMinimum}}, want: "warn +LimitRanges for CDI: .*requests.cpu is 100m and must be 200m"},
		"a size that was set for CDI": {
			server: refusingPods{objects: objects{limitRangesPath: podMinimum, cdiConfigPath: "status: {defaultPodResourceRequirements: {requests: {cpu: 200m}, limits: {cpu: 750m}}}"}},
			want:   "pass +LimitRanges for type crc", absent: "LimitRanges for CDI"},
	} {
		all := dryRunObjects()
		maps.Copy(all, tt.server.objects)
		tt.server.objects = all
		server := httptest.NewServer(tt.server)
		report, err := Run(t.Context(), &rest.Config{Host: server.URL, QPS: -1}, server.Client(), Request{Namespace: "clusters", CI: true})
		server.Close()
		if err != nil {
			t.Fatal(err)
		}
		text := report.Text()
		if !regexp.MustCompile(tt.want).MatchString(text) || (tt.absent != "" && regexp.MustCompile(tt.absent).MatchString(text)) {
			t.Errorf("%s: want %q and not %q in:\n%s", name, tt.want, tt.absent, text)
		}
	}
}
