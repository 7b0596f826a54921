package sizelimit

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/validation"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/validation/field"
	"k8s.io/client-go/tools/record"

	"opdev.io/guestcluster/internal/base/foreign"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
)

const (
	ourAPI    = "/apis/guestcluster.opdev.io/v1alpha1"
	leasePath = ourAPI + "/namespaces/ci/clusterleases/job"
)

type object struct {
	Kind              string `json:"kind"`
	metav1.ObjectMeta `json:"metadata"`
	Spec              map[string]string `json:"spec,omitempty"`
}

type event struct {
	Type   string `json:"type"`
	Object object `json:"object"`
}

type list struct {
	Items    []object        `json:"items"`
	Metadata metav1.ListMeta `json:"metadata"`
}

// api answers each request with the JSON of body.
type api struct {
	t        *testing.T
	body     []byte
	client   http.Client
	events   *record.FakeRecorder
	lastSent []byte
}

func newAPI(t *testing.T) *api {
	a := &api{t: t, events: record.NewFakeRecorder(100)}
	a.client.Transport = Wrapper(a.events)(a)
	return a
}

func (a *api) RoundTrip(request *http.Request) (_ *http.Response, err error) {
	if request.Body != nil {
		a.lastSent, err = io.ReadAll(request.Body)
	}
	return &http.Response{StatusCode: http.StatusOK, Header: http.Header{"Content-Type": {"application/json"}}, Body: io.NopCloser(bytes.NewReader(a.body))}, err
}

// exchange returns what a client gets of the values that the server sends.
func exchange[T any](a *api, method, path, body string, sent ...T) (got []T, err error) {
	a.t.Helper()
	a.body = nil
	for _, value := range sent {
		encoded, err := json.Marshal(value)
		if err != nil {
			a.t.Fatal(err)
		}
		a.body = append(a.body, encoded...)
	}
	request, err := http.NewRequestWithContext(a.t.Context(), method, "https://api.test"+path, strings.NewReader(body))
	if err != nil {
		a.t.Fatal(err)
	}
	response, err := a.client.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	for in := json.NewDecoder(response.Body); ; {
		var value T
		if err := in.Decode(&value); err == io.EOF {
			return got, nil
		} else if err != nil {
			return got, err
		}
		got = append(got, value)
	}
}

func get[T any](a *api, path string, sent ...T) []T {
	a.t.Helper()
	got, err := exchange(a, http.MethodGet, path, "", sent...)
	if err != nil {
		a.t.Fatal(err)
	}
	return got
}

func names(prefix string, n int) (all []string) {
	for i := range n {
		all = append(all, fmt.Sprint(prefix, i))
	}
	return all
}

// crowded has too many entries in each field, and one that the controller reads.
func crowded() object {
	isController := true
	o := object{Kind: "Thing", ObjectMeta: metav1.ObjectMeta{Namespace: "ci", Name: "job", UID: "uid"}}
	for _, name := range names("tekton.dev/", 2000) {
		metav1.SetMetaDataLabel(&o.ObjectMeta, name, "")
		metav1.SetMetaDataAnnotation(&o.ObjectMeta, name, "")
		o.OwnerReferences = append(o.OwnerReferences, metav1.OwnerReference{APIVersion: "v1", Kind: "Pod", Name: name, UID: "u"})
		o.ManagedFields = append(o.ManagedFields, metav1.ManagedFieldsEntry{Manager: name, Operation: metav1.ManagedFieldsOperationApply})
	}
	o.Labels[guestcluster.InstanceUIDLabel], o.Annotations[guestcluster.CustomRunAnnotation] = "instance", "run"
	o.Finalizers = append(names(guestcluster.GroupName+"/", 2000), guestcluster.LeaseFinalizer)
	o.OwnerReferences = append(o.OwnerReferences, metav1.OwnerReference{APIVersion: "tekton.dev/v1", Kind: "PipelineRun", Name: "a-long-name", UID: "run", Controller: &isController})
	o.ManagedFields = append(o.ManagedFields, metav1.ManagedFieldsEntry{Manager: "manager", Operation: metav1.ManagedFieldsOperationUpdate, Subresource: "status"})
	return o
}

