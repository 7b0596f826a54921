package main

import (
	"strings"
	"testing"
)

func TestDemoDownloadsBesideTheCompilerAndNoLonger(t *testing.T) {
	const goScript = `case $* in
		*download) exec flock -F "$RIG_CACHE/lock" sh -c 'touch "$RIG_CACHE/downloading"; exec sleep 30' ;;
		list*) timeout 20 sh -c 'until [ -e "$RIG_CACHE/downloading" ]; do sleep 0.05; done' ;;
		esac`
	for makeScript, want := range map[string]string{`test "$3" = RIG_DEMO=hcp`: "status 0\n", "exit 7": "status 7\n"} {
		programs := debianRoot(makeScript, goScript)
		programs["rig"] = "true"
		out, status := shell(t, `s=0; hack/demo.sh hcp || s=$?; echo "status $s"; flock -w 20 "$RIG_CACHE/lock" true`, programs)
		if status != 0 || !strings.HasSuffix(out, want) {
			t.Errorf("make is %q: status %d, output:\n%s", makeScript, status, out)
		}
	}
}
