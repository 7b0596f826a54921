//go:build e2e

package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"opdev.io/guestcluster/test/rigtest"
)

// The pool is what init --from-kind prints for testdata/kind, and suite.sh is a suite that was written for kind.
func TestPodPoolFromKind(t *testing.T) {
	pool, dir := podPool(t, "pod-kind", 0), buildPlugin(t)
	pool.Pool.Name = "from-kind" // which the clean-up deletes
	noError(t, os.CopyFS(dir, os.DirFS("testdata/kind")))
	noError(t, os.WriteFile(filepath.Join(dir, "tokens.csv"), []byte("only-for-this-test,tester,1\n"), 0o600))
	noError(t, rigtest.SaveApp(filepath.Join(dir, "app.tar"), "app:dev", true))
	const script = `cd $1; PATH=$1:$PATH
kubectl guestcluster init --from-kind config.yaml --image $3 -n $2 >pool.yaml 2>remarks
eval "$(grep 'kubectl create secret' remarks)" >&2
# Without a spare, no second cluster competes for the CPU.
sed 's/warmSpares: 1/warmSpares: 0/' pool.yaml | kubectl apply -f - >&2
if grep -e 'Not carried over' -e only-for-this-test pool.yaml; then exit 1; fi
exec kubectl guestcluster run -n $2 --pool from-kind --acquire-timeout 6m --kind -- bash suite.sh $3 2>run.log`
	out, err := rig.Exec(t.Context(), "", "bash", "-ec", script, "bash", dir, pool.Namespace, pool.Pool.Spec.Template.Pod.Image)
	log, _ := os.ReadFile(filepath.Join(dir, "run.log")) // it is missing after an earlier failure
	t.Logf("%s", log)
	noError(t, err)
	want, err := os.ReadFile("testdata/kind/want.txt")
	noError(t, err)
	if out != string(want) || strings.Contains(string(log), "Accepted") || strings.Contains(string(log), "had no effect") {
		t.Errorf("the suite printed\n%s\nwant\n%s", out, want)
	}
}
