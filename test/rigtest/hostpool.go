package rigtest

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/hostclient"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/rig/hosts"
)

const (
	// exampleNamespace is shared by the examples of all topologies.
	exampleNamespace = "clusters"
	// hostTimeout bounds one provisioning or reset on a busy machine.
	hostTimeout = 10 * time.Minute
)

// HostPool is examples/host on test hosts. Callers may edit Inventory and Pool before they are created.
type HostPool struct {
	ExamplePool
	// Machines has the control plane first.
	Machines  []hosts.Host
	Inventory v1alpha1.HostInventory
	// Password, if set, replaces the SSH key in the credentials.
	Password string

	api hostclient.API
}

// HostPool reads the example and substitutes the namespace, the rig's settings and
// one to three test hosts, which form one cluster. It creates nothing.
func (r *Rig) HostPool(namespace string, numbers ...int) (*HostPool, error) {
	p, err := r.examplePool("", namespace, numbers)
	if err == nil {
		p.Pool.Spec.Template.Host.Workers.Replicas = new(int32(len(numbers) - 1))
	}
	return p, err
}

// HAHostPool is the highly available example without a spare, on five test hosts from a number on.
func (r *Rig) HAHostPool(namespace string, first int) (*HostPool, error) {
	p, err := r.examplePool("ha-", namespace, []int{first, first + 1, first + 2, first + 3, first + 4})
	if err == nil {
		p.Pool.Spec.MinSize = 0
	}
	return p, err
}

func (r *Rig) examplePool(filePrefix, namespace string, numbers []int) (*HostPool, error) {
	lab, err := hosts.Connect()
	if err != nil {
		return nil, err
	}
	p := &HostPool{ExamplePool: ExamplePool{Namespace: namespace, Lab: lab, Timeout: hostTimeout, rig: r, folder: "host", original: exampleNamespace}, api: hostclient.NewAPI(r.Guest)}
	if err := errors.Join(p.decode(filePrefix+"inventory.yaml", &p.Inventory), p.decode(filePrefix+"pool.yaml", &p.Pool)); err != nil {
		return nil, err
	}
	// The example has one address of each kind, in this order.
	addresses := []func(hosts.Host) string{hosts.Host.IPv4, hosts.Host.DNSName, hosts.Host.IPv6}
	spec := &p.Inventory.Spec
	if len(numbers) == 0 || len(numbers) > len(spec.Hosts) {
		return nil, fmt.Errorf("got %d hosts, want 1 to %d", len(numbers), len(spec.Hosts))
	}
	spec.Hosts = spec.Hosts[:len(numbers)]
	for i, number := range numbers {
		p.Machines = append(p.Machines, lab.Host(number))
		spec.Hosts[i].Address = addresses[i%len(addresses)](p.Machines[i])
	}
	spec.DownloadMirror, spec.ImageRepository = hosts.MirrorURL, hosts.ImageRepository
	spec.KubernetesVersion = v1alpha1.ReleaseVersion(hosts.KubernetesVersion)
	spec.TrustedCA, spec.ContainerdConfig = string(lab.CA), hosts.ContainerdConfig
	p.Pool.Spec.MaxConcurrent = 1 // a typed client sends 0, which the API server does not default
	template := p.Pool.Spec.Template.Host
	template.KubeadmPatches = strings.Join(hosts.KubeadmPatches, "---\n")
	return p, nil
}

// Start deletes what an earlier run left, boots new hosts, waits until they are
// Available and creates the pool. Call Stop even if it fails.
func (p *HostPool) Start(ctx context.Context) error {
	if err := p.StartInventory(ctx); err != nil {
		return err
	}
	return p.CreatePool(ctx)
}

// StartInventory is Start without the pool.
func (p *HostPool) StartInventory(ctx context.Context) error {
	if err := p.Stop(ctx); err != nil {
		return err
	}
	if err := hosts.Each(ctx, p.Machines, hosts.Host.Up); err != nil {
		return err
	}
	if err := p.CreateInventory(ctx); err != nil {
		return err
	}
	_, err := p.WaitHosts(ctx, v1alpha1.HostAvailable)
	return err
}

// CreateInventory creates the namespace, the credentials and the inventory.
func (p *HostPool) CreateInventory(ctx context.Context) error {
	namespace, err := p.example("namespace.yaml")
	if err != nil {
		return err
	}
	if p.Namespace != exampleNamespace {
		if err := waitDeleted(ctx, p.rig.Kube.CoreV1().Namespaces(), p.Namespace); err != nil {
			return err
		}
	}
	if err := p.rig.ApplyText(ctx, "", namespace); err != nil {
		return err
	}
	if p.Namespace != exampleNamespace {
		if err := p.rig.LabelNamespace(ctx, p.Namespace, PodSecurityLabel, "restricted"); err != nil {
			return err
		}
	}
	login := "--from-file=sshKey=" + p.Lab.KeyFile()
	if p.Password != "" {
		login = "--from-literal=sshPassword=" + p.Password
	}
	if _, err := p.rig.Exec(ctx, "", "kubectl", "-n", p.Namespace, "create", "secret", "generic", p.Inventory.Spec.CredentialsRef.Name,
		"--from-literal=sshUser="+hosts.User, login); err != nil {
		return err
	}
	_, err = p.api.Inventories(p.Namespace).Create(ctx, &p.Inventory, metav1.CreateOptions{})
	return err
}

// Stop deletes all that Start created, except the examples' shared namespace,
// and wipes the hosts. It also works after ctx is cancelled.
func (p *HostPool) Stop(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), hostTimeout)
	defer cancel()
	core := p.rig.Kube.CoreV1()
	err := errors.Join(p.DeletePool(ctx),
		deleteAndWait(ctx, p.api.Inventories(p.Namespace), p.Inventory.Name),
		deleteAndWait(ctx, core.Secrets(p.Namespace), p.Inventory.Spec.CredentialsRef.Name),
		hosts.Each(ctx, p.Machines, hosts.Host.Wipe))
	if p.Namespace == exampleNamespace {
		return err
	}
	// A Host that a test left quarantined can still have its claim.
	err = errors.Join(err, p.rig.ConfirmDeletion(ctx, p.Namespace))
	return errors.Join(err, ignoreNotFound(core.Namespaces().Delete(ctx, p.Namespace, metav1.DeleteOptions{})))
}

type deleter[T metav1.Object] interface {
	Get(context.Context, string, metav1.GetOptions) (T, error)
	Delete(context.Context, string, metav1.DeleteOptions) error
}

func deleteAndWait[T metav1.Object](ctx context.Context, client deleter[T], name string) error {
	if err := client.Delete(ctx, name, metav1.DeleteOptions{}); err != nil {
		return ignoreNotFound(err)
	}
	return waitDeleted(ctx, client, name)
}

func waitDeleted[T metav1.Object](ctx context.Context, client deleter[T], name string) error {
	return Wait(ctx, "deletion of "+name, hostTimeout, func(ctx context.Context) (bool, string, error) {
		object, err := client.Get(ctx, name, metav1.GetOptions{})
		if err != nil {
			return apierrors.IsNotFound(err), "", ignoreNotFound(err)
		}
		return false, fmt.Sprintf("%T with finalizers %v", object, object.GetFinalizers()), nil
	})
}

func ignoreNotFound(err error) error {
	if apierrors.IsNotFound(err) {
		return nil
	}
	return err
}
