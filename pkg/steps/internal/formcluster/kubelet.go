package formcluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"opdev.io/guestcluster/internal/bootstrap"
	"opdev.io/guestcluster/pkg/steps/internal/sshconn"
)

// kubeletWait is shorter than the API server's own wait for a connection, and than the client's for a response.
const kubeletWait = 10 * time.Second

var errKubeletBlocked = errors.New("the API server cannot connect to the kubelet")

// waitForKubelet waits until the API server reaches a kubelet, as it must for logs and exec, unless the patches forgo those.
func (p *provisioner) waitForKubelet(ctx context.Context, n *node) error {
	if !p.cluster.For(n.Name).KubeletListens(n.index > 0) {
		return nil
	}
	blocked := p.newStreak()
	return p.poll(ctx, func(ctx context.Context) error { return blocked.judge(p.checkKubelet(ctx, n), errKubeletBlocked) })
}

// checkKubelet blames the network only while the API server answers and the kubelet listens.
func (p *provisioner) checkKubelet(ctx context.Context, n *node) error {
	cause := p.probeKubelet(ctx, n.Name)
	if cause == nil {
		return nil
	}
	object, err := bootstrap.Read[corev1.Node](ctx, p.api.get(nodesPath+"/"+n.Name))
	if err != nil {
		return err
	}
	port := strconv.Itoa(int(object.Status.DaemonEndpoints.KubeletEndpoint.Port))
	listener, err := n.shell.Run(ctx, sshconn.Command{Name: "find the kubelet's port", Script: `ss -Hltn "sport = :$1"`, Args: []string{port}})
	if err != nil || listener == "" {
		return cmp.Or(afterReconnect(ctx, err), cause)
	}
	return fmt.Errorf("%w, so kubectl logs and exec would fail; allow TCP port %s from the control plane to this host (%w)", errKubeletBlocked, port, cause)
}

// probeKubelet accepts any outcome that follows a connection. With serverTLSBootstrap, for example, a kubelet has no certificate yet.
func (p *provisioner) probeKubelet(ctx context.Context, name string) error {
	limited, cancel := context.WithTimeout(ctx, kubeletWait)
	defer cancel()
	err := p.api.get(nodesPath + "/" + name + "/proxy/healthz").Do(limited).Error()
	_, answered := errors.AsType[*apierrors.StatusError](err)
	switch {
	case err == nil, answered && !strings.Contains(err.Error(), "dial tcp"):
		return nil
	case limited.Err() != nil:
		return fmt.Errorf("probe the kubelet of %s: no answer within %s", name, kubeletWait)
	}
	return fmt.Errorf("probe the kubelet of %s: %w", name, err)
}
