package builds

// KindModule has the files of upstream's node image.
const KindModule = "sigs.k8s.io/kind"

// Kind is the command itself.
var Kind = Program{Name: "kind", Module: LocalPath.Module, Package: KindModule, Flags: []string{"-ldflags=-s -w"}}

// The programs of the node image that test hosts do not have.
var (
	Kubectl   = kubernetes("cmd/kubectl")
	PTP       = cniPlugin("main/ptp")
	LocalPath = Program{
		Name: "local-path-provisioner", Module: "third_party/kind", Package: "github.com/rancher/local-path-provisioner",
		Flags: []string{"-ldflags=-s -w"},
	}
)
