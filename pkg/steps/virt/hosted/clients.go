package hosted

import (
	"strings"

	hyperv1 "github.com/openshift/hypershift/api/hypershift/v1beta1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/client-go/rest"

	"opdev.io/guestcluster/pkg/steps/kube"
	"opdev.io/guestcluster/pkg/steps/step"
	"opdev.io/guestcluster/pkg/steps/virt"
)

// Hint says what to do when rights are missing.
const Hint = "the ServiceAccount of the run needs ClusterRole guestcluster-provision-hcp in this namespace"

// Clients read and make hosted clusters, in one namespace.
type Clients struct {
	Clusters *kube.Objects[hyperv1.HostedCluster]
	Pools    *kube.Objects[hyperv1.NodePool]
}

// NewClients returns the clients for a namespace.
func NewClients(config *rest.Config, namespace string) (c Clients, err error) {
	if c.Clusters, err = kube.NewObjects[hyperv1.HostedCluster](config, hyperv1.GroupVersion.WithResource("hostedclusters"), namespace); err != nil {
		return c, err
	}
	c.Pools, err = kube.NewObjects[hyperv1.NodePool](config, hyperv1.GroupVersion.WithResource("nodepools"), namespace)
	return c, err
}

// Made classifies the error of making an object.
func Made(doing string, err error) error {
	switch {
	case apierrors.IsNotFound(err):
		return step.UserError("%s: %w; install the HyperShift operator (multicluster engine for Kubernetes), and check that the namespace exists", doing, err)
	case apierrors.IsForbidden(err) && !strings.Contains(err.Error(), "exceeded quota"):
		return kube.Classify(doing, err, Hint)
	}
	return virt.Made(doing, err)
}

// Deleted is the error of an object that was there and is not any more.
func Deleted(kind string, owner kube.Owner, name string) error {
	return step.InfraError("%s %s/%s was deleted during provisioning, either directly or because there is no ClusterInstance %s with UID %s",
		kind, owner.Namespace, name, owner.Name, owner.UID)
}
