package lessee

import (
	"fmt"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// HoldInstructions returns the commands that reach and release a held cluster, without a final newline.
func HoldInstructions(lease *v1alpha1.ClusterLease) string {
	return fmt.Sprintf(`To use the cluster:
  (umask 077; kubectl get secret -n %[1]s %[3]s -o jsonpath='{.data.kubeconfig}' | base64 -d > %[2]s.kubeconfig)
  kubectl --kubeconfig %[2]s.kubeconfig get namespaces
To release it:
  kubectl delete clusterlease -n %[1]s %[2]s
With the kubectl plugin:
  kubectl guestcluster kubeconfig -n %[1]s %[2]s
  kubectl guestcluster release -n %[1]s %[2]s`, lease.Namespace, lease.Name, lease.AccessSecretName())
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
