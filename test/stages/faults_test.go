//go:build integration && linux

package stages

import "testing"

// gotestsum passes each selected test after 1 crash, 2 watch points, 3 traces and 4 faults of processes.
const gotestsum = `#!/bin/bash
while [ "$1" != --jsonfile ]; do shift; done
echo "ran $(basename "$2" .json | tr -d -)"
grep -oE 'Test\w+' <<<"$*" | sed 's/.*/{"Test":"&"}/' >"$2"
echo 1 2 3 4 >>"$FAULTS_TRIED"
[ "${FAULTS_PART:-}" != "${BREAK:-none}" ] || { echo '{"Output":"    world_test.go:1: invariant broken 3"}' >>"$2"; exit 1; }`

func TestFaultsSumUpAcrossStages(t *testing.T) {
	c := newCheckout(t)
	c.copy("hack/faults.sh", "hack/test-env.sh")
	c.write("bin/go", "#!/bin/sh\necho gotestsum")
	c.write("bin/gotestsum", gotestsum)
	c.write("hack/mutations.sh", "#!/bin/sh\necho mutations caught $#/$#")
	for _, name := range []string{"a", "b", "c"} {
		c.write("test/faults/mutations/"+name+".patch", "")
	}
	c.expect(1, "BREAK=2/7 hack/faults.sh", "processes traces others calls1 calls2 calls3 calls4 calls5 calls6 calls7 events1 events2 events3",
		`make faults STAGES="calls-2"\n`, "\n52 faults of real processes\n",
		"faults: 13 crash points, 26 watch points, 39 random traces, 1 violations; mutations caught 3/3\n")
	c.expect(0, "STAGES='bundles guests' hack/faults.sh", "bundles guests", "faults: 2 crash points")
	c.expect(1, "hack/faults.sh -run TestOne/typo", "selected", "no subtest matches")
	c.expect(0, "hack/faults.sh -run TestOne", "selected", "faults: 1 crash points")
}
