package rigtest

import (
	"context"
	"fmt"
	"net/http"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/clientcmd"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// HostCluster is a leased cluster on test hosts or in pods.
type HostCluster struct {
	Lease *v1alpha1.ClusterLease
	// Kubeconfig works inside the rig; Kube also works outside.
	Kubeconfig []byte
	Kube       kubernetes.Interface
}

// Acquire creates a lease and waits until it is bound.
func (p *ExamplePool) Acquire(ctx context.Context, name string) (*HostCluster, error) {
	lease, err := p.CreateLease(ctx, name)
	if err != nil {
		return nil, err
	}
	return p.WaitBound(ctx, lease)
}

// CreateLease creates a lease in the pool's namespace.
func (p *ExamplePool) CreateLease(ctx context.Context, name string) (*v1alpha1.ClusterLease, error) {
	lease := &v1alpha1.ClusterLease{ObjectMeta: metav1.ObjectMeta{Name: name}}
	lease.Spec.PoolRef.Namespace, lease.Spec.PoolRef.Name = p.Namespace, p.Pool.Name
	return p.rig.Guest.GuestclusterV1alpha1().ClusterLeases(p.Namespace).Create(ctx, lease, metav1.CreateOptions{})
}

// WaitBound waits for a lease's cluster. A failed provisioning run is an error, although the pool would retry.
func (p *ExamplePool) WaitBound(ctx context.Context, lease *v1alpha1.ClusterLease) (*HostCluster, error) {
	client := p.rig.Guest.GuestclusterV1alpha1()
	err := Wait(ctx, "binding of lease "+lease.Name, p.Timeout, func(ctx context.Context) (bool, string, error) {
		pool, err := client.ClusterPools(p.Namespace).Get(ctx, p.Pool.Name, metav1.GetOptions{})
		if err != nil {
			return false, "", err
		}
		if failure := pool.Status.LastFailure; failure != nil && pool.Status.ConsecutiveFailures > 0 {
			return false, "", fmt.Errorf("provisioning %w: %s", ErrFailed, failure.Message)
		}
		live, err := client.ClusterLeases(lease.Namespace).Get(ctx, lease.Name, metav1.GetOptions{})
		if err != nil {
			return false, "", err
		}
		lease = live
		return lease.Status.Phase == v1alpha1.LeaseBound, lease.Status.BoundMessage(), nil
	})
	if err != nil {
		return nil, err
	}
	return p.connect(ctx, lease)
}

// WaitSpare waits for a Ready instance without a lease. A failed provisioning run is an error.
func (p *ExamplePool) WaitSpare(ctx context.Context) error {
	return Wait(ctx, "a Ready spare", p.Timeout, func(ctx context.Context) (bool, string, error) {
		instances, err := p.rig.Guest.GuestclusterV1alpha1().ClusterInstances(p.Namespace).List(ctx, metav1.ListOptions{})
		if err != nil {
			return false, "", err
		}
		state := "no instance"
		for _, i := range instances.Items {
			if i.Status.Failure != nil {
				return false, "", fmt.Errorf("provisioning %w: %s", ErrFailed, i.Status.Failure.Message)
			}
			if i.IsReady() && i.Spec.ClaimRef == nil && i.DeletionTimestamp == nil {
				return true, "", nil
			}
			state = fmt.Sprint(i.Status.Conditions)
		}
		return false, state, nil
	})
}

func (p *ExamplePool) connect(ctx context.Context, lease *v1alpha1.ClusterLease) (*HostCluster, error) {
	secret, err := p.rig.Kube.CoreV1().Secrets(lease.Namespace).Get(ctx, lease.AccessSecretName(), metav1.GetOptions{})
	if err != nil {
		return nil, err
	}
	cluster := &HostCluster{Lease: lease, Kubeconfig: secret.Data[guestcluster.KubeconfigKey]}
	cluster.Kube, err = p.Client(cluster.Kubeconfig)
	return cluster, err
}

// Client reaches a cluster from outside the rig. It has its own connections and no rate limit.
func (p *ExamplePool) Client(kubeconfig []byte) (kubernetes.Interface, error) {
	config, err := clientcmd.RESTConfigFromKubeConfig(kubeconfig)
	if err != nil {
		return nil, err
	}
	config.Dial, config.Proxy, config.QPS = p.Lab.Dial, http.ProxyURL(nil), -1
	return kubernetes.NewForConfig(config)
}

// Release releases a lease and does not wait for the reset.
func (p *ExamplePool) Release(ctx context.Context, lease *v1alpha1.ClusterLease) error {
	_, err := p.rig.Guest.GuestclusterV1alpha1().ClusterLeases(lease.Namespace).Patch(ctx, lease.Name,
		types.MergePatchType, []byte(`{"spec":{"release":true}}`), metav1.PatchOptions{})
	return err
}
