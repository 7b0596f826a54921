package provisionhost

import (
	"context"
	"errors"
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

func TestKubeadmIsRepeatedOnlyForRequestsThatItSendsOnce(t *testing.T) {
	const (
		timeout = ` "https://192.0.2.1:6443/api/v1?timeout=10s": context deadline exceeded`
		service = "error: error execution phase addon/coredns: unable to create a new DNS service: Post" + timeout
	)
	for _, tt := range []struct {
		output         string
		failures, runs int
	}{
		{service, 1, 2},
		{service, 2, 3},
		{service, 9, 3},
		{`error execution phase kubelet-start: cannot get Node "a": Get` + timeout, 1, 2},
		{"error: error execution phase preflight: unable to fetch the kubeadm-config ConfigMap: failed to get component configs: Get" + timeout, 1, 2},
		{`error execution phase mark-control-plane: error patching Node "a": Patch` + timeout, 1, 2},
		{"error: error execution phase etcd-join: error creating local etcd static pod manifest file: context deadline exceeded", 1, 2},
		{"error: error execution phase upload-config/kubeadm: unable to create ClusterRoleBinding: Post" + timeout, 1, 1},
		{service + "\nerror: error execution phase wait-control-plane: Get" + timeout, 1, 1},
	} {
		for command, run := range map[string]func(*provisioner, context.Context, *node) error{
			"init": func(p *provisioner, ctx context.Context, n *node) error { return p.kubeadmInit(ctx, n, initAddons) },
			"join": func(p *provisioner, ctx context.Context, n *node) error { return p.join(ctx, n, nil) },
		} {
			synctest.Test(t, func(t *testing.T) {
				p, runs := newProvisioner(), 0
				p.cluster, _ = kubeadm.New(&v1alpha1.HostTemplate{})
				failure := &sshconn.ExitError{Code: 1, Stderr: "log\n" + tt.output + "\n"}
				n := &node{role: v1alpha1.HostRoleWorker, facts: &sshhost.Facts{}, shell: shellFunc(func(context.Context, sshconn.Command) (string, error) {
					if runs++; runs <= tt.failures {
						return "", failure
					}
					return "", nil
				})}
				err := run(p, t.Context(), n)
				if runs != tt.runs || errors.Is(err, failure) != (tt.runs <= tt.failures) {
					t.Errorf("%s after %d times %q: %d runs, want %d: %v", command, tt.failures, tt.output, runs, tt.runs, err)
				}
			})
		}
	}
}
