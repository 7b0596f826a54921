//go:build integration

package diagnostics

import (
	"context"
	"fmt"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"

	"opdev.io/guestcluster/internal/diagnostics"
	"opdev.io/guestcluster/test/rig/apiserver"
)

const (
	anySchema = "served: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}"
	crdPath   = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
	// podTemplate is valid for each kind of workload.
	podTemplate = `selector: {matchLabels: {a: b}}, template: {metadata: {labels: {a: b}},
		spec: {containers: [{name: app, image: app, args: [` + canary + `]}], restartPolicy: %s}}`
	savedWidget = `---
apiVersion: example.com/v1
kind: Widget
metadata:
  deletionTimestamp: `
	savedWidgetEnd = `
  finalizers:
  - example.com/cleanup
  generation: 2
  name: broken
  namespace: kube-system
status:
  conditions:
  - message: cannot log in with password=[redacted]
    status: "False"
    type: Ready
  replicas: 3
`
)

func TestConditions(t *testing.T) {
	server, err := apiserver.Start(t.Context(), apiserver.Options{})
	noError(t, err)
	t.Cleanup(func() { noError(t, server.Stop()) })
	api := newAPI(t, server.Config)
	api.addWorkloads()
	api.addCustomResources()
	limits := diagnostics.Limits{Timeout: 20 * time.Minute}

	t.Run("workloads and custom resources", func(t *testing.T) {
		summary, files := cluster{server.Config}.collect(t, t.TempDir(), limits, nil)
		files.want(t, "conditions.yaml", savedWidget, savedWidgetEnd, "name: original",
			"kind: Deployment", "kind: StatefulSet", "kind: DaemonSet", "kind: Job")
		for part, want := range map[string]int{
			"namespace: default": 4 + fillers, "namespace: openshift-operators": 4 + 1, "namespace: kube-system": 1,
			"name: copy": 0, "---": 4 + fillers + 4 + 1 + 1,
		} {
			if got := strings.Count(files["conditions.yaml"], part); got != want {
				t.Errorf("%q occurs %d times, want %d", part, got, want)
			}
		}
		if len(summary.Problems) > 0 {
			t.Errorf("problems are %q", summary.Problems)
		}
	})

	t.Run("a user may not list a kind", func(t *testing.T) {
		api.create("/apis/rbac.authorization.k8s.io/v1/clusterroles", `{metadata: {name: some}, rules: [
			{apiGroups: ["", apps, batch, config.openshift.io, example.com], resources: ["*"], verbs: [list]}]}`)
		api.create("/apis/rbac.authorization.k8s.io/v1/clusterrolebindings", `{metadata: {name: some},
			roleRef: {kind: ClusterRole, name: some}, subjects: [{kind: User, name: tester}]}`)
		config, err := server.ConfigFor("tester")
		noError(t, err)
		newAPI(t, config).await("/apis/example.com/v1/widgets", "broken")

		summary, files := cluster{config}.collect(t, t.TempDir(), limits, nil)
		files.want(t, "conditions.yaml", savedWidgetEnd)
		files.want(t, "summary.txt", "conditions of clusterserviceversions.operators.coreos.com: HTTP 403")
		if len(summary.Problems) != 1 {
			t.Errorf("problems are %q, want one", summary.Problems)
		}
	})

	t.Run("a conversion webhook and an aggregated API are down", func(t *testing.T) {
		api.addBrokenKinds()
		summary, files := cluster{server.Config}.collect(t, t.TempDir(), limits, nil)
		files.want(t, "conditions.yaml", savedWidgetEnd)
		files.want(t, "summary.txt", "conditions of gadgets.example.com: HTTP 500", "conversion webhook",
			"conditions of down.example.com/v1: its API server is unavailable")
		if len(summary.Problems) != 2 {
			t.Errorf("problems are %q, want two", summary.Problems)
		}
	})
}

// api creates objects from YAML.
type api struct {
	t      *testing.T
	client rest.Interface
}

func newAPI(t *testing.T, config *rest.Config) api {
	config = rest.CopyConfig(config)
	config.QPS = -1
	return api{t, kubernetes.NewForConfigOrDie(config).RESTClient()}
}

func (a api) create(list, object string) {
	a.t.Helper()
	body := []byte(strings.ReplaceAll(object, "\t", " "))
	request := a.client.Post().AbsPath(list).SetHeader("Content-Type", "application/yaml").Body(body)
	noError(a.t, request.Do(a.t.Context()).Error())
}

