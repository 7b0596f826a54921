package stored

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/util/jsonpath"
	"sigs.k8s.io/yaml"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/test/rigtest"
)

// Namespace reads and edits the objects of one namespace, and fails the test on an error.
// An object is named KIND/NAME, and the list of a kind's objects KIND.
type Namespace struct {
	T      testing.TB
	Client dynamic.Interface
	Name   string
	// Patience limits each wait.
	Patience time.Duration
}

// Get returns the value of a JSONPath.
func (n Namespace) Get(object, path string) string {
	n.T.Helper()
	value, err := n.get(n.T.Context(), object, path)
	n.must(err)
	return value
}

// Await waits until a JSONPath has a value.
func (n Namespace) Await(object, path, want string) {
	n.T.Helper()
	n.await(object, path, fmt.Sprintf("is %q", want), func(got string) bool { return got == want })
}

// AwaitChange waits until a JSONPath no longer has a value, and returns the new one.
func (n Namespace) AwaitChange(object, path, old string) string {
	n.T.Helper()
	return n.await(object, path, fmt.Sprintf("is not %q", old), func(got string) bool { return got != old })
}

// RunOf waits until an object owns a PipelineRun, and returns the run's name.
func (n Namespace) RunOf(owner string) string {
	n.T.Helper()
	return n.AwaitChange("PipelineRun", `{.items[?(@.metadata.ownerReferences[0].uid=="`+n.Get(owner, "{.metadata.uid}")+`")].metadata.name}`, "")
}

// Patch merges YAML into an object.
func (n Namespace) Patch(object, text string, subresource ...string) {
	n.T.Helper()
	n.patch(object, types.MergePatchType, text, subresource...)
}

// DeleteMachine deletes a Machine and its SSHMachine as Cluster API does. It calls
// awaitReset, and then waits until the SSHMachine is gone.
func (n Namespace) DeleteMachine(name string, awaitReset func()) {
	n.T.Helper()
	n.Patch("Machine/"+name, "metadata: {finalizers: [example.com/machine]}")
	defer n.Patch("Machine/"+name, "metadata: {finalizers: null}")
	for _, kind := range []string{"Machine", "SSHMachine"} {
		client, _ := n.resource(kind)
		n.must(client.Delete(n.T.Context(), name, metav1.DeleteOptions{}))
	}
	awaitReset()
	n.Await("SSHMachine", "{.items[*].metadata.name}", "")
}

func (n Namespace) patch(object string, patchType types.PatchType, text string, subresource ...string) {
	n.T.Helper()
	patch, err := yaml.YAMLToJSON([]byte(text))
	n.must(err)
	client, name := n.resource(object)
	_, err = client.Patch(n.T.Context(), name, patchType, patch, metav1.PatchOptions{}, subresource...)
	n.must(err)
}

func (n Namespace) await(object, path, goal string, done func(string) bool) (got string) {
	n.T.Helper()
	err := rigtest.Wait(n.T.Context(), fmt.Sprintf("%s of %s %s", path, object, goal), n.Patience, func(ctx context.Context) (_ bool, _ string, err error) {
		got, err = n.get(ctx, object, path)
		return err == nil && done(got), fmt.Sprintf("%q", got), err
	})
	if err != nil {
		n.T.Fatalf("%v\n%s", err, n.conditions())
	}
	return got
}

// conditions lists the conditions of all objects, for a failure's message.
func (n Namespace) conditions() string {
	var text strings.Builder
	for _, k := range kinds {
		for _, o := range n.list(k) {
			if found := n.field(&o, `{range .status.conditions[*]}{.type}={.status} {.reason} {.message}; {end}`); found != "" {
				fmt.Fprintf(&text, "%s/%s: %s\n", k.name, o.GetName(), found)
			}
		}
	}
	return text.String()
}

func (n Namespace) get(ctx context.Context, object, path string) (_ string, err error) {
	var found runtime.Unstructured
	if client, name := n.resource(object); name == "" {
		found, err = client.List(ctx, metav1.ListOptions{})
	} else {
		found, err = client.Get(ctx, name, metav1.GetOptions{})
	}
	if err != nil {
		return "", err
	}
	return n.field(found, path), nil
}

// list returns nothing for a kind that is not served.
func (n Namespace) list(k kind) []unstructured.Unstructured {
	n.T.Helper()
	if k.name == bundleKind && n.Name != guestcluster.BundleNamespace {
		return nil
	}
	client, _ := n.resource(k.name)
	list, err := client.List(n.T.Context(), metav1.ListOptions{})
	if apierrors.IsNotFound(err) {
		return nil
	}
	n.must(err)
	return list.Items
}

func (n Namespace) resource(object string) (dynamic.ResourceInterface, string) {
	kind, name, _ := strings.Cut(object, "/")
	client := n.Client.Resource(findKind(kind).gvr())
	if kind == bundleKind {
		return client, name
	}
	return client.Namespace(n.Name), name
}

func (n Namespace) field(object runtime.Unstructured, path string) string {
	n.T.Helper()
	var text strings.Builder
	parser := jsonpath.New(path).AllowMissingKeys(true)
	n.must(parser.Parse(path))
	n.must(parser.Execute(&text, object.UnstructuredContent()))
	return text.String()
}

func (n Namespace) must(err error) {
	n.T.Helper()
	if err != nil {
		n.T.Fatal(err)
	}
}
