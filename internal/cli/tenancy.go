package cli

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"

	"k8s.io/client-go/tools/clientcmd"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// tenancy is a bound lease of run. Only --kind leads to a second.
type tenancy struct {
	lease *v1alpha1.ClusterLease
	// access works on this machine, and internal is the kubeconfig as the lease has it.
	access   credentials
	internal []byte
	// whileUsed and whileLeased stop the work that ends with the cluster's use, and with the lease.
	whileUsed, whileLeased stops

	// The runner's mutex guards these.
	state    tenancyState
	kindName string
}

type tenancyState int

const (
	// unused waits for kind create cluster, or is the cluster of a run without --kind.
	unused tenancyState = iota
	// reserved belongs to a call of kind that is under way.
	reserved
	created
	// deleted keeps its lease for diagnostics and a hold.
	deleted
	released
)

type stops []func()

func (s *stops) add(stop func()) { *s = append(*s, stop) }

func (s *stops) run() {
	for _, stop := range slices.Backward(*s) {
		stop()
	}
	*s = nil
}

// acquire returns a reserved cluster, or leaves no lease.
func (r *runner) acquire(ctx context.Context, wanted *v1alpha1.ClusterLease) (*tenancy, error) {
	lease, err := r.create(ctx, wanted)
	if err != nil {
		return nil, err
	}
	t := &tenancy{state: reserved}
	t.whileLeased.add(background(ctx, func(ctx context.Context) { r.heartbeat(ctx, lease, r.heartbeatTimeout.Duration) }))
	if t.lease, err = r.awaitBound(ctx, lease); err != nil {
		r.releaseOrWarn(ctx, t.lease)
		t.whileLeased.run()
		return nil, err
	}
	r.reportBound(t.lease)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.tenancies = append(r.tenancies, t)
	return t, nil
}

// connect makes a cluster usable from this machine, and reports its loss to the command.
func (r *runner) connect(ctx context.Context, t *tenancy) error {
	access, err := r.credentials(ctx, t.lease)
	if err != nil {
		return err
	}
	internal := access.kubeconfig
	local, stop := r.forwardUntilStopped(ctx, t.lease, internal)
	t.whileLeased.add(stop)
	access.kubeconfig = local
	r.mu.Lock()
	t.access, t.internal = access, internal
	r.mu.Unlock()
	if err := r.loadImages(ctx, access.kubeconfig); err != nil {
		return err
	}
	if ctx.Err() != nil {
		return ctx.Err()
	}
	t.whileUsed.add(r.watchPolicies(ctx, t.lease, access.kubeconfig))
	t.whileUsed.add(background(ctx, func(ctx context.Context) {
		if err := r.awaitLoss(ctx, t.lease); err != nil {
			select {
			case r.lost <- fmt.Errorf("%w; the command was stopped", err):
			default: // another lease has ended first
			}
		}
	}))
	return nil
}

func (r *runner) loadImages(ctx context.Context, kubeconfig []byte) error {
	if r.images == nil {
		return nil
	}
	r.loading.Lock()
	defer r.loading.Unlock()
	if !r.kind.enabled {
		defer r.images.Close() // frees temporary files
	}
	return r.images.Load(ctx, kubeconfig, nil, r.reporter())
}

// ending says what precedes or replaces a release.
type ending struct{ diagnose, hold bool }

// end releases or holds a lease that the caller has reserved.
func (r *runner) end(ctx context.Context, t *tenancy, e ending) {
	t.whileUsed.run()
	if e.diagnose {
		r.collectOrWarn(ctx, t.lease, r.diagnosticsOf(t))
	}
	if !e.hold || !r.hold(ctx, t.lease) {
		r.releaseOrWarn(ctx, t.lease)
	}
	t.whileLeased.run()
}

// diagnosticsOf gives each of several clusters its own directory.
func (r *runner) diagnosticsOf(t *tenancy) diagnosticsFlags {
	r.mu.Lock()
	defer r.mu.Unlock()
	flags, name := r.diagnostics, t.lease.Name
	if t.kindName != "" {
		name = kindPrefix + t.kindName + "-" + name
	}
	if flags.dir != "" && r.orders > 1 {
		flags.dir = filepath.Join(flags.dir, name)
	}
	return flags
}

// take moves the clusters that are in one of some states to another. The caller holds the mutex.
func (r *runner) take(to tenancyState, from ...tenancyState) (taken []*tenancy) {
	for _, t := range r.tenancies {
		if slices.Contains(from, t.state) {
			t.state, taken = to, append(taken, t)
		}
	}
	return taken
}

// setState also tells the plugins that the command starts.
func (r *runner) setState(t *tenancy, state tenancyState) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	t.state = state
	file := r.description
	for _, t := range r.tenancies {
		guest := guestEntry{Lease: leaseKey(t.lease), Released: t.state == released}
		if t.state == created {
			guest.KindName = t.kindName
		}
		for _, kubeconfig := range [][]byte{t.access.kubeconfig, t.internal} {
			if config, err := clientcmd.Load(kubeconfig); err == nil && currentServer(config) != "" {
				guest.Servers = append(guest.Servers, currentServer(config))
			}
		}
		file.Guests = append(file.Guests, guest)
	}
	return file.write(r.runFilePath())
}

func (r *runner) runFilePath() string { return filepath.Join(r.dir, "run.json") }