// await waits until the answer for a path contains a text.
func (a api) await(path, text string) {
	a.t.Helper()
	const accept = "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList,application/json"
	contains := func(ctx context.Context) (bool, error) {
		body, err := a.client.Get().AbsPath(path).SetHeader("Accept", accept).DoRaw(ctx)
		return err == nil && strings.Contains(string(body), text), nil
	}
	noError(a.t, wait.PollUntilContextTimeout(a.t.Context(), 50*time.Millisecond, time.Minute, true, contains))
}

// define creates a CRD whose stored version is v1.
func (a api) define(group, kind, moreVersions, conversion string) {
	a.t.Helper()
	plural := strings.ToLower(kind) + "s"
	a.create(crdPath, fmt.Sprintf(`{metadata: {name: %[1]s.%[2]s}, spec: {group: %[2]s, scope: Namespaced,
		names: {kind: %[3]s, plural: %[1]s}, versions: [{name: v1, storage: true, %[4]s}, %[5]s], %[6]s}}`,
		plural, group, kind, anySchema, moreVersions, conversion))
	a.await("/apis", plural)
}

func (a api) addWorkloads() {
	for _, namespace := range []string{"openshift-operators", "openshift-dns"} {
		a.create("/api/v1/namespaces", "metadata: {name: "+namespace+"}")
	}
	for _, namespace := range []string{"default", "kube-system", "openshift-operators", "openshift-dns"} {
		for _, resource := range []string{"deployments", "statefulsets", "daemonsets"} {
			a.create("/apis/apps/v1/namespaces/"+namespace+"/"+resource,
				fmt.Sprintf("{metadata: {name: app}, spec: {"+podTemplate+"}}", "Always"))
		}
		a.create("/apis/batch/v1/namespaces/"+namespace+"/jobs",
			fmt.Sprintf("{metadata: {name: app}, spec: {manualSelector: true, "+podTemplate+"}}", "Never"))
	}
}

func (a api) addCustomResources() {
	const widget = "{apiVersion: example.com/v1, kind: Widget, metadata: {%s}, %s}"
	a.define("example.com", "Widget", "{name: v1beta1, storage: false, "+anySchema+"}", "")
	for i := range fillers {
		a.create("/apis/example.com/v1/namespaces/default/widgets", fmt.Sprintf(widget, fmt.Sprint("name: w", i), ""))
	}
	const system = "/apis/example.com/v1/namespaces/kube-system/widgets"
	a.create(system, fmt.Sprintf(widget,
		"name: broken, finalizers: [example.com/cleanup], annotations: {a: "+canary+"}",
		`spec: {a: `+canary+`}, status: {replicas: 3, atProvider: {data: {a: `+canary+`}},
		conditions: [{type: Ready, status: "False", message: cannot log in with password=`+canary+`}]}`))
	noError(a.t, a.client.Delete().AbsPath(system, "broken").Do(a.t.Context()).Error())

	const csv = "{apiVersion: operators.coreos.com/v1, kind: ClusterServiceVersion, metadata: {%s}}"
	a.define("operators.coreos.com", "ClusterServiceVersion", "", "")
	for namespace, metadata := range map[string]string{
		"openshift-operators": "name: original",
		"default":             "name: copy, labels: {olm.copiedFrom: openshift-operators}",
	} {
		a.create("/apis/operators.coreos.com/v1/namespaces/"+namespace+"/clusterserviceversions",
			fmt.Sprintf(csv, metadata))
	}
	a.await("/apis/operators.coreos.com/v1/clusterserviceversions", "original")
}

func (a api) addBrokenKinds() {
	webhook := httptest.NewTLSServer(nil)
	webhook.Close()
	a.define("example.com", "Gadget", "{name: v2, storage: false, "+anySchema+"}", fmt.Sprintf(
		"conversion: {strategy: Webhook, webhook: {conversionReviewVersions: [v1], clientConfig: {url: %q}}}",
		webhook.URL))
	a.create("/apis/example.com/v1/namespaces/default/gadgets",
		"{apiVersion: example.com/v1, kind: Gadget, metadata: {name: a}}")

	a.create("/apis/apiregistration.k8s.io/v1/apiservices", `{metadata: {name: v1.down.example.com}, spec: {
		group: down.example.com, version: v1, groupPriorityMinimum: 1, versionPriority: 1,
		service: {namespace: default, name: missing}}}`)
	a.await("/apis", "Stale")
}
