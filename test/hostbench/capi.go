package main

import (
	"context"
	"errors"
	"fmt"
	"syscall"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	infrastructure "opdev.io/guestcluster/pkg/apis/infrastructure/v1alpha1"
	"opdev.io/guestcluster/test/internal/capi"
	"opdev.io/guestcluster/test/rigtest"
)

// roles are in the order of the Machines and of the hosts.
var roles = [...]string{"control plane", "worker"}

// bootstrap is one machine in one round; times are in seconds.
type bootstrap struct {
	data              []byte
	start             time.Time
	product, baseline float64
}

type round [len(roles)]bootstrap

func (b *bench) compareMachines(ctx context.Context, rounds int) (err error) {
	if b.pool, err = b.rig.HostPool(namespace, 20, 21); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, capi.Uninstall(ctx, b.rig)) }()
	if err := capi.Install(ctx, b.rig); err != nil {
		return err
	}
	var products, baselines [len(roles)][]float64
	for n := range rounds {
		var r round
		if err := b.productMachines(ctx, &r); err != nil {
			return err
		}
		if err := b.baselineMachines(ctx, &r); err != nil {
			return fmt.Errorf("baseline: %w", err)
		}
		for i, m := range r {
			printMachine(fmt.Sprint("round ", n+1), roles[i], m.product, m.baseline)
			products[i], baselines[i] = append(products[i], m.product), append(baselines[i], m.baseline)
		}
	}
	for i, role := range roles {
		printMachine("median", role, median(products[i]), median(baselines[i]))
	}
	return nil
}

func printMachine(round, role string, product, baseline float64) {
	fmt.Printf("%-8s %-13s  guestcluster %5.1f s   ssh %5.1f s   difference %+5.1f s   ratio %.2f\n", round, role, product, baseline, product-baseline, product/baseline)
}

func (b *bench) productMachines(ctx context.Context, r *round) (err error) {
	cluster := &capi.Cluster{Rig: b.rig, Pool: b.pool}
	defer func() { err = errors.Join(err, cluster.Stop(ctx)) }()
	if err := cluster.StartHosts(ctx); err != nil {
		return err
	}
	syscall.Sync()
	if err := cluster.Create(ctx); err != nil {
		return err
	}
	machines := b.rig.Dynamic.Resource(infrastructure.SchemeGroupVersion.WithResource("sshmachines")).Namespace(namespace)
	return rigtest.Wait(ctx, "two provider IDs", capi.Timeout, func(ctx context.Context) (bool, string, error) {
		list, err := machines.List(ctx, metav1.ListOptions{})
		if err != nil {
			return false, "", err
		}
		for _, machine := range list.Items {
			m := &r[1]
			if _, ok := machine.GetLabels()["cluster.x-k8s.io/control-plane"]; ok {
				m = &r[0]
			}
			err = errors.Join(err, b.observe(ctx, machine, m))
		}
		return r[0].product > 0 && r[1].product > 0, "an SSHMachine is not provisioned", err
	})
}

// observe records when a machine's bootstrap Secret appears, and when it is provisioned.
func (b *bench) observe(ctx context.Context, machine unstructured.Unstructured, m *bootstrap) error {
	if m.data == nil {
		secret, err := b.rig.Kube.CoreV1().Secrets(namespace).Get(ctx, machine.GetName(), metav1.GetOptions{})
		if apierrors.IsNotFound(err) {
			return nil
		}
		if err != nil {
			return err
		}
		m.data, m.start = secret.Data["value"], time.Now()
	}
	provisioned, _, err := unstructured.NestedBool(machine.Object, "status", "initialization", "provisioned")
	if provisioned && m.product == 0 {
		m.product = time.Since(m.start).Seconds()
	}
	return err
}
