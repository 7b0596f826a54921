package run

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"strconv"

	"github.com/spf13/cobra"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/base/leasegroup"
	"opdev.io/guestcluster/internal/cli/cmdutil"
	"opdev.io/guestcluster/internal/cli/session"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/lessee"
)

func (r *Runner) checkGroupSize(command *cobra.Command) error {
	switch flags := command.Flags(); {
	case r.groupSize < 1 || r.groupSize > leasegroup.MaxSize:
		return fmt.Errorf("--group-size must be from 1 to %d", leasegroup.MaxSize)
	case flags.Changed(lessee.ParamGroupSize) && flags.Changed(lessee.ParamSelector):
		return errors.New("--selector and --group-size are both set: a group must name its pool with --pool")
	}
	return nil
}

// numbered returns the name itself for number 1, and otherwise adds the number.
func numbered(name string, number int) string {
	if number == 1 {
		return name
	}
	return name + "-" + strconv.Itoa(number)
}

// newLease adds the number to the --name of each lease but the first.
func (r *Runner) newLease(number int) (*v1alpha1.ClusterLease, error) {
	lease, err := r.order.Lease(r.Clients)
	if err != nil {
		return nil, err
	}
	if r.order.Name != "" {
		lease.Name = numbered(lease.Name, number)
	}
	lease.Spec.HoldOnFailure = cmdutil.APIDuration(r.holdOnFailure.Duration)
	lease.Spec.HeartbeatTimeout, lease.Spec.RenewTime = cmdutil.APIDuration(r.heartbeatTimeout.Duration), new(metav1.Now())
	return lease, nil
}

// newGroup returns the leases with which the command starts. The command can derive their names from the first one's.
func (r *Runner) newGroup() ([]*v1alpha1.ClusterLease, error) {
	first, err := r.newLease(1)
	if err != nil {
		return nil, err
	}
	if r.groupSize > 1 {
		first.Spec.GroupSize = int32(r.groupSize)
		first.Annotations[leasegroup.RemoteRunAnnotation] = rand.Text()
	}
	group := make([]*v1alpha1.ClusterLease, r.groupSize)
	for i := range group {
		group[i] = first.DeepCopy()
		group[i].Name = numbered(first.Name, i+1)
	}
	return group, nil
}

// acquire returns a reserved cluster for each wanted lease, or leaves no lease. It calls onWait if they have to wait.
func (r *Runner) acquire(ctx context.Context, wanted []*v1alpha1.ClusterLease, onWait func()) (_ []*tenancy, err error) {
	var leases []*v1alpha1.ClusterLease
	var group []*tenancy
	defer func() {
		if err == nil {
			return
		}
		for i, t := range group {
			r.ReleaseOrWarn(ctx, leases[i])
			t.whileLeased.run()
		}
	}()
	for _, lease := range wanted {
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		if lease, err = r.Create(ctx, lease); err != nil {
			return nil, err
		}
		t := &tenancy{state: reserved}
		t.untested.Store(r.kind.enabled)
		heartbeat := func(ctx context.Context) { r.Heartbeat(ctx, lease, r.heartbeatTimeout.Duration) }
		t.whileLeased.add(session.Background(ctx, heartbeat))
		leases, group = append(leases, lease), append(group, t)
	}
	if err := r.AwaitBound(ctx, leases, onWait); err != nil {
		return nil, err
	}
	for i, t := range group {
		t.lease = leases[i]
		r.ReportBound(t.lease)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.tenancies = append(r.tenancies, group...)
	return group, nil
}
