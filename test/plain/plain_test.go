//go:build e2e

package plain

import (
	"regexp"
	"strings"
	"testing"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/rigtest"
)

const retry = "for _ in $(seq 150); do %s && break; sleep 2; done"

func TestPlainKubernetes(t *testing.T) {
	c := plainCluster(t)
	c.Coschedule(t, "workspaces")
	for name, test := range map[string]func(*testing.T){
		"custom": c.custom, "run": c.run, "crc": c.crc, "host": c.host, "NodePort": c.nodePort, "LoadBalancer": c.loadBalancer,
		"setup": c.setup, "cloud": c.cloud,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t)
		})
	}
}

// custom also follows the plugin's instructions for port forwarding.
func (c cluster) custom(t *testing.T) {
	c.applyExample(t, "custom-topology/pool.yaml")
	i := c.lease(t, namespace, "demo-pool", v1alpha1.ExposureClusterIP)
	c.useInPod(t, i)
	_, hint := c.kubectl(t, i)
	advice := regexp.MustCompile(`Connect: +kubectl guestcluster (run .*)`).FindStringSubmatch(hint)
	if advice == nil {
		t.Fatalf("no instructions in %q", hint)
	}
	c.sh(t, "$0 %s", advice[1])
	contains(t, c.sh(t, "$0 %s", strings.Replace(advice[1], "get nodes", "get namespaces", 1)), "Forwarding", "from-ci")
}

func (c cluster) run(t *testing.T) {
	c.applyExample(t, "custom-topology/pool.yaml", "demo-pool", "laptop")
	contains(t, c.sh(t, `timeout 10m $0 run -n %s --pool laptop -- sh -c 'kubectl create namespace from-laptop && kubectl get namespaces'`,
		namespace), "Forwarding 127.0.0.1:", "from-laptop created", "kube-system")
}

func (c cluster) setup(t *testing.T) {
	c.applyExample(t, "setup/test-data.yaml", ": clusters}", ": "+namespace+"}")
	t.Cleanup(func() { c.sh(t, "kubectl -n %s delete clusterpool test-data-pool --timeout=5m", namespace) })
	const writer = "kubectl get configmap test-data -o jsonpath='user {.data.writer}'"
	contains(t, c.sh(t, "timeout 10m $0 run -n %s --pool test-data-pool -- %s", namespace, writer), "user 65534")
}

func (c cluster) cloud(t *testing.T) {
	for _, file := range []string{"cloud", "cloud-tasks", "tasks", "create-cloud-cluster", "delete-cloud-cluster", "pool"} {
		c.applyExample(t, "external-cluster/"+file+".yaml", ": clusters}", ": "+namespace+"}")
	}
	const clusters = "kubectl -n " + namespace + " get pods,services -l example.com/cloud-id"
	t.Cleanup(func() { contains(t, c.sh(t, clusters), "No resources found") })
	c.useInPod(t, c.lease(t, namespace, "cloud-pool", v1alpha1.ExposureExternal))
	contains(t, c.sh(t, clusters), "pod/c-")
}

func (c cluster) crc(t *testing.T) {
	bundle := v1alpha1.BundleName("4.22.14", "")
	c.sh(t, "kubectl delete crcbundle %s --ignore-not-found --timeout=3m", bundle)
	must(t, c.ApplyText(t.Context(), namespace, rigtest.PullSecret("pull-secret")))
	c.applyExample(t, "crc/namespace.yaml")
	c.applyExample(t, "crc/pool.yaml")
	c.useInPod(t, c.lease(t, namespace, "crc-pool", v1alpha1.ExposureClusterIP))
	contains(t, c.sh(t, `volume=$(kubectl -n guestcluster-bundles get pvc %s -o jsonpath={.spec.volumeName})
		stat -c 'group %%g' $(kubectl get pv $volume -o jsonpath={.spec.local.path})/disk.img`, bundle), "group 107\n")
}

func (c cluster) host(t *testing.T) {
	pool, err := c.HostPool("plain-hosts", 98)
	must(t, err)
	pool.Pool.Spec.MinSize, pool.Pool.Spec.WarmSpares = 0, 0
	t.Cleanup(func() { must(t, pool.Stop(t.Context())) })
	must(t, pool.Start(t.Context()))
	i := c.lease(t, pool.Namespace, pool.Pool.Name, v1alpha1.ExposureClusterIP)
	c.useInPod(t, i)
	_, hint := c.kubectl(t, i)
	contains(t, hint, "NodePort or LoadBalancer")
}

func (c cluster) nodePort(t *testing.T) {
	c.applyExample(t, "exposure/node-port.yaml")
	i := c.lease(t, namespace, "node-port", v1alpha1.ExposureNodePort)
	kubectl, _ := c.kubectl(t, i)
	c.sh(t, "%s create namespace before", kubectl)
	c.sh(t, "kubectl -n %[1]s delete service %[2]s; kubectl -n %[1]s wait --for=create service/%[2]s --timeout=5m", namespace, i.DerivedName())
	contains(t, c.sh(t, retry, kubectl+" get namespaces -o name"), "namespace/before")
}

// loadBalancer: pods are within the source ranges, and the node is not.
func (c cluster) loadBalancer(t *testing.T) {
	c.applyExample(t, "exposure/load-balancer.yaml")
	i := c.lease(t, namespace, "load-balancer", v1alpha1.ExposureLoadBalancer)
	contains(t, i.Status.APIEndpoint, "https://10.89.")
	c.useInPod(t, i)
	kubectl, _ := c.kubectl(t, i)
	contains(t, c.sh(t, "! %s get --raw /version", kubectl), "Unable to connect")
}
