// Package check tests the prerequisites of a cluster and a namespace, and
// names the command that fixes each. It only reads, asks for access reviews and submits pods in a dry run.
package check

import (
	"cmp"
	"context"
	"net/http"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	authorizationclient "k8s.io/client-go/kubernetes/typed/authorization/v1"
	"k8s.io/client-go/rest"
	"k8s.io/utils/clock"

	"opdev.io/guestcluster/internal/cli/kubeapi"
	"opdev.io/guestcluster/internal/cli/optin"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

const installCommand = "kubectl apply -f release.yaml"

// Request adds to what the namespace already uses.
type Request struct {
	Namespace string
	// Types are the topologies of pools that do not exist yet.
	Types []v1alpha1.ClusterType
	// Preset, if set, is that of a crc pool that does not exist yet.
	Preset v1alpha1.CRCPreset
	CI     bool
	// Pools must accept leases from the namespace.
	Pools []types.NamespacedName
	// Clock is the API server's, by which certificates expire. The default is this machine's.
	Clock clock.PassiveClock
}

type checker struct {
	Report
	// client and reviews remember their answers. Polls need live, which does not.
	client, live rest.Interface
	reviews      authorizationclient.AuthorizationV1Interface
	clock        clock.PassiveClock

	// k3s is set if the version of the API server names that distribution.
	k3s           bool
	namespace     *corev1.Namespace
	namespaceErr  error
	controller    *appsv1.Deployment
	controllerErr error
	// controllerLacks is set once a review has not confirmed a permission of the controller.
	controllerLacks bool
	// runAccount is the ServiceAccount of the namespace's PipelineRuns.
	runAccount string
}

// Run returns an error only if the cluster does not answer.
func Run(ctx context.Context, config *rest.Config, client *http.Client, request Request) (*Report, error) {
	live, err := authorizationclient.NewForConfigAndClient(config, client)
	if err != nil {
		return nil, err
	}
	reviews, err := rememberingClient(*config, *client, live.RESTClient().GetRateLimiter())
	if err != nil {
		return nil, err
	}
	c := &checker{Report: Report{Namespace: request.Namespace}, runAccount: optin.PipelineAccount}
	c.client, c.live, c.reviews = reviews.RESTClient(), live.RESTClient(), reviews
	c.clock = cmp.Or[clock.PassiveClock](request.Clock, clock.RealClock{})
	if err := c.kubernetes(ctx); err != nil {
		return nil, err
	}
	if c.otherOperator(ctx) || c.otherProvider(ctx) {
		return &c.Report, nil // the other checks would advise installing over its CRDs
	}
	c.namespace, c.namespaceErr = kubeapi.Get[corev1.Namespace](ctx, c.client, kubeapi.Namespaces, "", c.Namespace)
	c.installation(ctx)
	c.hive(ctx)
	c.ifReadable(func() { c.admissionPolicy(ctx) })
	use := c.usage(ctx, request)
	c.tekton(ctx, use)
	if c.namespace.DeletionTimestamp != nil {
		c.add(Fail, "Namespace", "it is being deleted; wait and create it again", "")
	}
	c.ifReadable(func() { c.openGrants(ctx, use.forPools) })
	if use.forPools {
		c.poolNamespace(ctx, use)
		c.externalAccount(ctx)
	}
	if use.forCI {
		c.ciNamespace(ctx, use)
	}
	if use.forPools || use.forCI {
		c.ifReadable(func() { c.admission(ctx, use) })
	} else {
		c.unused(use.err)
	}
	return &c.Report, nil
}

func (c *checker) unused(err error) {
	fix := "kubectl guestcluster init --ci " + c.Namespace
	if apierrors.IsNotFound(c.namespaceErr) {
		c.add(Fail, "Namespace", "it does not exist; for pools, use --pools instead of --ci", fix)
	} else if err == nil {
		c.add(Warn, "Namespace", "it is set up neither for CI nor for pools; for pools, use --pools instead of --ci", fix)
	}
}

// usage is what a namespace is used for, or is asked to be.
type usage struct {
	forPools, forCI bool
	// nodePods is set if type pod is enabled or used.
	nodePods bool
	// specs come from pools, standalone instances and the request.
	specs []v1alpha1.ClusterPoolSpec
	// existing is the number of specs before those of the request.
	existing    int
	pools       []v1alpha1.ClusterPool
	inventories []v1alpha1.HostInventory
	leasedPools []types.NamespacedName
	// instanceUIDs are those of all instances in the namespace.
	instanceUIDs []types.UID

	err, inventoriesErr error
}

func (c *checker) usage(ctx context.Context, request Request) usage {
	pools, poolsErr := kubeapi.List[v1alpha1.ClusterPool](ctx, c.client, kubeapi.Pools, c.Namespace, "")
	instances, instancesErr := kubeapi.List[v1alpha1.ClusterInstance](ctx, c.client, kubeapi.Instances, c.Namespace, "")
	leases, leasesErr := kubeapi.List[v1alpha1.ClusterLease](ctx, c.client, kubeapi.Leases, c.Namespace, "")
	inventories, inventoriesErr := kubeapi.List[v1alpha1.HostInventory](ctx, c.client, kubeapi.Inventories, c.Namespace, "")
	use := usage{pools: pools.Items, inventories: inventories.Items, leasedPools: request.Pools, err: cmp.Or(poolsErr, instancesErr, leasesErr, inventoriesErr)}
	c.unknown("Topologies in use", use.err)
	if !apierrors.IsNotFound(inventoriesErr) {
		use.inventoriesErr = inventoriesErr
	}
	for _, p := range pools.Items {
		use.specs = append(use.specs, p.Spec)
	}
	for _, i := range instances.Items {
		use.instanceUIDs = append(use.instanceUIDs, i.UID)
		if i.Standalone() {
			use.specs = append(use.specs, v1alpha1.ClusterPoolSpec{Type: i.Spec.Type, Provisioning: i.Spec.Provisioning, Template: i.Spec.Template})
		}
	}
	use.existing = len(use.specs)
	if request.Preset != "" && !slices.ContainsFunc(use.specs, func(s v1alpha1.ClusterPoolSpec) bool {
		return s.Type == v1alpha1.TypeCRC && cmp.Or(s.Template.CRCPreset, v1alpha1.PresetOpenShift) == request.Preset
	}) {
		use.specs = append(use.specs, v1alpha1.ClusterPoolSpec{Type: v1alpha1.TypeCRC, Template: v1alpha1.ClusterTemplate{CRCPreset: request.Preset}})
	}
	for _, kind := range request.Types {
		if !slices.ContainsFunc(use.specs, func(s v1alpha1.ClusterPoolSpec) bool { return s.Type == kind }) {
			use.specs = append(use.specs, v1alpha1.ClusterPoolSpec{Type: kind})
		}
	}
	for _, l := range leases.Items {
		pool := types.NamespacedName{Namespace: l.PoolNamespace(), Name: l.PoolName()}
		if l.Wanted() && pool.Name != "" && !slices.Contains(use.leasedPools, pool) {
			use.leasedPools = append(use.leasedPools, pool)
		}
	}
	use.nodePods = c.namespace.Labels[guestcluster.PodNodesLabel] == "true" ||
		slices.ContainsFunc(use.specs, func(s v1alpha1.ClusterPoolSpec) bool { return s.Type == v1alpha1.TypePod })
	use.forPools = use.nodePods || len(use.specs)+len(use.inventories) > 0 || c.namespace.Labels[guestcluster.EnabledLabel] == "true"
	onlyLessee := leasesErr == nil && apierrors.IsForbidden(poolsErr)
	use.forCI = request.CI || onlyLessee || len(request.Pools)+len(leases.Items) > 0 || c.ciInstalled(ctx)
	return use
}

func (c *checker) exists(ctx context.Context, resource schema.GroupVersionResource, namespace, name string) error {
	_, err := kubeapi.Get[metav1.TypeMeta](ctx, c.client, resource, namespace, name)
	return err
}

func (c *checker) served(ctx context.Context, resources ...schema.GroupVersionResource) error {
	for _, resource := range resources {
		if err := kubeapi.Served(ctx, c.client, resource); err != nil {
			return err
		}
	}
	return nil
}
