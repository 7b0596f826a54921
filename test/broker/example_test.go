package broker_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"os/signal"
	"syscall"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/client/clientset/versioned"
)

// This example leases a cluster from the pool that the variable POOL names, reads its kubeconfig and releases it.
// It uses the current context of kubectl, whose namespace gets the lease. If the pool is in another namespace, name
// that in the variable POOL_NAMESPACE. Outside the management cluster, the pool must be exposed.
//
// To use it in your own module, rename the package and this function to main. Then run this there, with the path of
// your clone of Guestcluster as CLONE:
//
//	go mod edit -require opdev.io/guestcluster@v0.0.0 -replace opdev.io/guestcluster=CLONE && go mod tidy
func Example() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	err := withCluster(ctx, os.Getenv("POOL"), func(cluster *rest.Config) error {
		// Create your clients from cluster, and run your tests here.
		log.Print("leased ", cluster.Host)
		return nil
	})
	if err != nil {
		log.Fatal(err)
	}
}

// withCluster calls use with a leased cluster. It releases the lease in any case, which deletes the cluster.
func withCluster(ctx context.Context, pool string, use func(*rest.Config) error) (err error) {
	kubeconfig := clientcmd.NewNonInteractiveDeferredLoadingClientConfig(clientcmd.NewDefaultClientConfigLoadingRules(), nil)
	namespace, _, err := kubeconfig.Namespace()
	if err != nil {
		return err
	}
	management, err := kubeconfig.ClientConfig()
	if err != nil {
		return err
	}
	client, err := versioned.NewForConfig(management)
	if err != nil {
		return err
	}
	leases := client.GuestclusterV1alpha1().ClusterLeases(namespace)
	lease, err := leases.Create(ctx, &v1alpha1.ClusterLease{
		ObjectMeta: metav1.ObjectMeta{GenerateName: "example-"},
		Spec: v1alpha1.ClusterLeaseSpec{
			PoolRef: v1alpha1.PoolReference{Namespace: os.Getenv("POOL_NAMESPACE"), Name: pool},
			// These limits end the lease even if this program is killed.
			AcquireTimeout: &v1alpha1.Duration{Duration: metav1.Duration{Duration: 30 * time.Minute}},
			TTL:            &v1alpha1.Duration{Duration: metav1.Duration{Duration: time.Hour}},
		},
	}, metav1.CreateOptions{})
	if err != nil {
		return err
	}
	defer func() {
		// The release must also be sent after ctx has ended.
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Minute)
		defer cancel()
		release := []byte(`{"spec":{"release":true}}`)
		_, releaseErr := leases.Patch(ctx, lease.Name, types.MergePatchType, release, metav1.PatchOptions{})
		err = errors.Join(err, releaseErr)
	}()

	err = wait.PollUntilContextCancel(ctx, time.Second, true, func(ctx context.Context) (bool, error) {
		current, err := leases.Get(ctx, lease.Name, metav1.GetOptions{})
		if err != nil {
			return false, err
		}
		lease = current
		if lease.Ending() {
			return false, errors.New("it has ended")
		}
		return lease.Status.Phase == v1alpha1.LeaseBound, nil
	})
	if err != nil {
		return fmt.Errorf("wait for lease %s: %w; %s: %s",
			lease.Name, err, lease.Status.BoundReason(), lease.Status.BoundMessage())
	}
	cluster, err := leasedConfig(ctx, management, lease)
	if err != nil {
		return err
	}
	return use(cluster)
}

// leasedConfig reads the kubeconfig of a lease that is Bound.
func leasedConfig(ctx context.Context, management *rest.Config, lease *v1alpha1.ClusterLease) (*rest.Config, error) {
	client, err := kubernetes.NewForConfig(management)
	if err != nil {
		return nil, err
	}
	secret, err := client.CoreV1().Secrets(lease.Namespace).Get(ctx, lease.AccessSecretName(), metav1.GetOptions{})
	if err != nil {
		return nil, err
	}
	// Whoever can write Secrets in this namespace can change the kubeconfig, and make it run a program on your machine.
	// If you do not trust them, check it as in docs/reference/plugin.md#when-a-kubeconfig-is-refused.
	return clientcmd.RESTConfigFromKubeConfig(secret.Data[guestcluster.KubeconfigKey])
}
