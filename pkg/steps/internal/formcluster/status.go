package formcluster

import (
	"cmp"
	"context"
	"errors"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/steps/internal/sshhost"
)

// loadStatus precedes all SSH connections, because a released bootstrap host may have another consumer.
func (p *provisioner) loadStatus(ctx context.Context) (err error) {
	if p.store, err = sshhost.NewStore(p.env.Config, p.namespace); err != nil || p.job.Progress == "" {
		return err
	}
	if p.status, err = p.store.Progress(ctx, p.job.Progress); err != nil {
		return err
	}
	p.status.StartTime = cmp.Or(p.status.StartTime, &metav1.Time{Time: p.began})
	if p.nodes[0].isBootstrap() && p.status.BootstrapReleased() {
		p.nodes = p.nodes[1:]
	}
	return nil
}

func (p *provisioner) saveStatus(ctx context.Context) error {
	if p.job.Progress == "" {
		return nil
	}
	return p.store.SetProgress(ctx, p.job.Progress, p.status)
}

// enter reports a stage, unless an earlier attempt has reached it.
func (p *provisioner) enter(stage v1alpha1.HostStage) phase {
	return func(ctx context.Context) error {
		if p.status.Reached(stage) {
			return nil
		}
		p.status.Advance(stage)
		p.report("stage " + string(stage))
		return p.saveStatus(ctx)
	}
}

// stamp sets a time of p.status, unless an earlier attempt has set it.
func (p *provisioner) stamp(field **metav1.Time) phase {
	return func(ctx context.Context) error {
		if *field != nil {
			return nil
		}
		*field = &metav1.Time{Time: p.clock.Now()}
		return p.saveStatus(ctx)
	}
}

func (p *provisioner) waitForDrain(ctx context.Context) error {
	if p.job.Progress == "" {
		return nil
	}
	return p.poll(ctx, func(ctx context.Context) error {
		if drained, err := p.store.Drained(ctx, p.job.Progress); drained || err != nil {
			return err
		}
		return errors.New("the controller has not removed the bootstrap host from the EndpointSlice")
	})
}
