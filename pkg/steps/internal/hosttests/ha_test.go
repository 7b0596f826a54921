//go:build e2e

package hosttests_test

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/internal/host/kubeadm"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/steps/internal/sshhost"
	"opdev.io/guestcluster/pkg/steps/step"
	"opdev.io/guestcluster/test/rig/hosts"
)

const (
	progressPath = "/api/v1/namespaces/" + namespace + "/configmaps/guest-progress"
	listMembers  = `(cd /etc/kubernetes/pki/etcd && curl -sSm 5 --cacert ca.crt --cert peer.crt --key peer.key -d {} https://127.0.0.1:2379/v3/cluster/member/list)`
)

// newHACluster has three control planes behind a load balancer, which also serves as the Route.
func newHACluster(w *world, mode v1alpha1.HostBootstrapMode) *cluster {
	c := newCluster(w)
	c.job.Template.ControlPlane, c.job.Template.Bootstrap = &v1alpha1.HostGroup{Replicas: new(int32(3))}, &v1alpha1.HostBootstrap{Mode: mode}
	roles := slices.Repeat([]v1alpha1.HostRole{v1alpha1.HostRoleControlPlane}, 3)
	if c.job.Template.Pivots() {
		roles = slices.Insert(roles, 0, v1alpha1.HostRoleBootstrap)
	}
	for i, role := range roles {
		c.job.Nodes[i].Role = role
	}
	c.balancer = w.startBalancer(w.hosts[:len(roles)])
	c.job.Template.ControlPlaneEndpoint, c.job.Progress = c.balancer.address, "guest-progress"
	w.api.Put(progressPath, &corev1.ConfigMap{})
	return c
}

// scheduledPod waits for its node. The garbage collector deletes a pod that is bound to a missing one.
func scheduledPod(name, node string, port int) string {
	return strings.Replace(webPod(name, node, false, port), "nodeName: "+node, "nodeSelector: {kubernetes.io/hostname: "+node+"}", 1)
}

func (c *cluster) progress() (progress hostjob.Progress) {
	var object corev1.ConfigMap
	c.api.Get(progressPath, &object)
	if text := object.Data[hostjob.ProgressKey]; text != "" {
		c.must(json.Unmarshal([]byte(text), &progress))
	}
	return progress
}

func (c *cluster) reached(stage v1alpha1.HostStage) func() bool {
	return func() bool { return new(c.progress()).Reached(stage) }
}

func (c *cluster) holds(i int, condition string) func() bool {
	return func() bool {
		_, err := c.hosts[i].Run(c.ctx, condition)
		return err == nil
	}
}

// runUntil runs the step and kills it once a condition holds.
func (c *cluster) runUntil(what string, condition func() bool) {
	c.t.Helper()
	ctx, kill := context.WithCancel(c.ctx)
	defer kill()
	done := c.start(ctx)
	c.during(done, condition)
	c.t.Log("step killed: " + what)
	kill()
	c.wantExit(done, step.ExitInterrupted)
}

// during waits for a condition, which must hold before the step ends.
func (c *cluster) during(done <-chan error, condition func() bool) {
	c.t.Helper()
	for !condition() {
		select {
		case err := <-done:
			c.t.Fatalf("the step ended early: %v", err)
		case <-time.After(500 * time.Millisecond):
		}
	}
}

func (c *cluster) wantExit(done <-chan error, code int, texts ...string) {
	c.t.Helper()
	err := <-done
	c.t.Log(err)
	if step.ExitCode(err) != code || slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(err.Error(), text) }) {
		c.t.Errorf("exit code %d, want %d and %q", step.ExitCode(err), code, texts)
	}
}

// checkControlPlanes expects exactly these hosts in etcd and in the report.
func (c *cluster) checkControlPlanes(want string) {
	c.t.Helper()
	c.equal("etcd", c.sh(1, listMembers+` | grep -oE 'h6[0-9]|isLearner' | sort | xargs`), want)
	c.equal("members", c.sh(1, listMembers+` | grep -o peerURLs | wc -l`), "3")
	progress := c.progress()
	c.equal("serving", strings.Join(progress.Serving, " "), want)
	c.equal("stage", string(progress.Stage), string(v1alpha1.HostStageWaitingForNodes))
	if !progress.StartTime.Before(progress.PermanentControlPlaneTime) || progress.TemporaryControlPlaneTime.Before(progress.PermanentControlPlaneTime) != c.job.Template.Pivots() {
		c.t.Errorf("times: %+v", progress)
	}
}

