package cluster

import (
	"context"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

const (
	podDelay = 2 * time.Second
	// aggregatedAPI exists only while it is unavailable, because nothing here can serve it.
	aggregatedAPI = "v1.apps.openshift.io"
)

// workloads maps namespaces to the Deployments that represent all operators.
var workloads = map[string]string{
	mcoNamespace: "machine-config-operator", ingressOperator: "ingress-operator", "openshift-authentication-operator": "authentication-operator",
}

// addWorkloads parks Deployments that claim to be available and have no pods.
// Upstream: crc-org/snc, createdisk.sh, deletes pods directly from etcd.
func addWorkloads(add adder) {
	for namespace, name := range workloads {
		add(deployments, "Deployment", namespace, name, literal(`{status: {replicas: 1, readyReplicas: 1, availableReplicas: 1},
			spec: {selector: {matchLabels: {app: %[1]s}}, template: {metadata: {labels: {app: %[1]s}}, spec: {containers: [{name: operator, image: %[1]s}]}}}}`, name))
	}
}

// inPod holds a loop back until pods run. Until then its objects keep the status of the previous boot.
func (c *Cluster) inPod(do func(context.Context) error) func(context.Context) error {
	return func(ctx context.Context) error {
		if c.now().podsAt.IsZero() {
			return nil
		}
		return do(ctx)
	}
}

// syncWorkloads starts the pods a while after the node is Ready.
func (c *Cluster) syncWorkloads() func(context.Context) error {
	registered := false
	return func(ctx context.Context) error {
		if !registered {
			err := c.api.create(ctx, apiServices, "", literal(`{apiVersion: apiregistration.k8s.io/v1, kind: APIService, metadata: {name: %s},
				spec: {group: apps.openshift.io, version: v1, groupPriorityMinimum: 9900, versionPriority: 15, service: {namespace: openshift-apiserver, name: api}}}`, aggregatedAPI))
			registered = err == nil
			return err
		}
		if s := c.now(); !s.podsAt.IsZero() || s.readyAt.IsZero() || time.Since(s.readyAt) < podDelay {
			return nil
		}
		return c.startPods(ctx)
	}
}

func (c *Cluster) startPods(ctx context.Context) error {
	// The network operator runs first: the others need the pod network.
	if err := c.syncProxy(ctx); err != nil {
		return err
	}
	for namespace, name := range workloads {
		pod := literal(`{apiVersion: v1, kind: Pod, metadata: {name: %[1]s, labels: {app: %[1]s}}, spec: {containers: [{name: operator, image: %[1]s}]}}`, name)
		if err := c.api.create(ctx, pods, namespace, pod); err != nil {
			return err
		}
		status := literal(`{status: {phase: Running, conditions: [{type: Ready, status: "True"}],
			containerStatuses: [{name: operator, ready: true, state: {running: {startedAt: %q}}}]}}`, time.Now().UTC().Format(time.RFC3339))
		if err := c.api.patch(ctx, pods, namespace, name, status, "status"); err != nil {
			return err
		}
	}
	if err := c.api.Resource(apiServices).Delete(ctx, aggregatedAPI, metav1.DeleteOptions{}); err != nil && !apierrors.IsNotFound(err) {
		return err
	}
	c.logf("operators: pods started")
	c.set(func(s *state) { s.podsAt = time.Now() })
	return nil
}
