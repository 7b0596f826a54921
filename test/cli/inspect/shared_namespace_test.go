//go:build integration

package inspect

import "testing"

// Whoever can run a Task beside node pods or SSH credentials is root on machines.
func TestCheckAdvisesNoCIWhereItWouldBeRoot(t *testing.T) {
	for warning, prepare := range map[string]func(*fixture){
		"CI apart from node pods":          func(f *fixture) { f.run(0, "init --pools $NS --type pod") },
		"CI separate from SSH credentials": func(f *fixture) { f.run(0, "init --pools $NS"); f.inventory() },
	} {
		f := newFixture(t)
		prepare(f)
		const never = "not init --ci $NS"
		advice := "warn +" + warning + `: .*\n +\$ kubectl guestcluster init --ci OTHER_NAMESPACE`
		f.apply(ours+"kind: ClusterLease, metadata: {namespace: $NS, name: l}, spec: {poolRef: {name: p}}", "")
		f.run(1, "check -n $NS", advice, never, "not Task acquire-cluster|ServiceAccount pipeline")

		f.run(0, "init --pools $CI")
		f.apply(ours+"kind: ClusterPool, metadata: {namespace: $CI, name: other}, spec: {maxSize: 1, "+custom+"}", "")
		f.shell("kubectl delete rolebinding -n $NS guestcluster-namespace", "")
		f.eventually("the permissions to end", func() bool { return f.result("-n $NS", "Controller permissions for leases").Fix != "" })
		f.run(1, "check -n $NS --ci --pool $CI/other", advice, never, "fail +Access to pool")

		f.run(0, "init --ci $NS", "Warning: CI shares")
		f.shell("kubectl delete task -n $NS release-cluster", "")
		f.run(1, "check -n $NS", advice, never, "pass +Task acquire-cluster", "warn +Task release-cluster")

		f.shell(`kubectl patch task -n $NS acquire-cluster --type=json -p '[{"op": "replace", "path": "/spec/steps/0/image", "value": "example.com/steps:old"}]'`, "")
		f.run(1, "check -n $NS", never, "warn +Task acquire-cluster: .*apply that release's manifest")
	}
}
