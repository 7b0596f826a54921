package capi

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/rig/hosts"
	"opdev.io/guestcluster/test/rigtest"
)

// Name is the name of the Cluster.
const Name = "demo"

// Timeout bounds each wait on a busy machine.
const Timeout = 10 * time.Minute

// Cluster is cluster-template.yaml on the inventory of Pool, whose ClusterPool is not created.
type Cluster struct {
	Rig  *rigtest.Rig
	Pool *rigtest.HostPool
	Log  func(string)
	// Flavor selects another template.
	Flavor string
	// Exposure is the type of the SSHCluster's endpoint; empty for the default.
	Exposure v1alpha1.ExposureType
	// Kubeconfig is set by Connect.
	Kubeconfig []byte

	logged map[string]string
}

// Run runs kubectl or clusterctl in the cluster's namespace on the management cluster.
func (c *Cluster) Run(ctx context.Context, command ...string) (string, error) {
	return c.Rig.Exec(ctx, "", append(command, "--namespace="+c.Pool.Namespace)...)
}

// StartHosts deletes what an earlier run left and waits for new hosts. Call Stop even if it fails.
func (c *Cluster) StartHosts(ctx context.Context) error {
	if err := c.Delete(ctx); err != nil {
		return err
	}
	return c.Pool.StartInventory(ctx)
}

// Stop deletes the cluster, the hosts and the namespace. It also works after ctx is cancelled.
func (c *Cluster) Stop(ctx context.Context) error {
	ctx = context.WithoutCancel(ctx)
	if err := errors.Join(c.Delete(ctx), c.Pool.Stop(ctx)); err != nil {
		return err
	}
	_, err := c.Run(ctx, "kubectl", "wait", "namespace/"+c.Pool.Namespace, "--for=delete", "--timeout="+Timeout.String())
	return err
}

// Create applies the output of clusterctl generate cluster: one control plane and
// one worker, unless variables (NAME=VALUE) say otherwise.
func (c *Cluster) Create(ctx context.Context, variables ...string) error {
	defaults := []string{"env", "CONTROL_PLANE_HOST_SELECTOR={matchLabels: {role: control-plane}}", "WORKER_MACHINE_COUNT=1"}
	command := slices.Concat(defaults, Variables(c.Pool), variables)
	generated, err := c.Rig.Exec(ctx, "", append(command, "clusterctl", "generate", "cluster", Name, "--flavor="+c.Flavor,
		"--target-namespace="+c.Pool.Namespace, "--kubernetes-version="+hosts.KubernetesVersion)...)
	if err != nil {
		return err
	}
	patches := ""
	if c.Exposure != "" {
		patches = fmt.Sprintf("- target: {kind: SSHCluster}\n  patch: |\n    - {op: add, path: /spec/exposure, value: {type: %s}}\n", c.Exposure)
	}
	manifests, err := ForTestHosts(ctx, c.Rig, generated, patches)
	if err != nil {
		return err
	}
	return c.Rig.ApplyText(ctx, c.Pool.Namespace, manifests)
}

// Connect waits for the first control plane, reads the kubeconfig and installs the pod network.
func (c *Cluster) Connect(ctx context.Context) error {
	if _, err := c.Wait(ctx, "the first Node", func(all []Machine) bool { return len(all) > 0 && all[0].Status.NodeRef.Name != "" }); err != nil {
		return err
	}
	kubeconfig, err := c.Run(ctx, "clusterctl", "get", "kubeconfig", Name)
	if err != nil {
		return err
	}
	c.Kubeconfig = []byte(kubeconfig)
	_, err = c.Pool.Kubectl(ctx, c.Kubeconfig, PodNetwork, "apply", "--filename=-")
	return err
}

// Describe returns clusterctl's description once the Cluster is Available.
func (c *Cluster) Describe(ctx context.Context) (string, error) {
	if _, err := c.Run(ctx, "kubectl", "wait", "cluster/"+Name, "--for=condition=Available", "--timeout="+Timeout.String()); err != nil {
		return "", err
	}
	return c.Run(ctx, "clusterctl", "describe", "cluster", Name, "--echo")
}

// Delete deletes the Cluster, if there is one, and waits for the end.
func (c *Cluster) Delete(ctx context.Context) error {
	clusters := c.Rig.Dynamic.Resource(core.WithResource("clusters")).Namespace(c.Pool.Namespace)
	if err := clusters.Delete(ctx, Name, metav1.DeleteOptions{}); err != nil && !apierrors.IsNotFound(err) {
		return err
	}
	return rigtest.Wait(ctx, "deletion of the Cluster", Timeout, func(ctx context.Context) (bool, string, error) {
		if _, err := clusters.Get(ctx, Name, metav1.GetOptions{}); apierrors.IsNotFound(err) {
			return true, "", nil
		}
		left, err := c.Machines(ctx)
		return false, fmt.Sprint(left), err
	})
}