func TestTrimmingKeepsWhatTheControllerReads(t *testing.T) {
	a, sent := newAPI(t), crowded()
	for name, o := range map[string]object{
		"an object":             get(a, leasePath, sent)[0],
		"its status":            get(a, leasePath+"/status", sent)[0],
		"a list":                get(a, ourAPI+"/clusterleases?resourceVersion=0", list{Items: []object{sent}})[0].Items[0],
		"a list behind a proxy": get(a, "/k8s/clusters/c/api/v1/namespaces/ci/pods", list{Items: []object{sent}})[0].Items[0],
		"a watch":               get(a, "/apis/kubevirt.io/v1/virtualmachines?watch=true", event{"ADDED", sent})[0].Object,
	} {
		encoded, _ := json.Marshal(o)
		switch {
		case len(encoded) > 12<<10 || OriginalSize(&o) < 100_000:
			t.Errorf("%s has %d bytes of %d", name, len(encoded), OriginalSize(&o))
		case o.Labels[guestcluster.InstanceUIDLabel] != "instance", o.Annotations[guestcluster.CustomRunAnnotation] != "run",
			o.Finalizers[0] != guestcluster.LeaseFinalizer, metav1.GetControllerOf(&o) == nil, !foreign.Is(&o):
			t.Errorf("%s has lost an entry: %s", name, encoded)
		case len(validation.ValidateAnnotations(o.Annotations, field.NewPath(""))) == 0, len(validation.ValidateFinalizers(o.Finalizers, field.NewPath(""))) == 0:
			t.Errorf("%s could be written back", name)
		}
	}
}

func TestWhatStaysWhole(t *testing.T) {
	a, large := newAPI(t), crowded()
	if diff := cmp.Diff(large, get(a, "/apis/route.openshift.io/v1/namespaces/ci/routes/api", large)[0]); diff != "" {
		t.Errorf("an object that the controller updates: %s", diff)
	}
	large.Namespace = ""
	if got := get(a, "/api/v1/namespaces?limit=500", list{Items: []object{large}})[0].Items[0]; !cmp.Equal(got.Labels, large.Labels) || OriginalSize(&got) == 0 {
		t.Errorf("a Namespace has %d labels and %d annotations", len(got.Labels), len(got.Annotations))
	}
	host := object{ObjectMeta: metav1.ObjectMeta{Namespace: "lab", Labels: map[string]string{}}}
	for _, key := range names(strings.Repeat("x", 253)+"/"+strings.Repeat("x", 61), 32) {
		host.Labels[key] = strings.Repeat("x", 63)
	}
	host.Annotations = map[string]string{"note": strings.Repeat("x", 16<<10)}
	bundle := object{ObjectMeta: metav1.ObjectMeta{Annotations: host.Annotations}}
	if diff := cmp.Diff(bundle, get(a, ourAPI+"/crcbundles/b", bundle)[0]); diff != "" {
		t.Errorf("a bundle with a template's annotations: %s", diff)
	}
	page := list{Items: []object{host, {Kind: "Small"}}, Metadata: metav1.ListMeta{ResourceVersion: "7", Continue: "next"}}
	if diff := cmp.Diff(page, get(a, ourAPI+"/hosts?limit=2", page)[0]); diff != "" {
		t.Errorf("a Host with all labels of an inventory's entry: %s", diff)
	}
}

func TestOnlyInformersLoseTheParamsOfARun(t *testing.T) {
	a, run := newAPI(t), object{Spec: map[string]string{"status": "Cancelled", "params": strings.Repeat("x", 20_000)}}
	for query, want := range map[string]map[string]string{"?resourceVersion=0": {"status": "Cancelled"}, "": run.Spec} {
		if diff := cmp.Diff(want, get(a, "/apis/tekton.dev/v1/pipelineruns"+query, list{Items: []object{run}})[0].Items[0].Spec); diff != "" {
			t.Errorf("query %q: %s", query, diff)
		}
	}
}

func TestPatchesKeepOmittedFinalizers(t *testing.T) {
	a, live := newAPI(t), crowded()
	cached := get(a, leasePath, live)[0].Finalizers
	for name, tc := range map[string]struct{ patched, want []string }{
		"one is removed": {cached[1:], live.Finalizers[:len(live.Finalizers)-1]},
		"one is added":   {append([]string{"example.com/new"}, cached...), append(crowded().Finalizers, "example.com/new")},
	} {
		patch, _ := json.Marshal(object{ObjectMeta: metav1.ObjectMeta{ResourceVersion: "7", Finalizers: tc.patched}})
		if _, err := exchange(a, http.MethodPatch, leasePath, string(patch), live); err != nil {
			t.Fatal(err)
		}
		var sent object
		if err := json.Unmarshal(a.lastSent, &sent); err != nil || sent.ResourceVersion != "7" || !cmp.Equal(sent.Finalizers, tc.want) {
			t.Errorf("%s: sent %d finalizers at version %q, want %d: %v", name, len(sent.Finalizers), sent.ResourceVersion, len(tc.want), err)
		}
	}
}

