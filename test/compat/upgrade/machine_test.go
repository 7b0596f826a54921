//go:build e2e

package upgrade

import (
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/rig/hosts"
)

const (
	ownerCRDs            = "test/compat/stored/testdata/owner-crds.yaml"
	bootstrapped         = `{.status.conditions[?(@.type=="Bootstrapped")]`
	clusterConfiguration = `apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
controlPlaneEndpoint: "%s"
kubernetesVersion: %s
imageRepository: ` + hosts.ImageRepository + `
networking: {serviceSubnet: ` + hosts.ServiceCIDR + `}
`
	cloudConfig = `#cloud-config
write_files:
- {path: /run/kubeadm/kubeadm.yaml, content: %q}
- {path: /etc/owner.conf, content: machine}
- path: /etc/systemd/system/etcd-directory.service
  content: |
    [Service]
    Type=oneshot
    RemainAfterExit=yes
    ExecStart=mount --mkdir --bind /srv/etcd /var/lib/etcd
    ExecStop=umount /var/lib/etcd
users: [{name: owner, ssh_authorized_keys: [ssh-ed25519 AAAA machine]}]
runcmd:
- systemctl start etcd-directory
- kubeadm init --config /run/kubeadm/kubeadm.yaml --skip-phases=addon && touch /run/cluster-api/bootstrap-success.complete
- install -D /etc/kubernetes/admin.conf /root/.kube/config
`
	// createEtcdDirectory runs before the claim, because a reset deletes only etcd's files there.
	createEtcdDirectory = "install -d -m 700 /srv/etcd"
)

// runningAndFailedMachines keeps an SSHMachine that runs a control plane behind its SSHCluster's Route, and a
// free Host on which another has failed. The test does the part of Cluster API's controllers.
func runningAndFailedMachines(c *cluster) {
	pool := c.startHosts(96, 97)
	c.installOwnerCRDs()
	c.pools.CreateOwner("Cluster", "workload", "{infrastructureRef: {kind: SSHCluster, name: workload}}")
	endpoint := c.pools.AwaitChange("SSHCluster/workload", "{.spec.controlPlaneEndpoint.host}", "")
	c.pools.Patch("Cluster/workload", "{spec: {controlPlaneEndpoint: {host: "+endpoint+", port: 443}}, status: {initialization: {infrastructureProvisioned: true}}}")
	failed, host := c.failMachine(), pool.Machines[0]
	if failed == c.hostOf(pool, 0) {
		host = pool.Machines[1]
	}
	requireOwnerFiles := c.setUpAsOwner(host)
	kubeconfig := c.startControlPlane(host, endpoint+":443")
	c.awaitOthers()
	c.recheck(failed)
	before := c.sh(host, hostState)
	c.record()
	c.recordHost(pool, host, ownerSetup+"\n"+createEtcdDirectory)

	c.upgrade()
	c.requireUntouched(host, before)
	node := c.withKubeconfig(kubeconfig, "get", "nodes", "-o", "jsonpath={.items[*].spec.providerID}")
	if want := c.pools.Get("SSHMachine/workload", "{.spec.providerID}"); node != want {
		c.t.Errorf("the Node has providerID %q, want %q", node, want)
	}
	c.sh(host, "ls /srv/etcd/member/snap/db /root/.kube/config")
	c.pools.RollOut(func() { c.awaitClean(pool) })
	if left := c.sh(host, "find /srv/etcd /root/.kube -type f"); left != "" {
		c.t.Errorf("the reset has left %s", left)
	}
	requireOwnerFiles()
	c.pools.RequireFailedHostAvoided(failed, hosts.KubernetesVersion)
	c.pools.DeleteMachine("next", func() { c.awaitClean(pool) })
}

// startControlPlane provisions the Machine workload on the host that it will get, and returns its cluster's kubeconfig.
func (c *cluster) startControlPlane(host hosts.Host, endpoint string) string {
	c.sh(host, createEtcdDirectory)
	c.createValue("bootstrap-data", bootstrapData(endpoint))
	c.pools.CreateOwner("Machine", "workload",
		"{clusterName: workload, version: "+hosts.KubernetesVersion+", bootstrap: {dataSecretName: bootstrap-data}}")
	if c.pools.AwaitChange("SSHMachine/workload", bootstrapped+".status}", "") != "True" {
		c.t.Fatal(c.pools.Get("SSHMachine/workload", bootstrapped+".message}"))
	}
	kubeconfig := c.sh(host, "cat /etc/kubernetes/admin.conf")
	c.createValue("workload-kubeconfig", kubeconfig)
	c.pools.Patch("Cluster/workload", "status: {initialization: {controlPlaneInitialized: true}}")
	c.pools.Await("SSHMachine/workload", "{.status.initialization.provisioned}", "true")
	return kubeconfig
}

// installOwnerCRDs fails if Cluster API itself is installed, and deletes only its own CRDs.
func (c *cluster) installOwnerCRDs() {
	deleteCRDs := func() { c.kubectl("delete", "crds", "--selector=guestcluster.opdev.io/test=upgrade", "--timeout=5m") }
	deleteCRDs()
	c.t.Cleanup(func() {
		deleteCRDs()
		c.kubectl("delete", "sshmachines,sshclusters", "--all", "--namespace", c.pools.Name, "--timeout=5m")
	})
	c.kubectl("create", "--filename", ownerCRDs)
	c.kubectl("wait", "--for=condition=Established", "--filename", ownerCRDs)
}

// failMachine deletes a Machine whose bootstrap has failed, and returns its Host after the reset.
func (c *cluster) failMachine() (host string) {
	host = c.pools.CreateFailingMachine("failed", hosts.KubernetesVersion)
	c.pools.Await("SSHMachine/failed", bootstrapped+".status}", "False")
	c.pools.DeleteMachine("failed", func() { c.pools.Await(host, phase, string(v1alpha1.HostAvailable)) })
	c.pools.Await(host, "{.status.lastMachine.failedBootstraps}", "1")
	return host
}

// recheck postpones the periodic check of a free Host, whose run would count as a change by the upgrade.
func (c *cluster) recheck(host string) {
	const check = "{.status.lastCheck.id}"
	last := c.pools.Get(host, check)
	c.pools.Patch(host, "metadata: {annotations: {"+guestcluster.RecheckAnnotation+": now}}")
	c.pools.AwaitChange(host, check, last)
	c.pools.AwaitChange(host, check, "") // The annotation first clears the last check.
	c.pools.Await(host, phase, string(v1alpha1.HostAvailable))
	c.pools.Await("PipelineRun", `{.items[?(@.metadata.ownerReferences[0].kind=="HostInventory")].kind}`, "")
}

func (c *cluster) createValue(name, value string) {
	_, err := c.head.Kube.CoreV1().Secrets(c.pools.Name).Create(c.t.Context(),
		&corev1.Secret{ObjectMeta: metav1.ObjectMeta{Name: name}, Type: "cluster.x-k8s.io/secret", StringData: map[string]string{"value": value}}, metav1.CreateOptions{})
	c.must(err)
}

func bootstrapData(endpoint string) string {
	documents := slices.DeleteFunc(slices.Clone(hosts.KubeadmPatches), func(patch string) bool { return strings.Contains(patch, "JoinConfiguration") })
	documents = append(documents, fmt.Sprintf(clusterConfiguration, endpoint, hosts.KubernetesVersion))
	return fmt.Sprintf(cloudConfig, strings.Join(documents, "---\n"))
}
