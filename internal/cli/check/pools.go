package check

import (
	"cmp"
	"context"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/wait"

	"opdev.io/guestcluster/internal/base/printable"
	"opdev.io/guestcluster/internal/base/topology"
	"opdev.io/guestcluster/internal/cli/kubeapi"
	"opdev.io/guestcluster/internal/cli/poolstate"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
)

const (
	isDefault     = "storageclass.kubernetes.io/is-default-class"
	isVirtDefault = "storageclass.kubevirt.io/is-default-virt-class"
	// accessDelay is how long the controller can take to notice a RoleBinding.
	accessDelay = 15 * time.Second
	accessPoll  = 250 * time.Millisecond
)

var storageClasses = schema.GroupVersionResource{Group: "storage.k8s.io", Version: "v1", Resource: "storageclasses"}

func (c *checker) poolNamespace(ctx context.Context, use usage) {
	fix := "kubectl guestcluster init --pools " + c.Namespace
	c.require("Namespace opt-in", c.namespace.Labels[guestcluster.EnabledLabel] == "true", c.namespaceErr, "the label "+guestcluster.EnabledLabel+"=true is missing", fix)
	allowed, err := c.controllerCan(ctx, c.to("create", kubeapi.Secrets), c.to("create", kubeapi.RoleBindings))
	c.require("Controller permissions for pools", allowed, err, "it cannot create the objects of instances here", fix)
	for _, spec := range use.specs {
		c.pipelines(ctx, spec)
		c.exposure(ctx, spec)
		c.ifReadable(func() { c.loadBalancer(ctx, spec) })
		c.k3sAPIPort(ctx, spec)
		c.asNotes(func() { c.proxy(ctx, spec) })
		switch spec.Type {
		case v1alpha1.TypeCRC:
			c.virtualization(ctx, spec)
			c.asNotes(func() { c.crcMachines(ctx, spec) })
			c.ifReadable(func() { c.bundleNetworks(ctx) })
		case v1alpha1.TypeHCP:
			c.virtualization(ctx, spec)
			c.accessModes(ctx, spec)
			c.hyperShift(ctx)
			c.ifReadable(func() { c.hostedNetworks(ctx, spec) })
		case v1alpha1.TypeHost:
			c.inventoryExists(spec.Template.Host, use)
		case v1alpha1.TypePod:
			c.podNodes(ctx, use)
			c.enforcedPolicies(ctx, spec.Template.Pod)
		}
		c.inputs(ctx, spec)
	}
	c.ifReadable(func() { c.budget(ctx, use.pools) })
	c.templateSizes(use.pools)
	c.stepPullSecrets(ctx)
	c.ifReadable(func() { c.externalState(ctx, use) })
	for _, inventory := range use.inventories {
		c.inventory(ctx, inventory)
	}
	patience, cancel := context.WithTimeout(ctx, accessDelay)
	defer cancel()
	for _, pool := range use.pools {
		c.poolCondition(c.afterAccess(patience, pool))
		c.apiRestricted(pool)
		c.allowedNamespaces(ctx, &pool)
		c.asNotes(func() { c.leaseLimits(pool) })
		c.patches(pool)
		c.mirrors(ctx, pool, use)
	}
}

// afterAccess waits, until ctx ends, for a pool that reports missing permissions although the controller now has them.
func (c *checker) afterAccess(ctx context.Context, pool v1alpha1.ClusterPool) v1alpha1.ClusterPool {
	stale := func() bool {
		allowed := meta.FindStatusCondition(pool.Status.Conditions, v1alpha1.ConditionProvisioningAllowed)
		return allowed != nil && allowed.Reason == string(v1alpha1.ReasonAccessMissing)
	}
	if !stale() || c.controllerLacks || c.controller.Status.AvailableReplicas == 0 {
		return pool
	}
	// After an error or the timeout, the last status is reported.
	_ = wait.PollUntilContextCancel(ctx, accessPoll, true, func(ctx context.Context) (bool, error) {
		current, err := kubeapi.Get[v1alpha1.ClusterPool](ctx, c.live, kubeapi.Pools, pool.Namespace, pool.Name)
		if err == nil {
			pool = *current
		}
		return !stale(), err
	})
	return pool
}

