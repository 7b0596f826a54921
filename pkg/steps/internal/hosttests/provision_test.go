//go:build e2e

package hosttests_test

import (
	"context"
	"fmt"
	"regexp"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/host/kubeadm"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/steps/internal/sshhost"
	"opdev.io/guestcluster/pkg/steps/step"
	"opdev.io/guestcluster/test/rig/hosts"
)

// webPod serves its client's address at /cgi-bin/peer, and at /cgi-bin/ask?ADDRESS what that server sees of the pod.
func webPod(name, node string, hostNetwork bool, port int) string {
	return fmt.Sprintf(`---
apiVersion: v1
kind: Pod
metadata: {name: %[1]s, labels: {app: %[1]s}}
spec:
  nodeName: %[2]s
  hostNetwork: %[3]t
  containers:
  - name: web
    image: %[5]s
    ports: [{containerPort: %[4]d, hostPort: %[4]d}]
    command:
    - sh
    - -c
    - |
      mkdir -p /tmp/cgi-bin; cd /tmp/cgi-bin
      printf '#!/bin/sh\necho; echo $REMOTE_ADDR' >peer
      printf '#!/bin/sh\necho; timeout 3 wget -qO- http://$QUERY_STRING/cgi-bin/peer 2>&1' >ask
      chmod +x *; exec httpd -f -p 0.0.0.0:%[4]d -h /tmp
---
{"apiVersion": "v1", "kind": "Service", "metadata": {"name": %[1]q}, "spec": {"selector": {"app": %[1]q}, "ports": [{"port": %[4]d}]}}
`, name, node, hostNetwork, port, hosts.WorkloadImage)
}

func newWebCluster(w *world) *cluster {
	c, first, second := newCluster(w), w.hosts[0].Name(), w.hosts[1].Name()
	c.job.Manifests = map[string]string{"web.yaml": webPod("far", first, false, 80) + webPod("outside", first, true, 81) + webPod("near", second, false, 80)}
	return c
}

// checkPodNetwork calls the worker's pod at its host port, and has it call others.
func (c *cluster) checkPodNetwork() {
	c.t.Helper()
	worker := c.hosts[1].IPv4()
	for server, source := range map[string]string{"far": "10.245.1.", "near.default": "10.245.1.1\n", c.hosts[0].IPv4() + ":81": worker} {
		c.eventually(func(ctx context.Context) error {
			seen, err := c.hosts[0].Run(ctx, "curl -sSm 5 'http://"+worker+"/cgi-bin/ask?"+server+"'")
			if err == nil && !strings.HasPrefix(seen, source) {
				return fmt.Errorf("%s sees the pod as %q, want %q; warnings:\n%s", server, seen, source, c.warnings(ctx))
			}
			return err
		})
	}
}

func (c *cluster) checkNodes(taints ...int) {
	c.t.Helper()
	nodes := c.client().Nodes()
	for i, n := range c.job.Nodes {
		node, err := nodes.Get(c.ctx, n.Name, metav1.GetOptions{})
		c.must(err)
		c.equal("provider ID", strings.ReplaceAll(node.Spec.ProviderID, "-", ""), "guestcluster://"+n.MachineID)
		c.equal("pod CIDR", node.Spec.PodCIDR, fmt.Sprintf("10.245.%d.0/24", i))
		// The node controller removes its not-ready taints some seconds after a Node is Ready.
		c.eventually(func(ctx context.Context) error {
			node, err := nodes.Get(ctx, n.Name, metav1.GetOptions{})
			if err == nil && len(node.Spec.Taints) != taints[i] {
				return fmt.Errorf("%s has the taints %v", n.Name, node.Spec.Taints)
			}
			return err
		})
	}
}

