package rigtest

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/rig/confine"
	"opdev.io/guestcluster/test/rig/hosts"
)

// ExamplePool is the pool of a folder of examples/, in a namespace of the caller's choice.
type ExamplePool struct {
	Namespace string
	Lab       *hosts.Lab
	Pool      v1alpha1.ClusterPool
	// Timeout bounds the waits for a lease and for the Hosts.
	Timeout time.Duration

	rig *Rig
	// folder is below examples/, and its files name the namespace original.
	folder, original string
}

// ExamplePool reads the pool.yaml of a folder of examples/ whose namespace is clusters. The pool gets another name,
// and no spares. It creates nothing.
func (r *Rig) ExamplePool(folder, name string) (*ExamplePool, error) {
	p := &ExamplePool{
		Namespace: exampleNamespace, Lab: &hosts.Lab{State: confine.State(r.state)}, Timeout: 25 * time.Minute,
		rig: r, folder: folder, original: exampleNamespace,
	}
	err := p.decode("pool.yaml", &p.Pool)
	p.Pool.Name = name
	p.Pool.Spec.MinSize, p.Pool.Spec.WarmSpares, p.Pool.Spec.MaxConcurrent = 0, 0, 1
	return p, err
}

func (p *ExamplePool) example(file string) (string, error) {
	text, err := os.ReadFile(filepath.Join(p.rig.Root, "examples", p.folder, file))
	return strings.ReplaceAll(string(text), ": "+p.original+"\n", ": "+p.Namespace+"\n"), err
}

func (p *ExamplePool) decode(file string, into metav1.Object) error {
	text, err := p.example(file)
	if err != nil {
		return err
	}
	return yaml.UnmarshalStrict([]byte(text), into)
}

// CreatePool creates the pool.
func (p *ExamplePool) CreatePool(ctx context.Context) error {
	_, err := p.rig.Guest.GuestclusterV1alpha1().ClusterPools(p.Namespace).Create(ctx, &p.Pool, metav1.CreateOptions{})
	return err
}

// DeletePool deletes the pool and its leases, and waits until they are gone.
func (p *ExamplePool) DeletePool(ctx context.Context) error {
	client := p.rig.Guest.GuestclusterV1alpha1()
	pools := client.ClusterPools(p.Namespace)
	// The pool is first, so that it replaces no released cluster.
	if err := ignoreNotFound(pools.Delete(ctx, p.Pool.Name, metav1.DeleteOptions{})); err != nil {
		return err
	}
	leases, err := client.ClusterLeases(metav1.NamespaceAll).List(ctx, metav1.ListOptions{})
	if err != nil {
		return err
	}
	for _, lease := range leases.Items {
		if ref := lease.Spec.PoolRef; ref.Namespace == p.Namespace && ref.Name == p.Pool.Name {
			if err := deleteAndWait(ctx, client.ClusterLeases(lease.Namespace), lease.Name); err != nil {
				return err
			}
		}
	}
	return waitDeleted(ctx, pools, p.Pool.Name)
}
