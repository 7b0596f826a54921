package cluster

import (
	"cmp"
	"context"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"opdev.io/guestcluster/test/rig/guest/faults"
)

const (
	marketplace = "openshift-marketplace"
	// catalog represents all default CatalogSources.
	catalog      = "redhat-operators"
	catalogImage = "registry.redhat.io/redhat/redhat-operator-index:v4.22"
)

var (
	catalogSources = resource("operators.coreos.com", "v1alpha1", "catalogsources")
	operatorHubs   = resource("config.openshift.io", "v1", "operatorhubs")
)

// addCatalogs parks a CatalogSource that claims to be READY and has no pod.
// Upstream: operator-marketplace, defaults/ and pkg/operatorhub/handler.go.
func addCatalogs(add adder) {
	add(resource("", "v1", "namespaces"), "Namespace", "", marketplace, nil)
	add(resource("apiextensions.k8s.io", "v1", "customresourcedefinitions"), "CustomResourceDefinition", "",
		"catalogsources.operators.coreos.com", literal(`{spec: {group: operators.coreos.com, scope: Namespaced,
			names: {plural: catalogsources, kind: CatalogSource}, versions: [{name: v1alpha1, served: true, storage: true,
			subresources: {status: {}}, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}]}}`))
	add(catalogSources, "CatalogSource", marketplace, catalog,
		literal(`{spec: {sourceType: grpc, image: %q}, status: {connectionState: {lastObservedState: READY}}}`, catalogImage))
	add(operatorHubs, "OperatorHub", "", "cluster", literal(`{spec: {}, status: {sources: [{name: %s, status: Success}]}}`, catalog))
}

// syncCatalog is the marketplace operator, which deletes a disabled CatalogSource, and OLM's catalog operator,
// which runs its pod and reports the state of its gRPC connection.
func (c *Cluster) syncCatalog() func(context.Context) error {
	started, removed := false, false
	return func(ctx context.Context) error {
		hub, err := c.api.get(ctx, operatorHubs, "", "cluster")
		if hub == nil || removed {
			return err
		}
		disabled, _, _ := unstructured.NestedBool(hub.Object, "spec", "disableAllDefaultSources")
		switch {
		case disabled:
			err = c.removeCatalog(ctx)
			removed = err == nil
		case !started:
			err = c.startCatalog(ctx)
			started = err == nil
		}
		return err
	}
}

// removeCatalog leaves the pod, which garbage collection deletes upstream.
func (c *Cluster) removeCatalog(ctx context.Context) error {
	err := c.api.Resource(catalogSources).Namespace(marketplace).Delete(ctx, catalog, metav1.DeleteOptions{})
	if err != nil && !apierrors.IsNotFound(err) {
		return err
	}
	status := literal(`{status: {sources: [{name: %s, status: Success, disabled: true}]}}`, catalog)
	return c.api.patch(ctx, operatorHubs, "", "cluster", status, "status")
}

// Upstream: operator-lifecycle-manager, pkg/controller/registry/reconciler/grpc.go and grpc/source.go.
func (c *Cluster) startCatalog(ctx context.Context) error {
	state, podStatus := "READY", `{phase: Running, conditions: [{type: Ready, status: "True"}]}`
	if c.faults.Has(faults.CatalogUnreachable) {
		state, podStatus = "TRANSIENT_FAILURE", `{phase: Pending, containerStatuses: [{name: registry-server,
			state: {waiting: {reason: ImagePullBackOff, message: 'Back-off pulling image "`+catalogImage+`"'}}}]}`
	}
	pod := literal(`{apiVersion: v1, kind: Pod, metadata: {name: %[1]s, labels: {olm.catalogSource: %[1]s}},
		spec: {containers: [{name: registry-server, image: %[2]q}]}}`, catalog, catalogImage)
	return cmp.Or(
		c.api.create(ctx, pods, marketplace, pod),
		c.api.patch(ctx, pods, marketplace, catalog, literal(`{status: %s}`, podStatus), "status"),
		c.api.patch(ctx, catalogSources, marketplace, catalog, literal(`{status: {connectionState: {lastObservedState: %s}}}`, state), "status"),
	)
}
