package run

import (
	"cmp"
	"os"
	"slices"
	"strings"

	"opdev.io/guestcluster/internal/cli/cmdutil"
)

// guardInClusterConfig deals with commands that prefer the pod's ServiceAccount to KUBECONFIG, and would test the
// pod's own cluster. It hides KUBERNETES_SERVICE_HOST from the command, unless this run and every run that encloses it
// have --no-in-cluster-config=false.
func (r *Runner) guardInClusterConfig(hiddenByEnclosingRun string) {
	if r.noInClusterConfig || hiddenByEnclosingRun != "" {
		r.description.ServiceHost = cmp.Or(os.Getenv(cmdutil.ServiceHostVariable), hiddenByEnclosingRun)
	}
}

func (r *Runner) withoutServiceHost(env []string) []string {
	return slices.DeleteFunc(env, func(variable string) bool {
		return r.description.ServiceHost != "" && strings.HasPrefix(variable, cmdutil.ServiceHostVariable+"=")
	})
}