func TestThreeControlPlanesSurviveAPowerCut(t *testing.T) {
	c := newHACluster(newWorld(t, 65, 66, 67, 68), v1alpha1.HostBootstrapInPlace)
	c.job.Manifests = map[string]string{"web.yaml": scheduledPod("far", "h68", 81) + scheduledPod("near", "h68", 80)}

	c.job.Template.ControlPlaneEndpoint = "absent." + hosts.Domain
	c.wantExit(c.start(c.ctx), step.ExitUser, "cannot reach the control-plane endpoint absent.", "controlPlaneEndpoint")
	c.sh(0, "[[ ! -e /var/lib/guestcluster ]]")
	c.job.Template.ControlPlaneEndpoint = c.balancer.address

	c.runUntil("the second of two members votes", c.holds(1, "grep -q 'Waiting for the new etcd member' "+sshhost.WorkDir+"/kubeadm.log"))
	token := c.sh(1, "grep token: "+kubeadm.DiscoveryFile)
	c.reboot(1)
	c.must(<-c.start(c.ctx))
	if !strings.Contains(c.log.String(), "h66: repeating an interrupted join") {
		t.Error("the power cut did not interrupt the join")
	}
	c.checkControlPlanes("h65 h66 h67")
	c.checkNodes(1, 1, 1, 0)
	dns, err := c.client().Pods("kube-system").List(c.ctx, metav1.ListOptions{LabelSelector: "k8s-app=kube-dns"})
	c.must(err)
	if len(dns.Items) != 2 || dns.Items[0].Spec.NodeName == dns.Items[1].Spec.NodeName {
		t.Error("CoreDNS does not run on two nodes")
	}
	c.checkNoCredentialsRemain(token)

	c.balancer.closed.Store(true)
	c.wantExit(c.start(c.ctx, "--ready-timeout=5s"), step.ExitUser, "cannot reach the control-plane endpoint "+c.balancer.address, "curl")
	c.balancer.closed.Store(false)

	t.Log("power cut of the host that has the worker's connections")
	c.checkFailover()
}

func (c *cluster) checkFailover() {
	before, err := c.client().Nodes().List(c.ctx, metav1.ListOptions{})
	c.must(err)
	c.must(c.hosts[0].Cut(c.ctx))
	// Only a controller manager that has taken over marks the Node, and by then the others have had as long.
	c.eventually(func(ctx context.Context) error {
		node, err := c.client().Nodes().Get(ctx, c.hosts[0].Name(), metav1.GetOptions{})
		if err == nil && strings.HasPrefix(readiness(node), "True") {
			return fmt.Errorf("%s is still Ready", node.Name)
		}
		return err
	})
	c.eventually(func(ctx context.Context) error {
		_, err := c.hosts[1].Run(ctx, "for _ in {1..10}; do curl -sSm 5 'http://"+c.hosts[3].IPv4()+"/cgi-bin/ask?far:81' | grep ^10.245.3 || exit; done")
		return err
	})
	for _, old := range before.Items[1:] {
		node, err := c.client().Nodes().Get(c.ctx, old.Name, metav1.GetOptions{})
		c.must(err)
		c.equal(old.Name, readiness(node), readiness(&old))
	}
	_, err = c.client().ConfigMaps("default").Create(c.ctx, &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Name: "after"}}, metav1.CreateOptions{})
	c.must(err)
}

func readiness(node *corev1.Node) string {
	for _, c := range node.Status.Conditions {
		if c.Type == corev1.NodeReady {
			return fmt.Sprint(c.Status, " since ", c.LastTransitionTime)
		}
	}
	return ""
}

// failKubeadm makes some runs of kubeadm whose output has the text end with an error, after they have done all their work.
func (c *cluster) failKubeadm(i, times int, text, message string) {
	c.wrapKubeadm(i, fmt.Sprintf(`grep -qF '%s' %s/kubeadm.log || exit 0
echo >>/run/failures
[ $(wc -l </run/failures) -lt %d ] || umount --lazy /usr/local/bin/kubeadm
echo 'error: error execution phase %s: context deadline exceeded'
exit 1`, text, sshhost.WorkDir, times, message))
}

func TestProvisionSurvivesSlowRequestsOfKubeadm(t *testing.T) {
	c := newHACluster(newWorld(t, 65, 66, 67, 68), v1alpha1.HostBootstrapInPlace)
	c.failKubeadm(0, 1, "addon: CoreDNS", "addon/coredns: unable to create a new DNS service")
	// Each time, the second of two members must leave etcd before its host is reset.
	c.failKubeadm(1, 2, "has joined the cluster", "control-plane-join/mark-control-plane: error patching Node")
	c.failKubeadm(3, 1, "has joined the cluster", "kubelet-start: cannot get Node")
	c.must(<-c.start(c.ctx))
	c.equal("repeated commands", fmt.Sprint(strings.Count(c.log.String(), "context deadline exceeded; trying again")), "4")
	c.checkControlPlanes("h65 h66 h67")
	c.checkNodes(1, 1, 1, 0)
	c.checkAddonsAreUpgradable()
	c.release()
}
