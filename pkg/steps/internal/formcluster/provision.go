// Package formcluster forms a Kubernetes cluster with kubeadm, verifies it and publishes its kubeconfig.
// [OnHosts] first claims SSH hosts and has package hostinstall prepare them. [OnImage] uses nodes that need no
// installation. In both cases, another attempt resumes where an interrupted one stopped.
package formcluster

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/utils/clock"

	"opdev.io/guestcluster/internal/base/manifest"
	"opdev.io/guestcluster/internal/bootstrap"
	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/internal/host/kubeadm"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/redact"
	"opdev.io/guestcluster/pkg/steps/internal/hostinstall"
	"opdev.io/guestcluster/pkg/steps/internal/sshconn"
	"opdev.io/guestcluster/pkg/steps/internal/sshhost"
	"opdev.io/guestcluster/pkg/steps/step"
)

type provisioner struct {
	options
	progress io.Writer
	clock    clock.PassiveClock
	began    time.Time
	env      sshhost.Env
	store    *sshhost.Store
	bastions sshconn.Bastions
	ssh      SSH
	// status is what this and earlier attempts have reported to the controller.
	status hostjob.Progress

	job          hostjob.Provision
	cluster      *kubeadm.Cluster
	software     *hostinstall.Software
	manifests    []manifest.Object
	requiredPods []bootstrap.RequiredPod
	// nodes are in the order of the job, without a released bootstrap host.
	nodes []*node
	// tunnelMTU is zero unless the pod network uses VXLAN.
	tunnelMTU int
	// apiNames are what the API server's certificate covers besides api-host.
	apiNames []string

	// admin and api are set once the control plane runs.
	admin *credentials
	api   *guestAPI
}

type phase func(context.Context) error

// run loads the input, and then works within the step's timeout.
func (p *provisioner) run(ctx context.Context, load func() error, work phase) (err error) {
	p.began = p.clock.Now()
	if err := cmp.Or(load(), p.loadAPINames()); err != nil {
		return step.UserError("%w", err)
	}
	if p.env, err = sshhost.EnvFrom(ctx); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, p.timeout)
	defer cancel()
	defer p.close()
	return work(ctx)
}

// roleAt returns the role that the template gives to a position in the job.
func (p *provisioner) roleAt(index int) v1alpha1.HostRole {
	switch {
	case index == 0 && p.job.Template.Pivots():
		return v1alpha1.HostRoleBootstrap
	case index < p.cluster.APIServers:
		return v1alpha1.HostRoleControlPlane
	}
	return v1alpha1.HostRoleWorker
}

func (p *provisioner) close() {
	for _, n := range p.nodes {
		n.disconnect()
	}
	p.bastions.Close()
	if p.api != nil {
		p.api.Client.CloseIdleConnections()
	}
}

// inOrder runs phases one after another, up to the first error.
func inOrder(phases ...phase) phase {
	return func(ctx context.Context) error {
		for _, run := range phases {
			if err := run(ctx); err != nil {
				return err
			}
		}
		return nil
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
