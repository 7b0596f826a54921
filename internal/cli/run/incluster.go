package run

import (
	"cmp"
	"os"
	"slices"
	"strings"

	"opdev.io/guestcluster/internal/cli/cmdutil"
)

// guardInClusterConfig deals with commands that prefer the pod's ServiceAccount to KUBECONFIG, and would test the
// pod's own cluster. It hides the cluster's address if this run or an enclosing one was told to, and warns otherwise.
func (r *Runner) guardInClusterConfig(hiddenByEnclosingRun, tokenFile string) {
	host := os.Getenv(cmdutil.ServiceHostVariable)
	switch {
	case r.noInClusterConfig || hiddenByEnclosingRun != "":
		r.description.ServiceHost = cmp.Or(host, hiddenByEnclosingRun)
	case host != "" && cmdutil.IsFile(tokenFile):
		r.Printf("Warning: this pod has a ServiceAccount token. A suite that prefers the token to KUBECONFIG, " +
			"such as certsuite, tests the pod's own cluster. Pass --no-in-cluster-config to prevent that.")
	}
}

func (r *Runner) withoutServiceHost(env []string) []string {
	return slices.DeleteFunc(env, func(variable string) bool {
		return r.description.ServiceHost != "" && strings.HasPrefix(variable, cmdutil.ServiceHostVariable+"=")
	})
}
