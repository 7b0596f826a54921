//go:build integration

package inspect

import (
	"strings"
	"testing"

	"opdev.io/guestcluster/internal/cli/check"
)

// The quickstarts run their pipelines as a ServiceAccount of their own.
func TestCheckAcceptsAnotherAccountForRuns(t *testing.T) {
	f := newFixture(t)
	f.run(0, "init --ci $CI")
	f.shell("kubectl delete serviceaccount -n $CI pipeline; kubectl create serviceaccount -n $CI tester", "")
	bind := func(accounts ...string) {
		f.shell(`kubectl delete rolebinding -n $CI guestcluster-lessee
kubectl create rolebinding -n $CI guestcluster-lessee --clusterrole=guestcluster-lessee --serviceaccount=`+strings.Join(accounts, " --serviceaccount="), "")
	}

	bind("$CI:deleted", "$CI:tester")
	f.eventually("the account to pass", func() bool { return f.result("-n $CI", "ServiceAccount tester").Status == check.Pass })
	f.match(f.report("-n $CI"), "pass +Pod of Task acquire-cluster", "not ServiceAccount (pipeline|deleted)")

	for _, accounts := range [][]string{{"$CI:tester", "$CI:pipeline"}, {"$CI:guestcluster-ci"}, {"$CI:deleted"}} {
		bind(accounts...)
		f.match(f.report("-n $CI"), "warn +ServiceAccount pipeline", "not pass +ServiceAccount")
	}
}
