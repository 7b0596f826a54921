//go:build integration

package cel_test

import (
	"context"
	"path/filepath"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/kubernetes"

	"opdev.io/guestcluster/test/internal/server"
	"opdev.io/guestcluster/test/rig/apiserver"
)

const (
	inACloud      = "type: custom, provisioning: {pipeline: up, deprovisionPipeline: down}, template: {}"
	cloudInstance = ours + "kind: ClusterInstance, spec: {" + inACloud + "}"
	cloudPool     = ours + "kind: ClusterPool, spec: {maxSize: 1, " + inACloud + "}"
	// paramDelay allows for the API server's discovery, which finds the kind of a policy's params every 30 seconds.
	paramDelay = 2 * time.Minute
)

// occupied returns a new namespace with an object named mine, and the object's client. The status may be empty.
func occupied(t *testing.T, s *server.Server, fields, status string) (string, dynamic.ResourceInterface) {
	t.Helper()
	namespace := s.Namespace(t, nil)
	object, err := server.Parse("{" + fields + ", metadata: {name: mine}, status: {" + status + "}}")
	must(t, err)
	resource, _ := meta.UnsafeGuessKindToResource(object.GroupVersionKind())
	client := s.Dynamic.Resource(resource).Namespace(namespace)
	created, err := client.Create(t.Context(), object, metav1.CreateOptions{})
	must(t, err)
	if status != "" {
		object.SetResourceVersion(created.GetResourceVersion())
		_, err = client.UpdateStatus(t.Context(), object, metav1.UpdateOptions{})
		must(t, err)
	}
	return namespace, client
}

// awaitDeletion repeats a dry run until it is refused or allowed as wanted, and returns the message of the refusal.
func awaitDeletion(t *testing.T, s *server.Server, namespace string, refused bool, meanwhile func()) string {
	t.Helper()
	var answer error
	done := func(ctx context.Context) (bool, error) {
		meanwhile()
		answer = s.Kube.CoreV1().Namespaces().Delete(ctx, namespace, dryRun)
		if refused {
			return apierrors.IsForbidden(answer), nil
		}
		return answer == nil, nil
	}
	err := wait.PollUntilContextTimeout(t.Context(), 200*time.Millisecond, paramDelay, true, done)
	if err != nil {
		t.Fatalf("delete namespace %s: got %v, want refused to be %t", namespace, answer, refused)
	}
	if answer == nil {
		return ""
	}
	return answer.Error()
}

func nothing() {}

func deprovisioned(status, reason string) string {
	return `conditions: [{type: Deprovisioned, status: "` + status + `", reason: ` + reason +
		`, message: "", lastTransitionTime: "2026-01-01T00:00:00Z"}]`
}

func TestANamespaceWithRunningClustersIsNotDeleted(t *testing.T) {
	for name, tt := range map[string]struct{ object, status, advice string }{
		"a claimed Host":          {host(consumer + ", " + hostClaim), "", "Cluster API Clusters"},
		"a quarantined Host":      {host(hostClaim), "phase: Quarantined", "kubectl guestcluster recover"},
		"an instance in a cloud":  {cloudInstance, "", "delete the pools"},
		"a failed deprovisioning": {cloudInstance, deprovisioned("False", "DeprovisionFailed"), "delete the pools"},
		"a Pipeline from a pool":  {instance(""), "deprovision: {pipeline: down}", "delete the pools"},
		"a pool with instances":   {cloudPool, "totalInstances: 1", "delete the pools"},
	} {
		t.Run(name, func(t *testing.T) {
			namespace, client := occupied(t, shared, tt.object, tt.status)
			message := awaitDeletion(t, shared, namespace, true, nothing)
			for _, want := range []string{" mine ", tt.advice, confirmation + "=true"} {
				if !strings.Contains(message, want) {
					t.Errorf("want %q in: %s", want, message)
				}
			}
			must(t, shared.Kube.CoreV1().Namespaces().Delete(t.Context(), shared.Namespace(t, nil), dryRun))
			own := core("namespaces", "", namespace)
			own.annotate(t, `"true"`)
			must(t, own.client.Delete(t.Context(), namespace, dryRun))
			own.annotate(t, `"false"`)
			awaitDeletion(t, shared, namespace, true, nothing)
			must(t, client.Delete(t.Context(), "mine", metav1.DeleteOptions{}))
			awaitDeletion(t, shared, namespace, false, nothing)
		})
	}
}