// checkAddonsAreUpgradable reads the configuration from which kubeadm upgrade learns which add-ons exist.
func (c *cluster) checkAddonsAreUpgradable() {
	c.t.Helper()
	stored, err := c.client().ConfigMaps("kube-system").Get(c.ctx, "kubeadm-config", metav1.GetOptions{})
	c.must(err)
	if text := stored.Data["ClusterConfiguration"]; text == "" || strings.Contains(text, "disabled: true") {
		c.t.Errorf("kubeadm-config has the ClusterConfiguration %q", text)
	}
}

func (c *cluster) checkNoCredentialsRemain(token string) {
	c.t.Helper()
	secrets, err := c.client().Secrets("kube-system").List(c.ctx, metav1.ListOptions{})
	c.must(err)
	c.equal("Secrets in kube-system", fmt.Sprint(len(secrets.Items)), "0")
	secret := token[len(token)-16:]
	credential := regexp.MustCompile(`\b[a-z0-9]{6}\.[a-z0-9]{16}\b|PRIVATE KEY|LS0tLS1CRUdJTi|` + secret)
	c.equal("in the step's log", credential.FindString(c.log.String()), "")
	for i := range c.hosts {
		logs := c.sh(i, "journalctl --output=export; cat "+sshhost.WorkDir+"/kubeadm.log")
		if !strings.Contains(logs, "COMMAND=") {
			c.t.Error("the journal does not record sudo's command lines")
		}
		c.equal("in the host's logs", credential.FindString(logs), "")
		c.equal("files with the token", c.sh(i, "grep -rlF "+secret+" /etc /run/guestcluster /var/lib/guestcluster /var/log /tmp || true"), "")
	}
}

func TestProvisionResetProvision(t *testing.T) {
	w := newWorld(t, 40, 41)
	c := newWebCluster(w)
	c.must(<-c.start(c.ctx))
	c.checkNodes(1, 0)
	c.checkPodNetwork()
	c.checkAddonsAreUpgradable()

	t.Log("the pod network survives a reboot")
	c.reboot(1)
	c.checkPodNetwork()
	t.Log("another attempt keeps the finished cluster")
	const identity = "sha256sum /etc/kubernetes/pki/ca.crt /var/lib/kubelet/pki/kubelet-client-current.pem"
	before := c.sh(1, identity)
	c.must(<-c.start(c.ctx, "--parallel=1"))
	c.equal("the worker's certificates", c.sh(1, identity), before)

	tampered := sshhost.CacheDir + "/" + c.sh(1, "sha256sum </usr/local/bin/kubeadm | cut -c-64")
	c.sh(1, "test -f "+tampered+"; echo 'exit 1' >"+tampered)
	const downloadTimes = "stat -c '%n %i %w' " + sshhost.CacheDir + "/*"
	before = c.sh(0, downloadTimes)
	c.release()

	c = newWebCluster(w)
	token := c.provisionWithFaults()
	c.equal("the intact cache", c.sh(0, downloadTimes), before)
	c.sh(1, "cmp /usr/local/bin/kubeadm "+tampered+"; kubeadm version")
	c.checkNodes(1, 0)
	c.checkPodNetwork()
	c.checkNoCredentialsRemain(token)
	c.release()
}

// provisionWithFaults returns the join token.
func (c *cluster) provisionWithFaults() string {
	ctx, kill := context.WithCancel(c.ctx)
	defer kill()
	done := c.start(ctx)
	c.await(0, "[[ -e /run/guestcluster/install.unit/run ]]")
	c.t.Log("SSH cut during the installation")
	c.cutSSH()
	c.await(0, "[[ -e "+sshhost.WorkDir+"/kubeadm.started ]]")
	c.t.Log("step killed during init")
	kill()
	if err := <-done; step.ExitCode(err) != step.ExitInterrupted {
		c.t.Fatalf("the killed step returned %v", err)
	}
	// A join is short, so the worker holds it open until the power cut.
	c.wrapKubeadm(1, `[ $1 != join ] || { touch /run/joined; sleep 600; }`)
	done = c.start(c.ctx)
	c.await(0, "[[ -d /var/lib/etcd/member ]]")
	c.t.Log("power cut during init")
	c.reboot(0)
	c.await(0, "[[ -e "+sshhost.WorkDir+"/kubeadm.finished ]]")
	c.await(1, "[[ -e /run/joined ]]")
	token := c.sh(1, "grep token: "+kubeadm.DiscoveryFile)
	c.t.Log("power cut during join")
	c.reboot(1)
	c.must(<-done)
	return token
}

