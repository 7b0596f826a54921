//go:build integration && linux

package stages

import "testing"

// slowFaults is a gotestsum whose fault sample ends last, with the status FAULTS_STATUS.
const slowFaults = `#!/bin/bash
while [ "$1" != --jsonfile ]; do shift; done
name=TestOther status=0
[[ $* != *-run* ]] || { sleep 1; name=TestFaultAtAll status=$FAULTS_STATUS; }
echo '{"Action":"pass","Package":"opdev.io/guestcluster/a","Test":"'$name'","Elapsed":1}' >"$2"
exit "$status"`

func TestRaceWaitsForBothProcesses(t *testing.T) {
	c := newCheckout(t)
	c.copy("hack/test.sh", "hack/test-env.sh")
	c.write("hack/need.sh", "#!/bin/sh")
	c.write("bin/go", "#!/bin/sh\n[ $1 != tool ] || echo gotestsum")
	c.write("bin/gotestsum", slowFaults)
	c.write("a/a_test.go", "func TestFaultAtAll(t *testing.T)\nfunc TestMemory(t *testing.T)\n"+
		"func TestFaultsInRandomTraces(t *testing.T)\n")
	c.expect(0, "FAULTS_STATUS=0 STAGES=race hack/test.sh all", "", "ok: 2 passed")
	c.expect(1, "FAULTS_STATUS=1 STAGES=race hack/test.sh all", "", "failed in: race")
}
