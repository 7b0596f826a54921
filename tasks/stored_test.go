package tasks

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	pipelinev1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1"
	pipelinev1beta1 "github.com/tektoncd/pipeline/pkg/apis/pipeline/v1beta1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/yaml"
	builtin "k8s.io/client-go/kubernetes/scheme"
	"knative.dev/pkg/apis"
)

// rewritten returns the values of a stream of manifests that the API server stores in another form,
// and the kinds that it has checked. Argo CD reports an object with such a value as OutOfSync for ever.
//
// The server decodes and encodes built-in kinds, and so does Tekton's webhook (knative.dev/pkg,
// webhook/resourcesemantics/defaulting: roundTripPatch). Other custom resources keep their text.
func rewritten(t *testing.T, manifests io.Reader) (changes, kinds []string) {
	t.Helper()
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	scheme := runtime.NewScheme()
	check(errors.Join(builtin.AddToScheme(scheme), apiextensionsv1.AddToScheme(scheme), pipelinev1.AddToScheme(scheme), pipelinev1beta1.AddToScheme(scheme)))
	for decoder := yaml.NewYAMLToJSONDecoder(manifests); ; {
		var written json.RawMessage
		err := decoder.Decode(&written)
		if errors.Is(err, io.EOF) {
			return changes, kinds
		}
		check(err)
		var header metav1.TypeMeta
		if json.Unmarshal(written, &header) != nil || !scheme.Recognizes(header.GroupVersionKind()) {
			continue
		}
		object, err := scheme.New(header.GroupVersionKind())
		check(errors.Join(err, json.Unmarshal(written, object)))
		scheme.Default(object)
		if ofTekton, ok := object.(apis.Defaultable); ok {
			ofTekton.SetDefaults(apis.WithinCreate(t.Context()))
		}
		stored, err := json.Marshal(object)
		check(err)
		changes, kinds = append(changes, changed(header.Kind, written, stored)...), append(kinds, header.Kind)
	}
}

// changed compares two JSON values. Fields that only stored has are defaults, which are no change.
func changed(path string, written, stored json.RawMessage) (changes []string) {
	var writtenFields, storedFields map[string]json.RawMessage
	var writtenItems, storedItems []json.RawMessage
	switch {
	case stored == nil:
		return []string{fmt.Sprintf("%s: %s is not stored", path, written)}
	case errors.Join(json.Unmarshal(written, &writtenFields), json.Unmarshal(stored, &storedFields)) == nil:
		for _, name := range slices.Sorted(maps.Keys(writtenFields)) {
			changes = append(changes, changed(path+"."+name, writtenFields[name], storedFields[name])...)
		}
	case errors.Join(json.Unmarshal(written, &writtenItems), json.Unmarshal(stored, &storedItems)) == nil && len(writtenItems) == len(storedItems):
		for i := range writtenItems {
			changes = append(changes, changed(fmt.Sprintf("%s[%d]", path, i), writtenItems[i], storedItems[i])...)
		}
	case string(written) != string(stored):
		return []string{fmt.Sprintf("%s: %s is stored as %s", path, written, stored)}
	}
	return changes
}

func TestEveryShippedValueIsStoredAsWritten(t *testing.T) {
	var checked []string
	for _, root := range []string{".", "../pipelines", "../config", "../examples"} {
		err := filepath.WalkDir(root, func(name string, _ fs.DirEntry, err error) error {
			if err != nil || filepath.Ext(name) != ".yaml" {
				return err
			}
			file, err := os.Open(name)
			if err != nil {
				return err
			}
			changes, kinds := rewritten(t, file)
			for _, change := range changes {
				t.Errorf("%s: %s", name, change)
			}
			checked = append(checked, kinds...)
			return file.Close()
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	for _, kind := range []string{"Task", "Pipeline", "PipelineRun", "Deployment", "CustomResourceDefinition", "ResourceQuota"} {
		if !slices.Contains(checked, kind) {
			t.Errorf("checked no %s", kind)
		}
	}
}

func TestRewrittenValuesAreFound(t *testing.T) {
	got, _ := rewritten(t, strings.NewReader(`
apiVersion: tekton.dev/v1
kind: Pipeline
spec:
  params: [{name: p, default: 1}]
  tasks: [{name: a, timeout: 29m, retries: 0, taskRef: {name: a}}, {name: b, timeout: 1h0m0s}]
---
apiVersion: v1
kind: ResourceQuota
spec: {hard: {cpu: 2, memory: 1024Mi, pods: "3"}, typo: true}
`))
	want := []string{
		`Pipeline.spec.params[0].default: 1 is stored as "1"`,
		`Pipeline.spec.tasks[0].retries: 0 is not stored`,
		`Pipeline.spec.tasks[0].timeout: "29m" is stored as "29m0s"`,
		`ResourceQuota.spec.hard.cpu: 2 is stored as "2"`,
		`ResourceQuota.spec.hard.memory: "1024Mi" is stored as "1Gi"`,
		`ResourceQuota.spec.typo: true is not stored`,
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}
