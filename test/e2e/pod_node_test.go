//go:build e2e

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/host/podnetwork"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
)

const guestBusyBox = "docker.io/library/busybox:1.37"

// limitingCgroup matches the lines of /proc/PID/cgroup through which limits apply on cgroup v1, or the only line on v2.
var limitingCgroup = regexp.MustCompile(`(?m)^\d+:(\w+,)*(memory|cpu|pids)(,\w+)*:.*$|\A0::.*$`)

func (w *podWorld) staysInCgroup(t *testing.T) {
	limit := w.onNode(t, 1, "cd /sys/fs/cgroup; cat memory.max 2>/dev/null || cat memory/memory.limit_in_bytes")
	if want := fmt.Sprint(w.Pool.Spec.Template.Memory.Value()); limit != want {
		t.Errorf("the root of the node's cgroups has the memory limit %s, want the pod's %s", limit, want)
	}
	marker := "sleep 1000; : " + string(w.nodes[1].UID)
	w.runOn(t, 1, guestBusyBox, marker, corev1.PodRunning)
	_, container, _ := strings.Cut(w.nodes[1].Status.ContainerStatuses[0].ContainerID, "://")
	processes, _ := filepath.Glob("/proc/[0-9]*")
	found := 0
	for _, process := range processes {
		if command, _ := os.ReadFile(process + "/cmdline"); !strings.Contains(string(command), marker) {
			continue
		}
		cgroups, err := os.ReadFile(process + "/cgroup")
		noError(t, err)
		for _, line := range limitingCgroup.FindAllString(string(cgroups), -1) {
			found++
			if !strings.Contains(line, "/"+container+"/kubelet") {
				t.Errorf("the guest's process is outside the node's container: %s", line)
			}
		}
	}
	if found == 0 {
		t.Error("the machine does not show the guest's process")
	}
}

func (w *podWorld) offersOwnResources(t *testing.T) {
	template := w.Pool.Spec.Template
	for _, node := range w.guestNodes(t) {
		if offer := node.Status.Allocatable; offer.Memory().Cmp(*template.Memory) >= 0 || offer.Cpu().MilliValue() != int64(template.Cores)*1000 {
			t.Errorf("node %s offers %s of memory and %s cores", node.Name, offer.Memory(), offer.Cpu())
		}
	}
	bystander := w.runOn(t, 1, guestBusyBox, "sleep 1000", corev1.PodRunning)
	greedy := w.runOn(t, 1, guestBusyBox, "exec dd if=/dev/zero of=/dev/null bs=1800M count=1", corev1.PodFailed)
	if end := greedy.Status.ContainerStatuses[0].State.Terminated; end == nil || end.ExitCode != 137 {
		t.Errorf("a process with more memory than its node was not killed: %s", &greedy.Status)
	}
	_, err := rig.Exec(t.Context(), "", "kubectl", "--kubeconfig", w.kubeconfig, "exec", bystander.Name, "--", "true")
	noError(t, err)
}

func (w *podWorld) crossesRoutedNetwork(t *testing.T) {
	if route := w.onNode(t, 0, "ip route get "+w.nodes[1].Status.PodIP); !strings.Contains(route, " via ") {
		t.Fatalf("the node pods are neighbours, so this test shows nothing: %s", route)
	}
	// The file fills many packets, which must fit the outer network's MTU of 1450.
	server := w.runOn(t, 0, guestBusyBox, "head -c 1000000 /dev/urandom >/tmp/file; exec httpd -f -p 8080 -h /tmp", corev1.PodRunning).Status.PodIP
	if route := w.onNode(t, 1, "ip route get "+server); !strings.Contains(route, " dev "+podnetwork.Link+" ") {
		t.Errorf("the route to the other node's pods is not a tunnel: %s", route)
	}
	w.runOn(t, 1, guestBusyBox, `until [ "$(timeout 5 wget -qO- http://`+server+`:8080/file | wc -c)" = 1000000 ]; do sleep 1; done`, corev1.PodSucceeded)
	for node := range w.nodes {
		w.runOn(t, node, guestBusyBox, "timeout 10 wget -qO- http://web.ready-made.svc.cluster.local", corev1.PodSucceeded)
	}
}

