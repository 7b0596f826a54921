package describe

import (
	"context"
	"fmt"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/cli/kubeapi"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// keptGuest says until when a failed guest is kept, and how to reach it.
func (d Describer) keptGuest(ctx context.Context, n *Node, i *v1alpha1.ClusterInstance) {
	if !i.IsKept() {
		return
	}
	pool, err := kubeapi.Get[v1alpha1.ClusterPool](ctx, d.Core.RESTClient(), kubeapi.Pools, i.Namespace, i.Spec.PoolRef.Name)
	n.failed(err)
	settings := pool.Spec.Provisioning
	if settings != nil && settings.KeepFailed != nil {
		n.time("Kept until", new(metav1.NewTime(i.Status.Failure.Time.Add(settings.KeepFailed.Duration.Duration))))
	}
	n.Details = append(n.Details, waysIn(i)...)
	n.detail("Delete", fmt.Sprintf("kubectl delete clusterinstance -n %s %s", i.Namespace, i.Name))
}

// waysIn need no open port, because a guest that failed early is still isolated.
func waysIn(i *v1alpha1.ClusterInstance) []Detail {
	save := func(secret, key, file string) string {
		return fmt.Sprintf("kubectl get secret -n %s %s -o jsonpath='{.data.%s}' | (umask 077; base64 -d >%s)",
			i.Namespace, secret, key, file)
	}
	switch i.Spec.Type {
	case v1alpha1.TypeCRC:
		launcher := fmt.Sprintf("$(kubectl get pod -n %s -l %s=%s --field-selector=status.phase=Running -o name)",
			i.Namespace, guestcluster.EndpointLabel, i.UID)
		return []Detail{
			{"Console", fmt.Sprintf("virtctl console -n %s %s", i.Namespace, i.DerivedName())},
			{"SSH key", save(i.IdentitySecretName(), guestcluster.SSHPrivateKeyKey, "guest.key")},
			{"Bundle SSH key", save(i.IdentitySecretName(), guestcluster.BootSSHPrivateKeyKey, "bundle.key")},
			{"Forward SSH", fmt.Sprintf("kubectl port-forward -n %s %s 2222:22", i.Namespace, launcher)},
			{"Shell", "ssh -i guest.key -i bundle.key -p 2222 core@127.0.0.1"},
		}
	case v1alpha1.TypeHCP:
		return []Detail{
			{"HostedCluster", fmt.Sprintf("kubectl describe hostedcluster -n %s %s", i.Namespace, i.HostedClusterName())},
			{"Control plane, if it was created", "kubectl get pods,virtualmachines -n " + i.ControlPlaneNamespace()},
			{"Console, if that lists a VM", "virtctl console -n " + i.ControlPlaneNamespace() + " VM"},
			{"Kubeconfig, if the API has started", save(i.HostedClusterName()+"-admin-kubeconfig", "kubeconfig", "guest.kubeconfig")},
		}
	case v1alpha1.TypePod:
		return []Detail{{"Shell", fmt.Sprintf("kubectl exec -it -n %s %s -- bash", i.Namespace, i.NodePodNames()[0])}}
	}
	return []Detail{{"Shell", "use ssh with the inventory's credentials and the address of a Host below"}}
}