func TestNamespaceBudget(t *testing.T) {
	const pools, mib = ourAPI + "/clusterpools", 1 << 20
	pool := func(namespace, name string, size int) object {
		return object{"ClusterPool", metav1.ObjectMeta{Namespace: namespace, Name: name, UID: types.UID(name)}, map[string]string{"template": strings.Repeat("x", size)}}
	}
	a := newAPI(t)
	stored := list{Items: []object{pool("a", "first", 5*mib), pool("a", "second", 4*mib), pool("a", "small", 100), pool("b", "other", 4*mib)}}
	if _, err := exchange(a, http.MethodGet, pools, "", stored); err == nil || !strings.Contains(err.Error(), "namespace a") {
		t.Errorf("a live list beyond the budget: %v", err)
	}
	var got []string
	for _, o := range get(a, pools+"?resourceVersion=0", stored)[0].Items {
		got = append(got, o.Name)
	}
	for _, e := range get(a, pools+"?watch=true",
		event{"ADDED", pool("a", "third", 4*mib)}, event{"MODIFIED", pool("a", "first", 9*mib)}, event{"MODIFIED", pool("a", "first", 11*mib)},
		event{"MODIFIED", pool("a", "first", 100)}, event{"MODIFIED", pool("a", "second", 5*mib)},
		event{"DELETED", pool("a", "second", 5*mib)}, event{"MODIFIED", pool("a", "third", 4*mib)}) {
		got = append(got, e.Type+" "+e.Object.Name)
	}
	for _, o := range get(a, pools+"?resourceVersion=9", list{Items: []object{pool("a", "relisted", 5*mib)}})[0].Items {
		got = append(got, o.Name)
	}
	want := []string{"first", "small", "other", "MODIFIED first", "MODIFIED first", "MODIFIED second", "DELETED second", "MODIFIED third", "relisted"}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
	if n := len(a.events.Events); n != 3 || !strings.HasPrefix(<-a.events.Events, corev1.EventTypeWarning+" "+EventReason) {
		t.Errorf("%d Events, want 3 warnings", n)
	}
}

// A list is copied to the same JSON or fails. In particular, one that is cut off is never complete.
func FuzzCopyList(f *testing.F) {
	for _, seed := range []string{`{"kind":"L","items":[{"a":1},{}],"metadata":{}}`, `{"items":null}`, `{"items":[]}`, `{"items":[{}`, `{"items":[{}]`, `{"items":1}`, `[]`, ``} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, body []byte) {
		var out bytes.Buffer
		err := copyList(bufio.NewWriter(&out), json.NewDecoder(bytes.NewReader(body)), func(object []byte, _ bool) ([]byte, error) { return object, nil })
		if err == io.EOF {
			t.Fatal("the reader would see a normal end")
		}
		decode := func(text []byte) (value any, err error) {
			in := json.NewDecoder(bytes.NewReader(text))
			in.UseNumber()
			err = in.Decode(&value)
			return value, err
		}
		want, wantErr := decode(body)
		if got, gotErr := decode(out.Bytes()); err == nil && (wantErr != nil || gotErr != nil || !cmp.Equal(want, got)) {
			t.Errorf("%q became %q", body, out.Bytes())
		}
	})
}

// kubectl apply stores a copy of a Task's script in an annotation. Runs get the Task's other annotations.
func TestATaskKeepsItsAnnotations(t *testing.T) {
	task := object{Kind: "Task", ObjectMeta: metav1.ObjectMeta{Namespace: "ci", Name: "make", Annotations: map[string]string{
		"kubectl.kubernetes.io/last-applied-configuration": strings.Repeat("a", 9000),
		"vault.hashicorp.com/agent-inject":                 "true",
	}}}
	const path = "/apis/tekton.dev/v1/namespaces/ci/tasks"
	read, cached := get(newAPI(t), path+"/make", task)[0], get(newAPI(t), path+"?watch=true", event{"ADDED", task})[0]
	if diff := cmp.Diff([]object{task, task}, []object{read, cached.Object}); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}
