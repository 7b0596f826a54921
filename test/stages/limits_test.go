//go:build integration && linux

package stages

import (
	"os/exec"
	"strings"
	"testing"
)

func TestAStageRunsWithItsOwnTimeLimit(t *testing.T) {
	c := newCheckout(t)
	c.copy("hack/test.sh", "hack/test-env.sh")
	c.write("hack/need.sh", "#!/bin/sh")
	c.write("hack/rig-deploy.sh", "#!/bin/sh")
	c.write("bin/go", "#!/bin/sh\necho echo") // In place of gotestsum, echo prints the arguments and runs no test.
	c.expect(1, "STAGES=network hack/test.sh release", "", "-timeout 5m .* ./test/podnetwork")
	c.expect(1, "STAGES=plain hack/test.sh release", "", "-timeout 10m .* ./test/plain")
	c.expect(1, "STAGES=plain hack/test.sh all", "", "-timeout 30m .* ./test/plain")
}

func TestEveryStageHasATimeLimit(t *testing.T) {
	const script = `SHOW=tests STAGES= ../../hack/test.sh all | cut -f1 | uniq | while read -r stage; do
	  grep -qF "[$stage]=" ../../hack/test.sh && echo "limited" || echo "$stage"
	done | sort -u`
	out, err := exec.CommandContext(t.Context(), "bash", "-c", script).CombinedOutput()
	if err != nil || strings.TrimSpace(string(out)) != "limited" {
		t.Errorf("add the stages to the array minutes in hack/test.sh: %v\n%s", err, out)
	}
}
