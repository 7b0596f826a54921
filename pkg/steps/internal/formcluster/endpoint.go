package formcluster

import (
	"context"
	_ "embed"
	"fmt"
	"slices"
	"strings"
	"time"

	"opdev.io/guestcluster/internal/base/sleep"
	"opdev.io/guestcluster/internal/host/kubeadm"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/steps/internal/sshconn"
	"opdev.io/guestcluster/pkg/steps/step"
)

//go:embed scripts/find-endpoint.sh
var findEndpointScript string

const (
	curl = `curl --disable --silent --show-error --noproxy '*' --http1.1 --max-time 10 `
	// Any status will do: the certificate proves that the endpoint leads to this cluster.
	endpointScript = `printf %s "$ca" >"$run_dir/cluster-ca.crt"; ` + curl + `--cacert "$run_dir/cluster-ca.crt" "https://$server/livez"`
	readyzScript   = `cd /etc/kubernetes/pki; ` + curl +
		`--fail --cacert ca.crt --cert ./apiserver-kubelet-client.crt --key apiserver-kubelet-client.key "https://$server/readyz"`

	// endpointTimeout lets a slow load balancer find the first API server.
	endpointTimeout = 3 * time.Minute
)

// nodeEndpoint is the host:port at which nodes reach the API.
func (p *provisioner) nodeEndpoint() string { return p.cluster.Endpoint(p.nodes[0].layout()) }

func (p *provisioner) nodesUseRoute() bool { return "https://"+p.nodeEndpoint() == p.endpoint() }

// findEndpoint checks what can be checked before any host is changed.
func (p *provisioner) findEndpoint(ctx context.Context) error {
	if p.cluster.APIServers == 1 || p.status.Reached(v1alpha1.HostStageStartingControlPlane) {
		return nil
	}
	name, port, _ := strings.Cut(p.nodeEndpoint(), ":")
	// A load balancer without backends need not accept connections. Opening a UDP socket tests only the name and the route.
	vars := map[string]string{"protocol": "udp", "name": name, "port": port}
	if p.nodesUseRoute() {
		vars["protocol"] = "tcp"
	}
	return p.each(p.nodes, func(ctx context.Context, n *node) error {
		problem, err := n.shell.Run(ctx, sshconn.Command{Name: "find the endpoint", Script: findEndpointScript, Vars: vars})
		if problem != "" {
			return p.endpointError(sshconn.Printable(problem), "")
		}
		return err
	})(ctx)
}

// waitForEndpoint returns once all hosts reach the running cluster through the endpoint.
func (p *provisioner) waitForEndpoint(ctx context.Context) error {
	if p.cluster.APIServers == 1 {
		return nil
	}
	alternative := ""
	if p.nodesUseRoute() {
		alternative = ", or add the hosts to allowedSourceRanges"
	}
	command := sshconn.Command{Name: "connect", Script: endpointScript, Vars: map[string]string{"ca": string(p.admin.ca), "server": p.nodeEndpoint()}}
	return p.each(p.nodes, func(ctx context.Context, n *node) error {
		limited, cancel := context.WithTimeout(ctx, endpointTimeout)
		defer cancel()
		var cause error
		err := p.poll(limited, func(ctx context.Context) error {
			_, err := n.attempt(ctx, command)
			if !sleep.Ended(ctx) {
				cause = err
			}
			return err
		})
		if step.ExitCode(err) == step.ExitTimeout && cause != nil && ctx.Err() == nil {
			return p.endpointError(cause.Error(), alternative)
		}
		return err
	})(ctx)
}

func (p *provisioner) endpointError(cause, alternative string) error {
	return step.UserError("cannot reach the control-plane endpoint %s: %s; set template.host.controlPlaneEndpoint "+
		"to a load balancer that forwards TCP to port %d of the hosts%s", p.nodeEndpoint(), cause, kubeadm.APIPort, alternative)
}

// waitForAPIServer waits for a host's own API server, whose /readyz also covers its etcd member.
func (p *provisioner) waitForAPIServer(ctx context.Context, n *node) error {
	server := fmt.Sprintf("%s:%d", n.facts.Prefix.Addr(), kubeadm.APIPort)
	return p.poll(ctx, func(ctx context.Context) error {
		_, err := n.attempt(ctx, sshconn.Command{Name: "get /readyz", Script: readyzScript, Vars: map[string]string{"server": server}})
		return err
	})
}

// serve reports a permanent control plane once it is ready for traffic.
func (p *provisioner) serve(ctx context.Context, n *node) error {
	if err := p.waitForAPIServer(ctx, n); err != nil || slices.Contains(p.status.Serving, n.Name) {
		return err
	}
	p.status.Serving = append(p.status.Serving, n.Name)
	return p.saveStatus(ctx)
}
