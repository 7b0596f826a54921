package builds

// KubeRouter enforces NetworkPolicies for the tests that start it, and in the guests of type pod.
var KubeRouter = Program{Name: "kuberouter", Module: "third_party/kuberouter", Package: ".", Flags: []string{"-ldflags=-s -w"}}
