package sshhost

import (
	"context"
	"errors"
	"fmt"
	"time"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/steps/internal/etcd"
	"opdev.io/guestcluster/pkg/steps/internal/sshconn"
	"opdev.io/guestcluster/pkg/steps/step"
)

const (
	// etcd refuses a change of its members for five seconds after one has connected, and during an election.
	leaveAttempts = 20
	leavePause    = 2 * time.Second

	stopBootstrapScript = `claim_is '*' || exit "$exit_fenced"; systemctl stop -- 'guestcluster-*.service' || true`
)

// leaveEtcd removes the host's etcd member while that still runs, because one of two members cannot remove the other.
// It first stops kubeadm, which could still add the member. It leaves the kubelet alone, so that a member that
// cannot leave keeps running, also after a reboot.
func (c cleaner) leaveEtcd(ctx context.Context) error {
	c.log("leaving etcd")
	_, err := c.run(ctx, sshconn.Command{Name: "stop the bootstrap", Script: stopBootstrapScript})
	if err != nil {
		return err
	}
	for attempt := 1; ; attempt++ {
		err := etcd.Host(c.run).Leave(ctx)
		_, ofConnection := errors.AsType[*v1alpha1.HostProblem](err)
		if err == nil || ofConnection {
			return err
		}
		if attempt == leaveAttempts || !step.Pause(ctx, leavePause) {
			return sshconn.Problem(v1alpha1.ReasonResetFailed, fmt.Sprintf("the host's etcd member could not leave its cluster, "+
				"and keeps running for the quorum: %v; repair the other members, or force the reset", err))
		}
	}
}
