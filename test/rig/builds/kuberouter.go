package builds

// KubeRouter enforces NetworkPolicies for the tests that start it.
var KubeRouter = Program{Name: "kuberouter", Module: "third_party/kuberouter", Package: ".", Flags: []string{"-ldflags=-s -w"}}
