package builds

import "path"

const (
	// ClusterAPIModule has Cluster API's programs and manifests.
	ClusterAPIModule = "sigs.k8s.io/cluster-api"
	// ClusterAPIVersion is the version that third_party/clusterapi pins; a test keeps the two equal.
	ClusterAPIVersion = "v1.14.4"
)

// Clusterctl is Cluster API's command-line tool.
var Clusterctl = ClusterAPI("clusterctl", "cmd/clusterctl")

// ClusterAPI returns the program in a directory of ClusterAPIModule.
func ClusterAPI(name, dir string) Program {
	return Program{
		Name: name, Module: "third_party/clusterapi", Package: path.Join(ClusterAPIModule, dir),
		Flags: []string{"-ldflags=-s -w -X " + ClusterAPIModule + "/version.gitVersion=" + ClusterAPIVersion},
	}
}

// PodNetwork runs as a DaemonSet in Cluster API's clusters.
var PodNetwork = Program{Name: "podnetwork", Module: "cmd/podnetwork", Package: ".", Flags: []string{"-ldflags=-s -w"}}
