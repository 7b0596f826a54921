package lessee

import (
	"fmt"
	"strings"

	"opdev.io/guestcluster/internal/base/topology"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// HoldInstructions returns the commands that reach and release a held cluster, without a final newline.
func HoldInstructions(lease *v1alpha1.ClusterLease) string {
	expose := topology.ExposeAdvice(v1alpha1.ClusterType(lease.Status.Topology))
	use := `To use the cluster:
  kubectl guestcluster run -n %[1]s --lease %[2]s -- kubectl get namespaces
`
	switch {
	case !strings.HasSuffix(lease.Status.APIEndpoint, ".svc"):
		use += `Without the kubectl plugin:
  (umask 077; kubectl get secret -n %[1]s %[3]s -o jsonpath='{.data.kubeconfig}' | base64 -d > %[2]s.kubeconfig)
  kubectl --kubeconfig %[2]s.kubeconfig get namespaces
`
	case lease.Status.Topology == string(v1alpha1.TypeHost):
		use = "Only a pod that mounts Secret %[3]s can use the cluster. For other clients, " + expose + ".\n"
	default:
		use += "That forwards a port. If you may not do so in the pool's namespace, " + expose + ".\n"
	}
	return fmt.Sprintf(use+`To release it:
  kubectl delete clusterlease -n %[1]s %[2]s`, lease.Namespace, lease.Name, lease.AccessSecretName())
}

// deferredText explains why a release left a lease with holdOnFailure bound.
func deferredText(lease *v1alpha1.ClusterLease) string {
	return fmt.Sprintf(`lease %[1]s/%[2]s has hold-on-failure: it is released when the PipelineRun succeeds or is cancelled.
If the run fails, the cluster is held for %[3]s, within the pool's limits. To see whether and until when:
  kubectl get clusterlease -n %[1]s %[2]s
%[4]s`, lease.Namespace, lease.Name, lease.Spec.HoldOnFailure.Duration.Duration, HoldInstructions(lease))
}

// failedText explains what follows when a release reports a failed test.
// In finally, the controller decides, because Tekton reports a cancelled task as failed too.
func failedText(lease *v1alpha1.ClusterLease, inFinally bool) string {
	exception := ""
	if inFinally {
		exception = "\nIf the run was cancelled, the cluster is released instead."
	}
	return fmt.Sprintf(`the test failed, so the cluster of lease %[1]s/%[2]s is held for %[3]s, within the pool's limits.%[5]s
To see whether and until when, run this on the management cluster:
  kubectl get clusterlease -n %[1]s %[2]s
%[4]s`, lease.Namespace, lease.Name, lease.Spec.HoldOnFailure.Duration.Duration, HoldInstructions(lease), exception)
}
