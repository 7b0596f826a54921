package createhostedcluster

import (
	"time"

	hyperv1 "github.com/openshift/hypershift/api/hypershift/v1beta1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/steps/step"
	"opdev.io/guestcluster/pkg/steps/virt"
	"opdev.io/guestcluster/pkg/steps/virt/hosted"
)

// balancerGrace is long for a load balancer: one that is not there by then is
// missing because nobody makes any, or has no address left.
const balancerGrace = 5 * time.Minute

const refused = "was rejected by HyperShift"

// judge says what the control plane waits for; the most telling comes first.
func judge(cluster *hyperv1.HostedCluster) hosted.State {
	bad, namespace := metav1.ConditionFalse, "namespace "+cluster.Namespace+"-"+cluster.Name
	subject := "HostedCluster " + cluster.Namespace + "/" + cluster.Name
	if len(cluster.Status.Conditions) == 0 {
		return hosted.NoStatus(subject)
	}
	return hosted.Judge(subject, cluster.Status.Conditions, []hosted.Rule{
		{Condition: string(hyperv1.ValidReleaseImage), Bad: bad, Says: refused, Grace: hosted.Pull, Code: step.ExitUser,
			Advice: "set template.releaseImage to a release that the HyperShift operator supports and the pull secret can pull"},
		{Condition: string(hyperv1.SupportedHostedCluster), Bad: bad, Says: refused, Grace: hosted.Flap, Code: step.ExitUser,
			Advice: "configure the HyperShift operator for platform KubeVirt"},
		{Condition: string(hyperv1.ValidHostedClusterConfiguration), Bad: bad, Says: refused, Grace: hosted.Flap, Code: step.ExitUser,
			Advice: "correct the pool's template or the management cluster accordingly"},
		{Condition: string(hyperv1.ValidHostedControlPlaneConfiguration), Bad: bad, Says: refused, Grace: hosted.Flap, Code: step.ExitUser,
			Advice: "correct the pool's template or the management cluster accordingly"},
		infrastructure(cluster, namespace),
		{Condition: string(hyperv1.EtcdAvailable), Bad: bad, Says: "is waiting for etcd", Grace: virt.Forever, Code: step.ExitInfra,
			Advice: "see pods and PersistentVolumeClaims of etcd in " + namespace + ": it needs a StorageClass and a node with free capacity"},
		{Condition: string(hyperv1.KubeAPIServerAvailable), Bad: bad, Says: "is waiting for its API server", Grace: virt.Forever, Code: step.ExitInfra,
			Advice: "see pod kube-apiserver in " + namespace + ": it needs a node with free capacity"},
		reconcileError(cluster),
		{Condition: string(hyperv1.HostedClusterAvailable), Says: "is waiting for its control plane", Grace: virt.Forever, Code: step.ExitInfra,
			Advice: "see the pods in " + namespace},
	}).Warn(cluster.Status.Conditions, []hosted.Rule{
		{Condition: string(hyperv1.ValidReleaseInfo), Bad: bad, Advice: "the release lacks these images"},
		reconcileError(cluster),
	})
}

// infrastructure is the rule for the Service of the API and the Routes of the other components.
func infrastructure(cluster *hyperv1.HostedCluster, namespace string) hosted.Rule {
	rule := hosted.Rule{
		Condition: string(hyperv1.InfrastructureReady), Bad: metav1.ConditionFalse, Says: "is waiting for its load balancer", Grace: balancerGrace, Code: step.ExitInfra,
		Advice: "Service kube-apiserver in " + namespace + " needs an address: set template.hcp.apiPublishing to NodePort, or install MetalLB or another load balancer provider with free addresses",
	}
	if hosted.NodePortAddress(cluster) != "" {
		rule.Says, rule.Advice = "is waiting for its node port and Routes", "see Service kube-apiserver and the Routes in "+namespace+": they need a free node port and a router"
	}
	return rule
}

// reconcileError is the rule for the operator's own errors. HyperShift 4.19 to 4.22
// report a release that they cannot read only there, and never set ValidReleaseImage.
func reconcileError(cluster *hyperv1.HostedCluster) hosted.Rule {
	rule := hosted.Rule{
		Condition: string(hyperv1.ReconciliationSucceeded), Bad: metav1.ConditionFalse, Says: "is waiting for HyperShift's operator",
		Grace: virt.Forever, Code: step.ExitInfra, Advice: "see the log of Deployment operator in namespace hypershift",
	}
	if hosted.Find(cluster.Status.Conditions, string(hyperv1.ValidReleaseImage)).Status == "" {
		rule.Says, rule.Grace, rule.Code = refused, hosted.Pull, step.ExitUser
		rule.Advice = "set template.releaseImage to a release that HyperShift can pull with the pull secret and the management cluster's own mirrors, proxy and CAs"
	}
	return rule
}
