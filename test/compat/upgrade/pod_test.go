//go:build e2e

package upgrade

import (
	"slices"
	"strings"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/rigtest"
)

// budgetOfOneNode has the cores of one node in examples/pod/pool.yaml.
const budgetOfOneNode = `{apiVersion: v1, kind: ResourceQuota, metadata: {name: budget}, spec: {hard: {requests.guestcluster.opdev.io/cpu: "2"}}}`

// egressRange is reserved for documentation. Nothing connects to it.
const egressRange = "192.0.2.0/24"

// leasedPodClasses lists the PriorityClasses of the pods that an administrator's PodDisruptionBudget selects.
const leasedPodClasses = `{.items[?(@.metadata.labels.guestcluster\.opdev\.io/leased=="true")].spec.priorityClassName}`

// leasedPodClusterAndWaitingSelector keeps a cluster that takes the whole budget, and a lease
// with a selector that waits for it. That lease gets the instance that the release created for it.
func leasedPodClusterAndWaitingSelector(c *cluster) {
	c.applyExample("pod/namespace.yaml", ": "+rigtest.PodExampleNamespace+"\n", ": "+c.pools.Name+"\n")
	c.apply(c.pools.Name, budgetOfOneNode)
	pool, err := c.release.PodPool(c.pools.Name, 0)
	c.must(err)
	pool.Pool.Labels = map[string]string{"tier": "small"}
	pool.Pool.Spec.Template.Labels = map[string]v1alpha1.LabelValue{guestcluster.QueueLabel: "ci"}
	pool.Pool.Spec.Template.Pod.AllowedEgressRanges = &[]string{egressRange}
	pool.Pool.Spec.Template.PriorityClassName = c.createPriorityClass()
	c.createPoolAndLease(&pool.ExamplePool)
	c.onLeasedCluster("job", "create", "namespace", "before-upgrade")
	c.apply(c.ci.Name, `{apiVersion: guestcluster.opdev.io/v1alpha1, kind: ClusterLease, metadata: {name: waiting},
  spec: {poolSelector: {namespace: `+c.pools.Name+`, matchLabels: {tier: small}}}}`)
	second := "ClusterInstance/" + pool.Pool.Name + "-1"
	awaitWaiting := func() {
		c.ci.Await("ClusterLease/waiting", "{.status.poolRef.name} "+leaseReason, pool.Pool.Name+" "+string(v1alpha1.ReasonWaitingForBudget))
		c.pools.Await(second, `{.status.conditions[?(@.type=="Ready")].reason}`, string(v1alpha1.ReasonWaitingForBudget))
	}
	awaitWaiting()
	c.awaitOthers()
	before, instance := c.nodePods(), c.pools.Get(second, uid)
	c.record()

	c.upgrade()
	if after := c.nodePods(); after != before || before == "" {
		c.t.Errorf("the upgrade changed the node pods from %q to %q", before, after)
	}
	c.onLeasedCluster("job", "get", "namespace", "before-upgrade")
	c.pools.Await("Pod", leasedPodClasses, pool.Pool.Spec.Template.PriorityClassName)
	awaitWaiting()
	c.plugin("release", "job")
	c.ci.Await("ClusterLease/waiting", phase+" {.status.instanceRef.uid}", string(v1alpha1.LeaseBound)+" "+instance)
	c.onLeasedCluster("waiting", "create", "namespace", "after-upgrade")
	c.requireQueueAndEgress(second)
	c.pools.Await("Pod", leasedPodClasses, pool.Pool.Spec.Template.PriorityClassName)
	c.plugin("release", "waiting")
	c.pools.Await("ClusterInstance", names, "")
	if left := c.nodePods(); left != "" {
		c.t.Errorf("the instances are gone, but not the node pods: %s", left)
	}
}

// requireQueueAndEgress requires that the current controller has applied the queue label and the
// egress range in the template of the namespace's only instance.
func (c *cluster) requireQueueAndEgress(instance string) {
	c.t.Helper()
	queue := c.pools.Get("PipelineRun/"+c.recordedRunOf(instance), `{.metadata.labels.kueue\.x-k8s\.io/queue-name}`)
	if queue != "ci" {
		c.t.Errorf("the provisioning run is in the queue %q, want ci", queue)
	}
	ranges := c.pools.Get("NetworkPolicy", "{.items[*].spec.egress[*].to[*].ipBlock.cidr}")
	if !slices.Contains(strings.Fields(ranges), egressRange) {
		c.t.Errorf("the nodes may connect to %s, want also %s", ranges, egressRange)
	}
}

// createPriorityClass returns the name of a class with the default priority, which preempts no other scenario's pod.
func (c *cluster) createPriorityClass() string {
	name := c.pools.Name
	c.apply("", "{apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, metadata: {name: "+name+"}, value: 0}")
	c.t.Cleanup(func() { c.kubectl("delete", "priorityclass", name) })
	return name
}

// nodePods lists the UIDs of the node pods and of their containers.
func (c *cluster) nodePods() string {
	return c.kubectl("get", "pods", "--namespace", c.pools.Name, "--selector", guestcluster.NodeLabel,
		"--output=jsonpath={.items[*].metadata.uid}{.items[*].status.containerStatuses[*].containerID}")
}
