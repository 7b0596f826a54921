package check

import "testing"

func TestALoadBalancerWithPort6443OnK3s(t *testing.T) {
	const (
		k3s      = "gitVersion: v1.33.4+k3s1"
		balanced = "template: {exposure: {type: LoadBalancer}}, "
		copied   = "provisioning: {pipeline: mine}, "
		warning  = "warn +Load balancer of k3s: .*Pipeline mine have port 6443.*MetalLB"
	)
	for name, tt := range map[string]struct{ version, spec, metalLB, want string }{
		"a custom pool":          {k3s, balanced + copied + "type: custom", "", warning},
		"a copy of a Pipeline":   {k3s, balanced + copied + "type: pod", "", warning},
		"with MetalLB":           {k3s, balanced + copied + "type: pod", "items: [{}]", "note +Load balancer of k3s"},
		"the built-in Pipeline":  {k3s, balanced + "type: pod", "", ""},
		"the same, by its name":  {k3s, balanced + "provisioning: {pipeline: provision-pod}, type: pod", "", ""},
		"type host has one port": {k3s, balanced + copied + "type: host", "", ""},
		"a node port":            {k3s, "template: {exposure: {type: NodePort}}, " + copied + "type: custom", "", ""},
		"another distribution":   {"gitVersion: v1.33.4", balanced + copied + "type: custom", "", ""},
	} {
		t.Run(name, func(t *testing.T) {
			absent := ""
			if tt.want == "" {
				absent = "Load balancer of k3s"
			}
			expectReport(t, objects{
				"/version": tt.version, poolsPath: "items: [{spec: {" + tt.spec + "}}]",
				"/apis/metallb.io/v1beta1/ipaddresspools": tt.metalLB,
			}, tt.want, absent)
		})
	}
}

func TestEnforcedNetworkPoliciesOnOpenShift(t *testing.T) {
	const (
		constraints = "resources: [{name: securitycontextconstraints}]"
		ignores     = "{spec: {type: pod, template: {pod: {image: node}}}},"
		enforces    = "{spec: {type: pod, template: {pod: {image: node, networkPolicies: Enforce}}}},"
		note        = "note +NetworkPolicies in guests: .*br_netfilter.*can cut off"
	)
	for name, tt := range map[string]struct{ api, pools, want, absent string }{
		"a pool that enforces":   {constraints, enforces, note, "warn .*br_netfilter"},
		"after one that ignores": {constraints, ignores + enforces, note, ""},
		"a pool that ignores":    {constraints, ignores, "", "br_netfilter"},
		"plain Kubernetes":       {"", enforces, "", "br_netfilter"},
	} {
		t.Run(name, func(t *testing.T) {
			found := objects{"/apis/security.openshift.io/v1": tt.api, poolsPath: "items: [" + tt.pools + "]"}
			expectReport(t, found, tt.want, tt.absent)
		})
	}
}
