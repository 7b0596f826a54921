package session

import (
	"context"
	"errors"
	"io"
	"net"
	"os"
	"strings"
	"time"

	authorizationv1 "k8s.io/api/authorization/v1"
	"k8s.io/client-go/tools/clientcmd"

	"opdev.io/guestcluster/internal/base/shellword"
	"opdev.io/guestcluster/internal/base/topology"
	"opdev.io/guestcluster/internal/cli/cmdutil"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

const (
	lookupTimeout   = 5 * time.Second
	internalWarning = "warning: %s works only inside the management cluster"
)

// unresolvedService returns the host of a ClusterIP endpoint if this machine cannot resolve it.
func unresolvedService(ctx context.Context, lease *v1alpha1.ClusterLease) string {
	host := strings.TrimPrefix(lease.Status.APIEndpoint, "https://")
	if ref := lease.Status.InstanceRef; ref == nil || !strings.HasSuffix(host, "."+ref.Namespace+".svc") {
		return ""
	}
	if resolvesService(ctx, host) {
		return ""
	}
	return host
}

// resolvesService reports whether this machine's resolver knows the name of a Service. Some proxies for laptops, such
// as Clash, answer every name. So outside a pod, an answer counts only if a name that does not exist gets none.
func resolvesService(ctx context.Context, host string) bool {
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	resolves := func(name string) bool {
		_, err := net.DefaultResolver.LookupHost(ctx, name)
		return err == nil
	}
	if !resolves(host) {
		return false
	}
	inPod := os.Getenv(cmdutil.ServiceHostVariable) != ""
	return inPod || !resolves("no-such-name."+host)
}

// ReportInternal warns that a lease's kubeconfig does not work on this machine, and says what does.
func (s *Session) ReportInternal(ctx context.Context, lease *v1alpha1.ClusterLease) {
	if unresolvedService(ctx, lease) != "" {
		s.Printf(internalWarning, "this kubeconfig")
		s.ReportConnect(ctx, lease, "")
	}
}

// ReportConnect prints a command that reaches a lease's cluster from this machine, or else what would allow one.
// file has the cluster's kubeconfig, unless it is empty.
func (s *Session) ReportConnect(ctx context.Context, lease *v1alpha1.ClusterLease, file string) {
	expose := topology.ExposeAdvice(v1alpha1.ClusterType(lease.Status.Topology))
	host := unresolvedService(ctx, lease)
	if host != "" && file != "" {
		s.Printf(internalWarning, shellword.Printable(file))
	}
	var problem string
	switch {
	case host == "" && file != "":
		// With KUBECONFIG set to the file, the next command would look for the lease in the leased cluster.
		s.Printf("  Connect:  %s --kubeconfig %s get nodes", cmdutil.Kubectl(), shellword.Printable(file))
		return
	case s.isDenied(ctx, secretAccess(lease)):
		problem = "you may not read its kubeconfig; ask an administrator for a RoleBinding to ClusterRole " + kubeconfigRole
	case host == "":
	case lease.Status.Topology == string(v1alpha1.TypeHost):
		problem = host + " resolves only inside the management cluster; " + expose
	case !s.mayForward(ctx, lease.Status.InstanceRef.Namespace):
		problem = host + " resolves only inside the management cluster, and you may not forward ports there; " + expose
	}
	if problem != "" {
		s.Printf("  Connect:  not from here: %s", problem)
		return
	}
	s.Printf("  Connect:  %s guestcluster run -n %s --lease %s -- %[1]s get nodes", cmdutil.Kubectl(), lease.Namespace, lease.Name)
}

func (s *Session) mayForward(ctx context.Context, namespace string) bool {
	list := authorizationv1.ResourceAttributes{Verb: "list", Resource: "pods", Namespace: namespace}
	forward := authorizationv1.ResourceAttributes{Verb: "create", Resource: "pods", Subresource: "portforward", Namespace: namespace}
	return !s.isDenied(ctx, list) && !s.isDenied(ctx, forward)
}

// ForwardUntilStopped is forwardIfNeeded for a caller that cleans up in the cluster after a signal: ctx ends only the setup.
func (s *Session) ForwardUntilStopped(ctx context.Context, lease *v1alpha1.ClusterLease, kubeconfig []byte) (local []byte, stop func()) {
	forwarding, stop := context.WithCancel(context.WithoutCancel(ctx))
	detach := context.AfterFunc(ctx, stop)
	defer detach()
	return s.forwardIfNeeded(forwarding, lease, kubeconfig), stop
}

// forwardIfNeeded returns a kubeconfig that works on this machine until ctx ends.
// A failure is only a warning: a proxy may resolve the name, or the kubeconfig may be passed to a pod.
func (s *Session) forwardIfNeeded(ctx context.Context, lease *v1alpha1.ClusterLease, kubeconfig []byte) []byte {
	host := unresolvedService(ctx, lease)
	if host == "" {
		return kubeconfig
	}
	local, err := s.forward(ctx, *lease.Status.InstanceRef, host, kubeconfig)
	if err == nil {
		return local
	}
	if ctx.Err() == nil {
		s.Printf("Warning: %s resolves only inside the management cluster, and port forwarding failed: %v; "+
			"run this in a pod, or %s", host, err, topology.ExposeAdvice(v1alpha1.ClusterType(lease.Status.Topology)))
	}
	return kubeconfig
}

func (s *Session) forward(ctx context.Context, instance v1alpha1.ObjectReference, host string, kubeconfig []byte) ([]byte, error) {
	config, err := clientcmd.Load(kubeconfig)
	if err != nil {
		return nil, errors.New("the kubeconfig cannot be parsed") // the parser's error quotes it
	}
	tunnels, err := s.openTunnels(ctx, instance)
	if err != nil {
		return nil, err
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	context.AfterFunc(ctx, func() { _ = listener.Close() })
	go func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			go func() {
				if err := relay(ctx, tunnels, client); err != nil && ctx.Err() == nil {
					s.Printf("Warning: port forwarding failed: %v", err)
				}
			}()
		}
	}()
	s.Printf("Forwarding %s to %s", listener.Addr(), host)
	for _, cluster := range config.Clusters {
		if cluster.TLSServerName == host {
			cluster.Server = "https://" + listener.Addr().String()
		}
	}
	return clientcmd.Write(*config)
}

func relay(ctx context.Context, tunnels *tunnels, client net.Conn) error {
	defer client.Close()
	stream, tunnel, err := tunnels.connect(ctx)
	if err != nil {
		return err
	}
	defer tunnel.Close()
	go func() {
		_, _ = io.Copy(stream, client)
		_ = stream.Close()
	}()
	_, _ = io.Copy(client, stream) // the client reports a broken connection
	return nil
}