// The rig's networks are kubeadm's defaults. Only its own API server has a certificate of its CA.
func (w *podWorld) reachesOuterServices(t *testing.T) {
	ca, err := os.ReadFile(w.Lab.State.Path("pki", "ca.crt"))
	noError(t, err)
	w.onNode(t, 1, "curl --silent --show-error --max-time 10 --noproxy '*' --cacert /dev/stdin https://kubernetes.default.svc.cluster.local/livez <<<'"+string(ca)+"'")
}

// machineSysctls has those that a kubelet, kube-proxy or systemd-sysctl would set.
func machineSysctls(t *testing.T) map[string]string {
	values := map[string]string{}
	for _, pattern := range []string{
		"vm/overcommit_memory", "vm/panic_on_oom", "vm/max_map_count", "kernel/panic*", "kernel/keys/root_*", "kernel/pid_max", "kernel/core_*",
		"fs/protected_*", "fs/inotify/*", "net/netfilter/nf_conntrack_max", "net/netfilter/nf_conntrack_buckets",
	} {
		files, _ := filepath.Glob("/proc/sys/" + pattern)
		for _, file := range files {
			value, err := os.ReadFile(file)
			noError(t, err)
			values[file] = string(value)
		}
	}
	return values
}

func (w *podWorld) leavesMachineAlone(t *testing.T) {
	if diff := cmp.Diff(w.sysctls, machineSysctls(t)); diff != "" {
		t.Errorf("the machine's sysctls (-before +after):\n%s", diff)
	}
	// An earlier cluster might have set the same values, so look at the guards too.
	for what, script := range map[string]string{
		"writable sysctls of the machine": "find /proc/sys -path /proc/sys/net -prune -o -type f -writable -print0 | xargs -0r stat -fc '%T %n' | sed -n /^proc/p",
		"devices of the machine":          "find /dev -type b -o -type c '(' -name mem -o -name kmsg -o -name 'tty[0-9S]*' ')'",
		"a ServiceAccount token":          "find /run -path '*/secrets/kubernetes.io/*' -not -path '/run/containerd/*'",
	} {
		if found := w.onNode(t, 0, script); found != "" {
			t.Errorf("a node has %s:\n%.500s", what, found)
		}
	}
	// The rig does not enforce policies.
	policies, err := rig.Kube.NetworkingV1().NetworkPolicies(w.Namespace).List(t.Context(),
		metav1.ListOptions{LabelSelector: guestcluster.InstanceUIDLabel + "=" + string(w.Lease.Status.InstanceRef.UID)})
	if err != nil || len(policies.Items) != 1 || len(policies.Items[0].Spec.PolicyTypes) != 2 {
		t.Errorf("want one NetworkPolicy for both directions, got %v: %v", policies, err)
	}
}

func (w *podWorld) usesPreloadedImages(t *testing.T) {
	events, err := w.Kube.CoreV1().Events(metav1.NamespaceAll).List(t.Context(), metav1.ListOptions{FieldSelector: "reason=Pulling"})
	noError(t, err)
	if len(events.Items) == 0 {
		t.Error("no event shows the pull of the workload")
	}
	for _, event := range events.Items {
		if !strings.Contains(event.Message, guestBusyBox) {
			t.Errorf("%s: %s", event.InvolvedObject.Name, event.Message)
		}
	}
}

func (w *podWorld) hasDistinctIDs(t *testing.T) {
	nodes := w.guestNodes(t)
	if id := nodes[0].Status.NodeInfo.MachineID; id == nodes[1].Status.NodeInfo.MachineID {
		t.Errorf("both nodes have the machine ID %q", id)
	}
}

func (w *podWorld) guestNodes(t *testing.T) []corev1.Node {
	nodes, err := w.Kube.CoreV1().Nodes().List(t.Context(), metav1.ListOptions{})
	noError(t, err)
	if len(nodes.Items) != len(w.nodes) {
		t.Fatalf("%d nodes in %d pods", len(nodes.Items), len(w.nodes))
	}
	return nodes.Items
}
