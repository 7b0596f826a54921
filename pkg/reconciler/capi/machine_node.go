package capi

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"net/http"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	utilnet "k8s.io/apimachinery/pkg/util/net"
	typedcorev1 "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/rest"
	"knative.dev/pkg/controller"

	"opdev.io/guestcluster/internal/base/clusterapi"
	"opdev.io/guestcluster/internal/base/denial"
	"opdev.io/guestcluster/internal/decision"
	"opdev.io/guestcluster/internal/host/hostjob"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	infrav1 "opdev.io/guestcluster/pkg/apis/infrastructure/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/claim"
	"opdev.io/guestcluster/pkg/reconciler/index"
	"opdev.io/guestcluster/pkg/reconciler/internal/kit"
	"opdev.io/guestcluster/pkg/reconciler/probe"
)

const (
	nodeTimeout = 10 * time.Second
	// maxNodeList fits the Nodes of the largest inventory.
	maxNodeList = 32 << 20
)

// boundedTransport keeps a workload cluster from filling the controller's memory.
type boundedTransport struct{ http.RoundTripper }

func (t boundedTransport) RoundTrip(request *http.Request) (*http.Response, error) {
	response, err := t.RoundTripper.RoundTrip(request)
	if err == nil {
		response.Body = http.MaxBytesReader(nil, response.Body, maxNodeList)
	}
	return response, err
}

// WrappedRoundTripper lets client-go cancel a request after its timeout.
func (t boundedTransport) WrappedRoundTripper() http.RoundTripper { return t.RoundTripper }

// nodeUser gets the Nodes of a workload cluster that have a host's machine-id, and all its other Nodes.
type nodeUser func(client typedcorev1.CoreV1Interface, found, others []corev1.Node) error

// withNodes lists the Nodes of the workload cluster, and calls use with them.
func (r *clusterAPI) withNodes(ctx context.Context, f plan.MachineFacts, h *v1alpha1.Host, use nodeUser) error {
	name, address := f.Cluster.Name+"-kubeconfig", f.Cluster.Spec.ControlPlaneEndpoint
	secret, err := index.FindSecret(ctx, r.Kube, f.Cluster.Namespace, name)
	if err != nil {
		return err
	}
	endpoint := "https://" + net.JoinHostPort(address.Host, fmt.Sprint(address.Port))
	client, err := r.nodeClient(cmp.Or(secret, &corev1.Secret{}).Data[clusterapi.KubeconfigKey], endpoint)
	if err != nil {
		return kit.Waitf(v1alpha1.ReasonGuestAPIUnreachable, "Secret %s, which the control plane provider writes, is missing or unusable: %v", name, err)
	}
	list, err := client.Nodes().List(ctx, metav1.ListOptions{})
	if err != nil {
		return workloadProblem(f, "list the Nodes", err)
	}
	var found, others []corev1.Node
	for _, node := range list.Items {
		if h.Spec.MachineID != "" && node.Status.NodeInfo.MachineID == h.Spec.MachineID {
			found = append(found, node)
		} else {
			others = append(others, node)
		}
	}
	return use(client, found, others)
}

func workloadProblem(f plan.MachineFacts, action string, err error) error {
	if utilnet.IsTimeout(err) {
		// The text depends on which timer fires first. Each new message would be written, and start another attempt.
		err = fmt.Errorf("no answer from %s within %s", f.Cluster.Spec.ControlPlaneEndpoint.Host, nodeTimeout)
	}
	err = fmt.Errorf("%s of Cluster %s: %w; check its API server, and that the management cluster reaches the endpoint", action, f.Cluster.Name, err)
	return kit.Waitf(v1alpha1.ReasonGuestAPIUnreachable, "%s", denial.Message(err, f.Machine.Status.Conditions))
}

// nodeClient takes only credentials from the kubeconfig, and keeps no connection open.
func (r *clusterAPI) nodeClient(kubeconfig []byte, endpoint string) (typedcorev1.CoreV1Interface, error) {
	credentials, err := probe.Parse(kubeconfig, endpoint)
	if err != nil {
		return nil, err
	}
	tlsConfig, err := rest.TLSConfigFor(&rest.Config{TLSClientConfig: rest.TLSClientConfig{CAData: credentials.CA, CertData: credentials.Cert, KeyData: credentials.Key}})
	if err != nil {
		return nil, err
	}
	config := &rest.Config{
		Host: endpoint, BearerToken: credentials.Token, Timeout: nodeTimeout, WarningHandler: rest.NoWarnings{},
		Transport: boundedTransport{&http.Transport{DialContext: r.network.Dial, TLSClientConfig: tlsConfig, TLSHandshakeTimeout: nodeTimeout, DisableKeepAlives: true}},
	}
	httpClient, err := rest.HTTPClientFor(config)
	if err != nil {
		return nil, err
	}
	httpClient.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	return typedcorev1.NewForConfigAndClient(config, httpClient)
}