// poolCondition reports what the controller found, such as an invalid template or an expired bundle.
func (c *checker) poolCondition(pool v1alpha1.ClusterPool) {
	name, fix := "Pool "+pool.Name, "kubectl guestcluster describe pool/"+pool.Name+" -n "+c.Namespace
	allowed := meta.FindStatusCondition(pool.Status.Conditions, v1alpha1.ConditionProvisioningAllowed)
	healthy := meta.FindStatusCondition(pool.Status.Conditions, v1alpha1.ConditionProvisioningHealthy)
	switch {
	case allowed == nil:
		c.add(Unknown, name, "the controller has not reconciled it", "")
	case allowed.Status != metav1.ConditionTrue:
		status := Fail
		if allowed.Reason == string(v1alpha1.ReasonBundleNotReady) {
			status = Warn
		}
		c.add(status, name, allowed.Reason+": "+allowed.Message, fix)
	case healthy != nil && healthy.Status == metav1.ConditionFalse:
		c.add(Warn, name, healthy.Reason+": "+healthy.Message, fix)
	case poolstate.Problem(&pool) != "":
		c.add(Note, name, poolstate.Problem(&pool), fix)
	case !pool.Spec.Paused:
		c.add(Pass, name, "", "")
	}
	c.paused(name, &pool)
	if valid := meta.FindStatusCondition(pool.Status.Conditions, v1alpha1.ConditionSchedulesValid); valid != nil {
		c.require("Schedules of "+pool.Name, valid.Status == metav1.ConditionTrue, nil, valid.Message, "kubectl edit clusterpool "+pool.Name+" -n "+c.Namespace)
	}
}

// paused only adds a note, because the pool's owner chose it.
func (c *checker) paused(name string, pool *v1alpha1.ClusterPool) {
	if pool.Spec.Paused {
		c.add(Note, name, "Paused: it creates no instances, so leases wait once its spares are taken",
			"kubectl patch clusterpool "+pool.Name+" -n "+pool.Namespace+` --type=merge -p '{"spec":{"paused":false}}'`)
	}
}

// leaseLimits reports a pool that other namespaces may use without a limit on the length or number of their leases.
func (c *checker) leaseLimits(pool v1alpha1.ClusterPool) {
	if pool.Spec.AllowedNamespaces == nil {
		return
	}
	limits := cmp.Or(pool.Spec.Lease, &v1alpha1.LeasePolicy{})
	patch := "kubectl patch clusterpool " + pool.Name + " -n " + c.Namespace + " --type=merge -p "
	c.recommend("Lease length of "+pool.Name, limits.MaxTTL != nil, nil,
		"the pool is shared, and a lease can keep its cluster for ever; set lease.maxTTL, which also caps current leases",
		patch+`'{"spec":{"lease":{"maxTTL":"DURATION"}}}'`)
	c.recommend("Leases per namespace of "+pool.Name, limits.MaxPerNamespace > 0, nil,
		"the pool is shared, and one namespace can take all its clusters; set lease.maxPerNamespace",
		patch+`'{"spec":{"lease":{"maxPerNamespace":NUMBER}}}'`)
}

// preparesBundle is true for crc unless the template brings its own disk.
func preparesBundle(spec v1alpha1.ClusterPoolSpec) bool {
	return spec.Type == v1alpha1.TypeCRC && (spec.Template.CRCVersion != "" || spec.Template.ReleaseImage == "")
}

