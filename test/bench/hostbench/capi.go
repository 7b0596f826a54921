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
	"opdev.io/guestcluster/test/internal/rounds"
	"opdev.io/guestcluster/test/rigtest"
)

// roles are in the order of the Machines and of the hosts.
var roles = [...]string{"control plane", "worker"}

// bootstrap is one machine in one round.
type bootstrap struct {
	data    []byte
	start   time.Time
	seconds float64
}

type round [len(roles)]bootstrap

func (b *bench) compareMachines(ctx context.Context) (err error) {
	if b.pool, err = b.rig.HostPool(namespace, 20, 21); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, capi.Uninstall(ctx, b.rig)) }()
	if err := capi.Install(ctx, b.rig); err != nil {
		return err
	}
	measure := map[string]func(context.Context, *round) error{product: b.productMachines, baseline: b.baselineMachines}
	figures := map[string]*[len(roles)]rounds.Sample{product: {}, baseline: {}}
	var r round
	for n, side := range rounds.Alternate(b.rounds, b.sides()...) {
		if err := measure[side](ctx, &r); err != nil {
			return fmt.Errorf("%s: %w", side, err)
		}
		fmt.Printf("round %-2d %-13s %s %5.1f s   %s %5.1f s\n", n, side, roles[0], r[0].seconds, roles[1], r[1].seconds)
		for i, m := range r {
			figures[side][i] = append(figures[side][i], m.seconds)
		}
	}
	for i, role := range roles {
		ours, theirs := figures[product][i], figures[baseline][i]
		fmt.Printf("%-8s %-13s guestcluster %s", "median", role, ours.Summary(1, "s"))
		if b.withBaseline {
			fmt.Printf("   ssh %s   difference %+.1f s   ratio %.2f", theirs.Summary(1, "s"), ours.Median()-theirs.Median(), ours.Median()/theirs.Median())
		}
		fmt.Println()
	}
	return nil
}

func (b *bench) productMachines(ctx context.Context, r *round) (err error) {
	*r = round{}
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
		return r[0].seconds > 0 && r[1].seconds > 0, "an SSHMachine is not provisioned", err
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
	if provisioned && m.seconds == 0 {
		m.seconds = time.Since(m.start).Seconds()
	}
	return err
}