func TestANamespaceWithoutRunningClustersIsDeleted(t *testing.T) {
	free := map[string]string{}
	for name, tt := range map[string]struct{ object, status string }{
		"a free Host":                      {host(""), ""},
		"a Host that is only reserved":     {host(consumer), ""},
		"an instance in this cluster":      {instance(""), ""},
		"a deprovisioned instance":         {cloudInstance, deprovisioned("True", "Deprovisioned")},
		"an abandoned deprovisioning":      {cloudInstance, deprovisioned("False", "DeprovisionAbandoned")},
		"a pool without instances":         {cloudPool, ""},
		"a pool of clusters that run here": {pool, "totalInstances: 1"},
	} {
		free[name], _ = occupied(t, shared, tt.object, tt.status)
	}
	// The API server sees the objects of one kind in order, so it has seen the others once it refuses these.
	for object, status := range map[string]string{host(hostClaim): "", cloudInstance: "", cloudPool: "totalInstances: 1"} {
		namespace, _ := occupied(t, shared, object, status)
		awaitDeletion(t, shared, namespace, true, nothing)
	}
	for name, namespace := range free {
		err := shared.Kube.CoreV1().Namespaces().Delete(t.Context(), namespace, dryRun)
		if err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// The installation applies the policies before the CRDs, and an uninstallation can remove the CRDs first.
func TestNamespacePoliciesFailOpenAndResume(t *testing.T) {
	ctx := t.Context()
	control, err := apiserver.Start(ctx, apiserver.Options{Log: t.Logf})
	must(t, err)
	t.Cleanup(func() { must(t, control.Stop()) })
	config := server.Fast(control.Config)
	s := &server.Server{Server: control, Kube: kubernetes.NewForConfigOrDie(config), Dynamic: dynamic.NewForConfigOrDie(config)}
	policies, err := server.ReadFile(filepath.Join(server.Root(), "config", "policy", "admission-policy.yaml"))
	must(t, err)
	for _, object := range policies {
		must(t, s.Apply(ctx, object))
	}
	bystander := s.Namespace(t, nil)
	deletable := func() { must(t, s.Kube.CoreV1().Namespaces().Delete(ctx, bystander, dryRun)) }
	// This refusal shows that the API server has begun to load the policies.
	system := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: "guestcluster-system"}}
	_, err = s.Kube.CoreV1().Namespaces().Create(ctx, system, metav1.CreateOptions{})
	must(t, err)
	awaitDeletion(t, s, system.Name, true, deletable)
	deletable()

	crds, err := server.CRDs(ctx, server.Root(), false)
	must(t, err)
	for _, object := range crds {
		object.SetAnnotations(map[string]string{confirmation: "true"})
		must(t, s.Apply(ctx, object))
	}
	clients := map[string]dynamic.ResourceInterface{}
	for object, status := range map[string]string{host(hostClaim): "", cloudInstance: "", cloudPool: "totalInstances: 1"} {
		namespace, client := occupied(t, s, object, status)
		clients[namespace] = client
	}
	expect := func(refused bool) {
		t.Helper()
		for namespace := range clients {
			awaitDeletion(t, s, namespace, refused, deletable)
		}
		deletable()
	}
	expect(true)
	must(t, s.Restart(ctx, apiserver.APIServer, 0))
	expect(true)

	// The objects go first, as in an uninstallation. The API server caches a policy's params with a watch, and that
	// cache keeps an object forever if the CRD disappears before the watch has delivered the object's deletion.
	for _, client := range clients {
		must(t, client.Delete(ctx, "mine", metav1.DeleteOptions{}))
	}
	expect(false)
	for _, object := range crds {
		resource, _ := meta.UnsafeGuessKindToResource(object.GroupVersionKind())
		definitions := s.Dynamic.Resource(resource)
		must(t, definitions.Delete(ctx, object.GetName(), metav1.DeleteOptions{}))
		eventually(t, "the deletion of "+object.GetName(), func(ctx context.Context) (bool, error) {
			_, err := definitions.Get(ctx, object.GetName(), metav1.GetOptions{})
			return apierrors.IsNotFound(err), nil
		})
	}
	expect(false)
	must(t, s.Restart(ctx, apiserver.APIServer, 0))
	expect(false)
}
