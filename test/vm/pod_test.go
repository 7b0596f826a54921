//go:build e2e

package vm_test

import (
	"context"
	_ "embed"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-containerregistry/pkg/name"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	"opdev.io/guestcluster/internal/host/podjob"
	"opdev.io/guestcluster/internal/host/podnode"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/rig/builds"
	"opdev.io/guestcluster/test/rig/hosts"
	"opdev.io/guestcluster/test/rig/nodeimage"
)

const (
	nodeImageInVM = "/root/containerd"
	ctrInVM       = "/root/ctr"
	threadsInVM   = "/root/threads"
	// limitTasks gives the node's container the limit that it gets from the systemd of a kind node with 5 GiB.
	limitTasks = `echo 904 >"/sys/fs/cgroup$$(cut -d: -f3 /proc/self/cgroup)/pids.max" || exit` + "\n"
	// findNode sets node to the cgroup of the node's container, and defines a command that runs in the node.
	findNode = `node=$(dirname /sys/fs/cgroup/guestcluster-rig/kubepods/burstable/pod*/*/init.scope)
		inside() { nsenter --target "$(<"$node/init.scope/cgroup.procs")" --mount --pid --net --uts --ipc "$@"; }
		`
	// machineTraces shows what a node must leave as it is.
	machineTraces = `ls -d /sys/fs/cgroup/*/ | grep -v '\.mount/'
		sysctl vm.{overcommit_memory,panic_on_oom,max_map_count} kernel.{panic,panic_on_oops,pid_max,core_pattern,keys} fs.protected_{fifos,regular}`
	// standalone replaces what kubeadm would configure.
	standalone = `apiVersion: kubelet.config.k8s.io/v1beta1
staticPodPath: /etc/kubernetes/manifests
enableServer: false
authentication: {webhook: {enabled: false}}
authorization: {mode: AlwaysAllow}
`
	guestPod = `apiVersion: v1
kind: Pod
metadata: {name: guest}
spec:
  hostNetwork: true
  containers:
    - name: guest
      image: registry.k8s.io/pause:3.10
      command: [/threads]
      resources: {limits: {memory: 128Mi}}
      volumeMounts: [{name: threads, mountPath: /threads}]
  volumes: [{name: threads, hostPath: {path: /threads, type: File}}]
`
)

//go:embed testdata/unpack.sh
var unpackScript string

// podFiles are ctr, the guest's program, and a root for containerd in which the node image is unpacked. An emulated processor would need minutes for that.
func podFiles(t *testing.T) map[string]string {
	builder, err := builds.New()
	noError(t, err)
	image, err := nodeimage.Ensure(t.Context(), builder)
	noError(t, err)
	containerd, err := builder.Ensure(t.Context(), builds.Containerd)
	noError(t, err)
	ctr, err := builder.Ensure(t.Context(), builds.Ctr)
	noError(t, err)
	archive, writer := io.Pipe()
	defer archive.Close()
	go func() { writer.CloseWithError(tarball.Write(name.MustParseReference(nodeimage.Name), image, writer)) }()
	dir := t.TempDir()
	unpack := exec.CommandContext(t.Context(), "unshare", "--mount", "--net", "--pid", "--kill-child", "--mount-proc", "bash", "-c", unpackScript, "unpack.sh", dir)
	unpack.Env, unpack.Stdin = []string{"PATH=" + containerd + ":" + ctr + ":" + os.Getenv("PATH")}, archive
	if out, err := unpack.CombinedOutput(); err != nil {
		t.Fatalf("unpack the node image: %v\n%s", err, out)
	}
	threads := filepath.Join(t.TempDir(), "threads")
	build := exec.CommandContext(t.Context(), "go", "build", "-o", threads, "./testdata/threads")
	build.Env = append(os.Environ(), "CGO_ENABLED=0")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("build the guest's program: %v\n%s", err, out)
	}
	return map[string]string{nodeImageInVM: filepath.Join(dir, "root"), ctrInVM: filepath.Join(ctr, builds.Ctr.Name), threadsInVM: threads}
}