// prepareNode removes what an earlier use of the host left in the cluster: kubeadm
// refuses to join beside a Ready Node of the same name. It then records the first attempt.
func (r *clusterAPI) prepareNode(ctx context.Context, f plan.MachineFacts) error {
	m := f.Machine
	if !r.CAPI.Machines.Informer.HasSynced() {
		return nil
	}
	if name := f.Predecessor(r.CAPI.Machines.In(m.Namespace)); name != "" {
		return kit.Waitf(infrav1.ReasonWaitingForNodeRemoval, "Machine %s still refers to the Node of Host %s: waiting for its deletion", name, f.Host.Name)
	}
	if err := r.deleteNodes(ctx, f, f.Host, func() error { return r.machineUnchanged(ctx, m) }); err != nil {
		return err
	}
	m.Status.Run = &v1alpha1.RunStatus{Name: bootstrapName(m, 0)}
	return nil
}

// deleteNodes deletes the Nodes of a host. stillStale is called after they were listed.
func (r *clusterAPI) deleteNodes(ctx context.Context, f plan.MachineFacts, h *v1alpha1.Host, stillStale func() error) error {
	if !f.Cluster.Status.Initialization.ControlPlaneInitialized {
		return nil
	}
	return r.withNodes(ctx, f, h, func(client typedcorev1.CoreV1Interface, stale, others []corev1.Node) error {
		for _, node := range stale {
			if problem := f.AwaitUnlinkedMachine(node, others, r.CAPI.Machines.In(f.Machine.Namespace)); problem != nil {
				return problem
			}
			if err := stillStale(); err != nil {
				return err
			}
			if err := client.Nodes().Delete(ctx, node.Name, claim.OnlyThis(node.UID)); err != nil && !apierrors.IsNotFound(err) {
				return workloadProblem(f, "delete stale Node "+node.Name, err)
			}
			decision.Log(ctx, f.Machine, "StaleNodeDeleted", "deleted Node "+node.Name+" of Host "+h.Name)
		}
		return nil
	})
}

// deleteUnlinkedNode deletes a Node that joined without its Machine learning of it, so that
// Cluster API leaves it behind. A failure does not hold up the machine's deletion.
func (r *clusterAPI) deleteUnlinkedNode(ctx context.Context, f plan.MachineFacts, h *v1alpha1.Host) {
	m := f.Machine
	if !f.LeavesNode(h, r.CAPI.SSHMachines.In(m.Namespace)) {
		return
	}
	if err := r.deleteNodes(ctx, f, h, func() error { return nil }); err != nil {
		controller.GetEventRecorder(ctx).Eventf(m, corev1.EventTypeWarning, "NodeNotDeleted", "Cluster %s may keep a Node of Host %s: %v", f.Cluster.Name, h.Name, err)
	}
}

// linkNode gives the machine the providerID of its Node, which Cluster API matches them by.
// It does not wait for the Node to be Ready: that needs a pod network, which is installed later.
func (r *clusterAPI) linkNode(ctx context.Context, f plan.MachineFacts) error {
	return r.withNodes(ctx, f, f.Host, func(client typedcorev1.CoreV1Interface, found, others []corev1.Node) error {
		err := r.copyProviderID(ctx, f, client, found, others)
		if err == nil {
			err = r.warnOfEmptiedVolumes(ctx, f, client, &found[0])
		}
		if err != nil {
			return err
		}
		f.Machine.Status.Initialization.Provisioned = true
		f.Machine.MarkReady(v1alpha1.ReasonProvisioned, "")
		return nil
	})
}

// copyProviderID copies the providerID of the host's only Node to the machine. A Node without one gets the default.
func (r *clusterAPI) copyProviderID(ctx context.Context, f plan.MachineFacts, client typedcorev1.CoreV1Interface,
	found, others []corev1.Node) error {
	id := f.Host.Spec.MachineID
	switch {
	case len(found) == 0:
		return kit.Waitf(infrav1.ReasonWaitingForNode, "no Node has the machine-id %s yet; if this lasts, read the kubelet's log on Host %s", id, f.Host.Name)
	case len(found) > 1:
		return kit.Waitf(infrav1.ReasonWaitingForNode, "Nodes %s and %s both have the machine-id %s: delete the stale one", found[0].Name, found[1].Name, id)
	}
	node := found[0]
	providerID := cmp.Or(node.Spec.ProviderID, hostjob.ProviderID(id))
	if user := f.ProviderIDUser(providerID, others, r.CAPI.MachinesOf(f.Machine.Namespace, f.Cluster.Name)); user != "" {
		return kit.Waitf(infrav1.ReasonWaitingForNode, "Node %s has the same provider ID as %s: remove the kubelet's flag "+
			"provider-id from the KubeadmConfig's template, then delete the Machine that joined last", node.Name, user)
	}
	if node.Spec.ProviderID == "" {
		patch := fmt.Appendf(nil, `{"metadata":{"uid":%q},"spec":{"providerID":%q}}`, node.UID, providerID)
		_, err := client.Nodes().Patch(ctx, node.Name, types.MergePatchType, patch, metav1.PatchOptions{})
		if err != nil {
			return workloadProblem(f, "set providerID of Node "+node.Name, err)
		}
	}
	f.Machine.Spec.ProviderID = providerID
	return nil
}
