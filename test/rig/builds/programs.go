package builds

import "strings"

// KubeVersion is the Kubernetes version that third_party/kube pins; a test
// keeps the two equal.
const KubeVersion = "v1.38.0"

const componentVersion = "k8s.io/component-base/version."

// Program is one binary and how it is compiled.
type Program struct {
	Name string
	// Module is the directory to compile in, below test/rig. Its files are
	// part of the cache key.
	Module  string
	Package string
	Flags   []string
	Cgo     bool
	// Test compiles the test binary of the package.
	Test bool
	// Links are further names of the binary, which chooses by argv[0].
	Links []string
}

// Kube is the binary that holds the Kubernetes programs. Knative refuses a
// server without a version, hence the linker flags. Run it by one of its links:
// ready programs have only those names.
var Kube = Program{
	Name: "kube", Module: "third_party/kube", Package: ".",
	Flags: []string{"-ldflags=-s -w" +
		" -X " + componentVersion + "gitVersion=" + KubeVersion +
		" -X " + componentVersion + "gitMajor=1" +
		" -X " + componentVersion + "gitMinor=38" +
		" -X " + componentVersion + "gitTreeState=clean"},
	Links: []string{"kube-apiserver", "kube-controller-manager", "kube-scheduler", "kubelet", "kube-proxy", "kubectl"},
}

// ControllerManager is for a KUBEBUILDER_ASSETS that lacks it.
var ControllerManager = kubernetes("cmd/kube-controller-manager")

// Etcd is the etcd server.
var Etcd = Program{Name: "etcd", Module: "third_party/etcd", Package: ".", Flags: []string{"-ldflags=-s -w"}}

// GuestEtcd returns the etcd for the clusters that kubeadm of this source creates.
func (k Kubernetes) GuestEtcd() Program {
	etcd := Etcd
	if strings.HasPrefix(k.Version(), "v1.33.") {
		etcd.Module = "third_party/etcd35"
	}
	return etcd
}

// CoreDNS is the DNS server with the plugins that the rig uses.
var CoreDNS = Program{Name: "coredns", Module: "third_party/coredns", Package: ".", Flags: []string{"-ldflags=-s -w"}}

// Boskos is a lease broker that make bench-bind compares with.
var Boskos = Program{Name: "boskos", Module: "third_party/boskos", Package: "sigs.k8s.io/boskos/cmd/boskos", Flags: []string{"-ldflags=-s -w"}}

// Ko builds and publishes the images of the product and of Tekton.
var Ko = Program{Name: "ko", Module: "third_party/ko", Package: "github.com/google/ko", Flags: []string{"-ldflags=-s -w"}}

// Helm installs the release's chart.
var Helm = Program{Name: "helm", Module: "third_party/helm", Package: "helm.sh/helm/v4/cmd/helm", Flags: []string{"-ldflags=-s -w"}}

// Krew installs the release's kubectl plugin.
var Krew = Program{
	Name: "krew", Module: "third_party/krew", Package: "sigs.k8s.io/krew/cmd/krew", Flags: []string{"-ldflags=-s -w"},
}

// Containerd and Shim are the container runtime.
var (
	Containerd = containerd("containerd")
	Shim       = containerd("containerd-shim-runc-v2")
)

// Pause is the program of every pod's sandbox.
var Pause = Program{Name: "pause", Module: "cmd/pause", Package: ".", Flags: []string{"-ldflags=-s -w"}}

// Runc starts containers. Every pod needs its seccomp support, and that is C.
// It needs no library of its host, like runc's own releases.
var Runc = Program{
	Name: "runc", Module: "third_party/node", Package: "github.com/opencontainers/runc",
	Flags: []string{"-tags=seccomp,netgo,osusergo", "-ldflags=-s -w -linkmode=external -extldflags=-static"}, Cgo: true,
}

// Node is what the rig needs to run a pod.
var Node = []Program{Pause, Kube, Containerd, Shim, Runc}

// KubeVirtVersion is the version that third_party/kubevirt pins; a test keeps
// the two equal.
const KubeVirtVersion = "v1.8.4"

// kubevirtFlags keep C out of net and os/user: programs with and without cgo
// then share their compiled packages, which takes ten minutes off a cold build.
var kubevirtFlags = []string{"-tags=netgo,osusergo", "-ldflags=-s -w"}

// KubeVirt is the binary that holds KubeVirt's operator and control plane.
var KubeVirt = Program{
	Name: "kubevirt", Module: "third_party/kubevirt", Package: ".", Flags: kubevirtFlags,
	Links: []string{"virt-operator", "virt-api", "virt-controller"},
}

// KubeVirtNode are KubeVirt's programs on nodes. Two of them need C: the
// headers of Linux and of libvirt.
var KubeVirtNode = []Program{
	virt("virt-handler", true), virt("virt-launcher", true), virt("virt-launcher-monitor", false),
	virt("virt-chroot", false), virt("virt-tail", false),
}

func virt(name string, cgo bool) Program {
	return Program{
		Name: name, Module: "third_party/kubevirt", Package: "kubevirt.io/kubevirt/cmd/" + name, Flags: kubevirtFlags, Cgo: cgo,
	}
}

func containerd(name string) Program {
	return Program{
		Name: name, Module: "third_party/node", Package: "github.com/containerd/containerd/v2/cmd/" + name,
		Flags: []string{"-tags=no_btrfs,no_devmapper,no_zfs", "-ldflags=-s -w"},
	}
}
