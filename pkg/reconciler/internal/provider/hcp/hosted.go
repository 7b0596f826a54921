package hcp

import (
	"bytes"
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"

	"opdev.io/guestcluster/internal/base/appsroutes"
	"opdev.io/guestcluster/internal/base/kubeconfig"
	"opdev.io/guestcluster/internal/base/printable"
	"opdev.io/guestcluster/internal/base/topology"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/plan"
	"opdev.io/guestcluster/pkg/reconciler/index"
	"opdev.io/guestcluster/pkg/reconciler/internal/provider"
)

// Sync looks after the hosted cluster of a provisioned instance.
func (p *Provider) Sync(ctx context.Context, i *v1alpha1.ClusterInstance, m provider.Monitor) (plan.GuestPlan, error) {
	facts, err := p.hostedFacts(ctx, i, m)
	if err != nil {
		return plan.GuestPlan{}, err
	}
	return plan.Hosted(facts), nil
}

func (p *Provider) hostedFacts(ctx context.Context, i *v1alpha1.ClusterInstance, m provider.Monitor) (plan.HostedFacts, error) {
	name := i.HostedClusterName()
	facts := plan.HostedFacts{Name: name, Claimed: !provider.IsSpare(i)}
	hosted, err := p.seeHosted(ctx, i, topology.HostedClusters)
	if err != nil {
		return facts, err
	}
	if hosted == nil || !provider.Active(i, hosted) || hosted.GetUID() != i.HostedClusterUID() {
		facts.Gone = "HostedCluster " + name
		return facts, nil
	}
	nodes, err := p.seeHosted(ctx, i, topology.NodePools)
	if err != nil {
		return facts, err
	}
	if nodes == nil || !provider.Active(i, nodes) {
		facts.Gone = "NodePool " + name
		return facts, nil
	}
	facts.Unavailable, facts.Unwell = provider.ConditionText(hosted, topology.ConditionAvailable, metav1.ConditionFalse), provider.ConditionText(nodes, topology.ConditionNodesHealthy, metav1.ConditionFalse)
	facts.Rotated, err = p.rotated(ctx, i, m)
	return facts, err
}

// seeHosted returns what a watch saw while it stands, else what a live GET
// shows; nil when there is none.
func (p *Provider) seeHosted(ctx context.Context, i *v1alpha1.ClusterInstance, gvr schema.GroupVersionResource) (*unstructured.Unstructured, error) {
	return p.Get(ctx, i, gvr, i.HostedClusterName(), func(o *unstructured.Unstructured) bool { return provider.Active(i, o) })
}

// rotated says whether HyperShift wrote another admin kubeconfig. Secrets are
// not watched: it is looked at now and then, and when the API does not answer.
func (p *Provider) rotated(ctx context.Context, i *v1alpha1.ClusterInstance, m provider.Monitor) (bool, error) {
	was := i.Status.ReachableReason() == v1alpha1.ReasonCredentialsChanged
	if !m.PollDue(m.PollInterval()) {
		return was, nil
	}
	secret, err := index.FindSecret(ctx, p.Kube, i.Namespace, i.HostedClusterName()+"-admin-kubeconfig")
	if err != nil {
		m.PollFailed()
		return false, err
	}
	if secret == nil || len(secret.Data[guestcluster.KubeconfigKey]) == 0 {
		return was, nil // HyperShift makes it anew
	}
	handed, err := m.Kubeconfig(ctx)
	if err != nil {
		m.PollFailed()
		return was, err
	}
	return !sameCredentials(handed, secret.Data[guestcluster.KubeconfigKey]), nil
}

// sameCredentials compares the users of two kubeconfigs; their servers differ.
// What cannot be read is no reason to give a cluster up.
func sameCredentials(one, other []byte) bool {
	user := func(raw []byte) *clientcmdapi.AuthInfo {
		file, err := kubeconfig.Parse(raw)
		if err != nil {
			return nil
		}
		return file.User()
	}
	a, b := user(one), user(other)
	return a == nil || b == nil || (a.Token == b.Token &&
		bytes.Equal(a.ClientCertificateData, b.ClientCertificateData) && bytes.Equal(a.ClientKeyData, b.ClientKeyData))
}

// Verify records the HostedCluster behind a kubeconfig, or says why that
// is refused.
func (p *Provider) Verify(ctx context.Context, i *v1alpha1.ClusterInstance, secret *corev1.Secret) (string, error) {
	if len(secret.Data[guestcluster.HostedClusterUIDKey]) == 0 {
		return fmt.Sprintf("Secret %s has no key %s", secret.Name, guestcluster.HostedClusterUIDKey), nil
	}
	name := i.HostedClusterName()
	hosted, err := p.GetLive(ctx, i, topology.HostedClusters, name)
	switch {
	case err != nil:
		return "", err
	case hosted == nil || !provider.Active(i, hosted):
		return fmt.Sprintf("HostedCluster %s does not exist or is not owned by this instance", name), nil
	case string(hosted.GetUID()) != string(secret.Data[guestcluster.HostedClusterUIDKey]):
		return fmt.Sprintf("Secret %s was written for another HostedCluster: key %s is not the UID of %s", secret.Name, guestcluster.HostedClusterUIDKey, name), nil
	}
	i.MarkHosted(hosted.GetUID())
	i.Status.ConsoleURL = appsroutes.ConsoleURL(secret.Data)
	return "", nil
}

// controlPlaneLeft is the namespace of the control plane while it exists, with
// what its deletion waits for. HyperShift deletes it, we only look.
func (p *Provider) controlPlaneLeft(i *v1alpha1.ClusterInstance) *plan.Remnant {
	if i.Status.Run == nil {
		return nil // without a run it is somebody else's
	}
	namespace, err := p.Namespaces.Get(i.ControlPlaneNamespace())
	if err != nil {
		return nil
	}
	text := "namespace " + namespace.Name
	if namespace.DeletionTimestamp == nil && p.Cached(topology.HostedClusters, i.Namespace, i.HostedClusterName()) == nil {
		text += " (if its HostedCluster no longer exists, HyperShift will not delete it: kubectl delete namespace " + namespace.Name + ")"
	}
	for _, c := range namespace.Status.Conditions {
		// The other conditions say why that content remains.
		if c.Status == corev1.ConditionTrue && c.Type != corev1.NamespaceContentRemaining {
			text += fmt.Sprintf(" (%s)", printable.Brief(c.Message, maxQuote))
		}
		if c.Status == corev1.ConditionTrue && c.Type == corev1.NamespaceDeletionDiscoveryFailure {
			text += " (repair that API; this command shows which is not available: kubectl get apiservices)"
		}
	}
	return &plan.Remnant{Text: text}
}

// maxQuote lets two quoted messages fit into a condition.
const maxQuote = 350

// deletionError is the error that HyperShift reports for a deleted HostedCluster, if any.
func deletionError(_ context.Context, live metav1.Object) string {
	object, _ := live.(*unstructured.Unstructured)
	var cluster struct {
		Status struct {
			Conditions []metav1.Condition `json:"conditions"`
		} `json:"status"`
	}
	_ = runtime.DefaultUnstructuredConverter.FromUnstructured(object.UnstructuredContent(), &cluster) // it only explains
	c := meta.FindStatusCondition(cluster.Status.Conditions, "ReconciliationSucceeded")
	if c == nil || c.Status != metav1.ConditionFalse {
		return ""
	}
	return "HyperShift reports: " + printable.Brief(c.Message, maxQuote)
}