// ownNetwork has its custom resource before the CRD, and a DaemonSet that configures a network plugin.
const ownNetwork = `{"apiVersion": "net.test/v1", "kind": "Fabric", "metadata": {"name": "main", "uid": "11111111-2222-3333-4444-555555555555", "resourceVersion": "7"}}
---
apiVersion: v1
kind: List
items:
- apiVersion: apiextensions.k8s.io/v1
  kind: CustomResourceDefinition
  metadata: {name: fabrics.net.test}
  spec:
    group: net.test
    scope: Cluster
    names: {kind: Fabric, plural: fabrics}
    versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]
- apiVersion: apps/v1
  kind: DaemonSet
  metadata: {name: network, namespace: kube-system}
  spec:
    selector: {matchLabels: {app: network}}
    template:
      metadata: {labels: {app: network}}
      spec:
        hostNetwork: true
        tolerations: [{operator: Exists}]
        volumes: [{name: cni, hostPath: {path: /etc/cni/net.d}}]
        containers:
        - name: configure
          image: ` + hosts.WorkloadImage + `
          volumeMounts: [{name: cni, mountPath: /cni}]
          command: [sh, -c, 'echo "$0" >/cni/own.conf; sleep 3600']
          args: ['{"cniVersion": "1.0.0", "name": "own", "type": "bridge", "isGateway": true,
            "ipam": {"type": "host-local", "subnet": "10.245.0.0/24", "routes": [{"dst": "0.0.0.0/0"}]}}']
`

func TestProvisionOneHostWithItsOwnNetwork(t *testing.T) {
	c := newCluster(newWorld(t, 42))
	c.sh(0, "mkdir -p /var/lib/etcd/lost+found")
	c.job.Nodes[0].Name, c.job.Nodes[0].Address = "not-the-hostname", c.hosts[0].IPv6()
	c.job.Template.CNI, c.job.Template.ControlPlaneEndpoint = v1alpha1.HostCNINone, c.hosts[0].DNSName()
	c.job.Template.KubeadmPatches += "---\nkind: ClusterConfiguration\nnetworking: {dnsDomain: ci.test}" +
		"\n---\napiVersion: kubeadm.k8s.io/v1beta3\nkind: ClusterConfiguration\nmetadata: {name: config}\napiServer: {extraArgs: {v: 1}, timeoutForControlPlane: 9m}"
	c.pullThroughMirror()
	c.job.Manifests = map[string]string{"network.yaml": "\ufeff" + strings.ReplaceAll(ownNetwork, "\n", "\r\n")}
	c.must(<-c.start(c.ctx))
	c.checkNodes(0)
	c.equal("pod networks", c.sh(0, "ls /etc/cni/net.d"), "own.conf")
	c.sh(0, "grep -e --v=1 /etc/kubernetes/manifests/kube-apiserver.yaml")
	c.must(c.client().RESTClient().Get().AbsPath("/apis/net.test/v1/fabrics/main").Do(c.ctx).Error())

	if err := <-c.start(c.ctx, "--instance-uid=another"); step.ExitCode(err) != step.ExitUser {
		t.Errorf("another instance's Secret: %v", err)
	}
	c.job.Manifests["typo.yaml"] = "{apiVersion: v1, kind: ConfigMap, metadata: {name: a}, dta: {}}"
	if err := <-c.start(c.ctx); step.ExitCode(err) != step.ExitUser || !strings.Contains(err.Error(), "typo.yaml") {
		t.Errorf("a misspelled field: %v", err)
	}
	c.release()
}
