package provisionhost

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"opdev.io/guestcluster/internal/host/kubeadm"
	"opdev.io/guestcluster/internal/remote/sshconn"
	"opdev.io/guestcluster/internal/remote/sshhost"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

func TestOnlyAWorkerThatCannotRunCoreDNSWaitsForTheAddons(t *testing.T) {
	for _, resolvers := range [][]string{{"192.0.2.53"}, nil} {
		synctest.Test(t, func(t *testing.T) {
			p := newProvisioner()
			p.cluster, _ = kubeadm.New(&v1alpha1.HostTemplate{})
			slow := shellFunc(func(context.Context, sshconn.Command) (string, error) {
				time.Sleep(time.Second)
				return "", nil
			})
			for i := range 2 {
				facts := &sshhost.Facts{}
				facts.Network = &v1alpha1.HostNetwork{Resolvers: resolvers}
				p.nodes = append(p.nodes, &node{role: p.roleAt(i), index: i, facts: facts, shell: slow})
			}
			began, waited := time.Now(), false
			err := p.completeCluster(func(context.Context) error {
				waited = time.Since(began) > 0
				return nil
			})(t.Context())
			if err != nil || waited != (resolvers == nil) {
				t.Errorf("resolvers %v: the join waited: %t; %v", resolvers, waited, err)
			}
		})
	}
}