func (c *checker) virtualization(ctx context.Context, spec v1alpha1.ClusterPoolSpec) {
	err := c.served(ctx, topology.VirtualMachines, topology.VirtualMachineInstances, topology.DataVolumes)
	if c.require("KubeVirt and CDI", true, err, "their APIs are not served; install OpenShift Virtualization, or KubeVirt and CDI", "") {
		c.ifReadable(func() {
			c.operatorAvailable(ctx, "KubeVirt", kubeVirts)
			c.operatorAvailable(ctx, "CDI", cdis)
		})
	}

	c.reclaimPolicy(ctx, spec)
	if class := c.diskClass(ctx, spec); class != "" {
		c.require("StorageClass "+class, true, c.exists(ctx, storageClasses, "", class), "it does not exist; correct storageClassName", "kubectl get storageclasses")
		return
	}
	classes, err := kubeapi.List[metav1.PartialObjectMetadata](ctx, c.client, storageClasses, "", "")
	found := slices.ContainsFunc(classes.Items, func(class metav1.PartialObjectMetadata) bool {
		// The default for virtualization does not apply to the etcd of a hosted cluster.
		forDisks := spec.Type == v1alpha1.TypeCRC && class.Annotations[isVirtDefault] == "true"
		return forDisks || class.Annotations[isDefault] == "true"
	})
	c.require("Default StorageClass", found, err, "there is none; set template.storageClassName, or choose a default for the whole cluster",
		"kubectl annotate --overwrite storageclass CLASS "+isDefault+"=true")
}

// diskClass is the StorageClass of a pool's disks, or empty for the default.
func (c *checker) diskClass(ctx context.Context, spec v1alpha1.ClusterPoolSpec) string {
	name := spec.Template.Bundle(spec.Type)
	if spec.Template.StorageClassName != "" || name == "" {
		return spec.Template.StorageClassName
	}
	// A clone inherits the class of its bundle. Without a readable bundle, assume the default.
	bundle, _ := kubeapi.Get[v1alpha1.CRCBundle](ctx, c.client, kubeapi.Bundles, "", name)
	return bundle.Spec.StorageClassName
}

func (c *checker) hyperShift(ctx context.Context) {
	err := c.served(ctx, topology.HostedClusters, topology.NodePools)
	if c.require("HyperShift", true, err, "its API is not served; install "+topology.Of(v1alpha1.TypeHCP).Operator, "") {
		c.ifReadable(func() { c.hyperShiftOperator(ctx) })
	}
	problem := plan.HostedNamespaceProblem(c.Namespace)
	c.require("Namespace name", problem == "", nil, problem, "kubectl guestcluster init --pools SHORTER_NAME")
	allowed, err := c.controllerCan(ctx, permission{Verb: "create", Group: routes.Group, Resource: routes.Resource})
	c.require("Controller permissions for hosted Routes", allowed, err,
		"it cannot create Routes beside hosted control planes; the fix applies to all namespaces", bindController("guestcluster-hosted-routes"))
}

func (c *checker) inventoryExists(template *v1alpha1.HostTemplate, use usage) {
	name := "HostInventory"
	if template != nil {
		name += " " + template.InventoryRef.Name
	}
	found := slices.ContainsFunc(use.inventories, func(v v1alpha1.HostInventory) bool { return template == nil || v.Name == template.InventoryRef.Name })
	c.require(name, found, use.inventoriesErr, "it does not exist in this namespace", "kubectl apply -f FILE -n "+c.Namespace)
}

func (c *checker) inventory(ctx context.Context, v v1alpha1.HostInventory) {
	c.pipeline(ctx, guestcluster.SystemNamespace, "check-hosts", installCommand)
	c.pipeline(ctx, guestcluster.SystemNamespace, "reset-host", installCommand)
	c.sshCredentials(ctx, v.Spec)
	c.hosts(v)
}

func (c *checker) hosts(v v1alpha1.HostInventory) {
	if ready := meta.FindStatusCondition(v.Status.Conditions, v1alpha1.ConditionReady); ready != nil && ready.Status == metav1.ConditionFalse {
		c.recommend("Hosts of "+v.Name, false, nil, printable.Line(ready.Reason+": "+ready.Message), "kubectl describe hostinventory -n "+c.Namespace+" "+v.Name)
		return
	}
	c.recommend("Hosts of "+v.Name, v.Status.UnavailableHosts+v.Status.QuarantinedHosts == 0, nil,
		"some are unavailable, quarantined or drained; read the causes, then repeat this without --dry-run, or use uncordon",
		"kubectl guestcluster recover --all -n "+c.Namespace+" --dry-run")
}
