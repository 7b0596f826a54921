package cmdutil

import (
	"fmt"
	"os/exec"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// LeaseCommand is a command line for the user to copy.
func (c *Clients) LeaseCommand(verb string, lease *v1alpha1.ClusterLease) string {
	return fmt.Sprintf("%s guestcluster %s -n %s %s", Kubectl(), verb, lease.Namespace, lease.Name)
}

// PrintLease writes the lease to stdout if --output is set.
func (o *Options) PrintLease(format OutputFormat, lease *v1alpha1.ClusterLease) error {
	if format == "" {
		return nil
	}
	lease = lease.DeepCopy()
	lease.SetGroupVersionKind(v1alpha1.SchemeGroupVersion.WithKind("ClusterLease"))
	lease.ManagedFields = nil
	// Labels, annotations and the spec are the user's own data.
	for n, c := range lease.Status.Conditions {
		lease.Status.Conditions[n].Message = FilterOf(o.Out).Target.Rewrite(c.Message)
	}
	return PrintStructured(WithoutFlags(o.Out), format, lease)
}

// Kubectl returns the client for a command that the user may paste. It is oc on a machine that has only that.
func Kubectl() string {
	_, kubectlErr := exec.LookPath("kubectl")
	_, ocErr := exec.LookPath("oc")
	if kubectlErr != nil && ocErr == nil {
		return "oc"
	}
	return "kubectl"
}
