package provisionhost

import (
	"context"
	"fmt"
	"io"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/utils/clock"

	"opdev.io/guestcluster/internal/hostjob"
	"opdev.io/guestcluster/internal/kubeadm"
	"opdev.io/guestcluster/internal/manifest"
	"opdev.io/guestcluster/internal/sshhost"
	"opdev.io/guestcluster/pkg/redact"
	"opdev.io/guestcluster/pkg/steps/internal/hostinstall"
	"opdev.io/guestcluster/pkg/steps/step"
)

type provisioner struct {
	options
	progress io.Writer
	clock    clock.PassiveClock
	began    time.Time
	env      sshhost.Env

	job       hostjob.Provision
	cluster   *kubeadm.Cluster
	software  *hostinstall.Software
	manifests []manifest.Object
	// nodes has the control plane first.
	nodes []*node

	// admin and api are set once the control plane runs.
	admin *credentials
	api   *guestAPI
}

type phase func(context.Context) error

// Run provisions the cluster.
func (p *provisioner) Run(ctx context.Context) (err error) {
	p.began = p.clock.Now()
	if err := p.load(); err != nil {
		return step.UserError("%w", err)
	}
	if p.env, err = sshhost.EnvFrom(ctx); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, p.timeout)
	defer cancel()
	defer p.close()
	controlPlane, workers := p.nodes[:1], p.nodes[1:]
	for _, run := range []phase{
		p.each(p.nodes, p.inspect),
		p.checkLayout,
		p.claimHosts,
		// The control plane has the download bandwidth to itself; the workers install during its start.
		p.each(controlPlane, p.install),
		together(p.each(controlPlane, p.initControlPlane), p.each(workers, p.install)),
		together(p.joinWorkers, p.applyManifests),
		p.waitForNodes,
		together(p.each(p.nodes, p.waitForDNS), p.deleteTokens),
		p.publish,
	} {
		if err := run(ctx); err != nil {
			return err
		}
	}
	return nil
}

func (p *provisioner) close() {
	for _, n := range p.nodes {
		n.disconnect()
	}
	if p.api != nil {
		p.api.Client.CloseIdleConnections()
	}
}

// together runs phases concurrently. The first error cancels the others.
func together(phases ...phase) phase {
	return func(ctx context.Context) error {
		group, ctx := errgroup.WithContext(ctx)
		for _, run := range phases {
			group.Go(func() error { return run(ctx) })
		}
		return group.Wait()
	}
}

// poll repeats try until it succeeds, returns a classified error or reaches ready-timeout.
func (p *provisioner) poll(ctx context.Context, try phase) error {
	ctx, cancel := context.WithTimeout(ctx, p.readyTimeout)
	defer cancel()
	return step.Retry(ctx, wait.Backoff{Duration: 200 * time.Millisecond, Factor: 1.03, Steps: 100}, p.progress, try)
}

func (p *provisioner) report(event string) {
	fmt.Fprintf(p.progress, "%s (%.1f s)\n", event, p.clock.Since(p.began).Seconds())
}

// progressLog serializes and redacts the lines of concurrent phases.
type progressLog struct {
	mu sync.Mutex
	to io.Writer
}

func (l *progressLog) Write(text []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	_, err := io.WriteString(l.to, redact.Text(string(text)))
	return len(text), err
}