// testPodNode runs the product's node pod on cgroup v2, and a pod in that node. Neither kubelet has an API server.
func testPodNode(t *testing.T, vm hosts.Host) {
	job := podjob.New(&v1alpha1.ClusterTemplate{Pod: &v1alpha1.PodTemplate{Image: nodeimage.Name}, Memory: new(resource.MustParse("1Gi")), Cores: 1})
	spec := podnode.Spec(job, 0)
	spec.Containers[0].Command[2] = limitTasks + spec.Containers[0].Command[2]
	pod, err := yaml.Marshal(corev1.Pod{
		TypeMeta: metav1.TypeMeta{APIVersion: "v1", Kind: "Pod"}, ObjectMeta: metav1.ObjectMeta{Name: "node"}, Spec: spec,
	})
	noError(t, err)
	stage(t, "start the rig", func() {
		sh(t, vm, "mkdir -p /var/lib/guestcluster-rig; mv "+nodeImageInVM+" /var/lib/guestcluster-rig/containerd; "+rigInVM+"node")
		sh(t, vm, write("", "/var/lib/guestcluster-rig/config/static-pod.yaml", string(pod)))
	})
	before := sh(t, vm, machineTraces)
	stage(t, "boot the node", func() {
		await(t, "the node's containerd", func(ctx context.Context) (string, error) {
			return vm.Run(ctx, findNode+`inside systemctl is-active containerd || { tail -n 5 /var/lib/guestcluster-rig/{log/kubelet.log,pod-logs/*/node/*}; false; }`)
		})
	})
	if t.Failed() {
		return
	}
	expect(t, vm, "the root of the node's cgroups", findNode+"inside bash -c 'cd /sys/fs/cgroup; stat -fc %T .; cat memory.max cpu.max memory.oom.group pids.max'",
		"cgroup2fs\n1073741824\n100000 100000\n0\nmax")
	expect(t, vm, "the task limit of the node's units", findNode+"inside systemctl show --value --property=DefaultTasksMax", "infinity")
	if t.Failed() {
		t.FailNow() // the wait for the guest's threads would take minutes
	}

	stage(t, "run a pod in the node", func() {
		sh(t, vm, findNode+"inside install /dev/stdin /threads <"+threadsInVM)
		sh(t, vm, findNode+write("inside", "/var/lib/kubelet/config.yaml", standalone+kubeletPatch(t))+
			write("inside", "/etc/kubernetes/manifests/guest.yaml", guestPod)+
			write("inside", "/var/lib/kubelet/kubeadm-flags.env", "KUBELET_KUBECONFIG_ARGS="))
		// The step's commands enter as this one does. A process in the node's root cgroup would keep the kubelet from starting.
		expect(t, vm, "the cgroup of a command that the runtime starts", findNode+`nsenter --target "$(pgrep -ox containerd)" --mount --pid `+ctrInVM+
			` --namespace k8s.io task exec --exec-id start "${node##*/}" sh -c 'systemctl start kubelet && cat /proc/self/cgroup' |
			sed "s|${node#/sys/fs/cgroup}|NODE|"`, "0::NODE/init.scope")
		if t.Failed() {
			t.FailNow() // the wait would take minutes
		}
		await(t, "the guest's container below the node's, with 1,000 threads", func(ctx context.Context) (string, error) {
			return vm.Run(ctx, findNode+`for dir in "$node"/kubelet.slice/*/*/*/*.scope; do grep -qx 134217728 $dir/memory.max && (($(<$dir/pids.current) > 1000)) && exit; done
				inside journalctl --unit kubelet --lines 5; false`)
		})
	})
	expect(t, vm, "the memory for pods in MiB", findNode+`echo $(($(<"$node/kubelet.slice/kubelet-kubepods.slice/memory.max") >> 20))`, "724")
	expect(t, vm, "processes of the node outside its container's cgroup", findNode+`for pid in $(pgrep --ns "$(<"$node/init.scope/cgroup.procs")" --nslist pid); do
		grep -Hsv "^0::${node#/sys/fs/cgroup}/" /proc/$pid/cgroup; done; echo none`, "none")
	t.Log("inotify instances of the node:", sh(t, vm, findNode+"inside sh -c 'find /proc/[0-9]*/fd -lname anon_inode:inotify 2>/dev/null | wc -l'"))
	expect(t, vm, "the machine beside the node", machineTraces, before)

	sh(t, vm, rigInVM+"down")
}

// write returns a command that writes a file. enter may be a command that runs another elsewhere.
func write(enter, file, text string) string {
	return fmt.Sprintf("%s tee %s >/dev/null <<'END_OF_FILE'\n%s\nEND_OF_FILE\n", enter, file, text)
}

func kubeletPatch(t *testing.T) string {
	for patch := range strings.SplitSeq(podnode.Patches, "---\n") {
		if strings.Contains(patch, "kind: KubeletConfiguration\n") {
			return patch
		}
	}
	t.Fatal("the product has no settings for the kubelet")
	return ""
}
