//go:build integration

package inspect

import "testing"

func TestPausedPoolsAreShown(t *testing.T) {
	f, _ := initialized(t)
	allowed := condition("ProvisioningAllowed", "True", "NamespaceEnabled", "")
	f.pool("p", custom+", paused: true, allowedNamespaces: {}", allowed)
	f.pool("q", custom, allowed)
	f.run(0, "status -n $NS", "\n! p: Paused: ", "not q: ")
	f.run(0, "status -n $NS -o yaml", "paused: true", "not paused: false|problem")
	f.run(0, "describe pool/p -n $NS", "Paused: it creates no instances")
	f.run(0, "describe pool/q -n $NS", "not Paused")
	f.run(1, "check -n $NS", `note +Pool p: Paused: .*\n +\$ kubectl patch`, "pass +Pool q", "not pass +Pool p")
	f.run(1, "check -n $CI --pool $NS/p", "pass +Access to pool $NS/p", "note +Pool $NS/p: Paused: ")
	f.repair("-n $NS", "Pool p", "note")
}
