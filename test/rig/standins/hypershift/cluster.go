package hypershift

import (
	"fmt"
	"net/netip"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/test/rig/standins/faults"
	"opdev.io/guestcluster/test/rig/standins/objects"
)

// cleanup is the finalizer of a Service whose load balancer must go first.
const cleanup = "service.kubernetes.io/load-balancer-cleanup"

// clusterFacts are what a decision about one HostedCluster stands on.
type clusterFacts struct {
	cluster *hostedCluster
	faults  faults.Faults
	pools   []*nodePool
	// names are those of the certificates that the API server is to serve.
	names []string
	// missing is the error about what the cluster refers to, or empty;
	// noPullSecret is true when it is about the pull secret.
	missing      string
	noPullSecret bool
	// badTrust is the error about a ConfigMap of trusted certificates, or empty.
	badTrust string

	namespace *corev1.Namespace
	service   *corev1.Service
	// deployed is true while there is a control plane, etcd and api while that
	// program answers.
	deployed, etcd, api bool
	// credentials is true when the Secrets with kubeconfig and password exist.
	credentials bool
}

type clusterAction int

const (
	leaveCluster clusterAction = iota
	// adopt puts the finalizer and the identifiers.
	adopt
	build
	deletePools
	deleteControlPlane
	// changeHold puts or removes the finalizer of the Service.
	changeHold
	deleteNamespace
	releaseCluster
)

type clusterDecision struct {
	status clusterStatus
	do     clusterAction
}

func decideCluster(f clusterFacts, now metav1.Time) clusterDecision {
	d := clusterDecision{status: f.cluster.Status}
	switch {
	case f.cluster.DeletionTimestamp != nil:
		// The real operator leaves the status alone from here on.
		d.do = f.remove()
		return d
	case !slices.Contains(f.cluster.Finalizers, finalizer) || f.cluster.Spec.InfraID == "" || f.cluster.Spec.ClusterID == "":
		d.do = adopt
		return d
	case f.earlyError() != "":
		// HO hostedcluster/hostedcluster_controller.go: reconcile returns before it sets
		// any condition, and Reconcile records the error.
		failed := d.reconciled(f.earlyError())
		d.status.Conditions = objects.Set(slices.Clone(d.status.Conditions), failed.condition(f.cluster.Generation), now)
		return d
	case f.faults.Has(faults.WrongPullSecret), f.faults.Has(faults.KubeVirtOutage):
	case f.invalid() == "" && f.badRelease() == "" && f.missing == "" && f.unpublished() == "" && (f.deployed || !f.faults.Has(faults.Stall)):
		d.do = build
	}
	d.version(f, now)
	d.conditions(f, now)
	return d
}

// remove takes the documented order: node pools, control plane, namespace
// (HO hostedcluster/hostedcluster_controller.go, delete).
func (f clusterFacts) remove() clusterAction {
	held := f.service != nil && slices.Contains(f.service.Finalizers, cleanup)
	hold := f.faults.Has(faults.HangFinalizer)
	switch {
	case !slices.Contains(f.cluster.Finalizers, finalizer):
		return leaveCluster
	case len(f.pools) > 0:
		return deletePools
	case f.deployed:
		return deleteControlPlane
	case f.namespace == nil:
		return releaseCluster
	case f.service != nil && held != hold && (held || f.namespace.DeletionTimestamp == nil):
		return changeHold
	case f.namespace.DeletionTimestamp == nil:
		return deleteNamespace
	}
	return leaveCluster
}

// invalid is why the operator refuses the configuration, or empty
// (HO hostedcluster/hostedcluster_controller.go, compareCIDREntries;
// hostedcluster/validations/ocpapiserver.go, ValidateOCPAPIServerSANs).
func (f clusterFacts) invalid() string {
	type named struct{ name, cidr string }
	var all []named
	networks := f.cluster.Spec.Networking
	for _, kind := range []struct {
		name string
		list []network
	}{{"MachineNetwork", networks.Machine}, {"ClusterNetwork", networks.Cluster}, {"ServiceNetwork", networks.Service}} {
		for _, n := range kind.list {
			all = append(all, named{"spec.networking." + kind.name, n.CIDR})
		}
	}
	for i, a := range all {
		for _, b := range all[i+1:] {
			first, err := netip.ParsePrefix(a.cidr)
			second, other := netip.ParsePrefix(b.cidr)
			if err == nil && other == nil && first.Overlaps(second) {
				return fmt.Sprintf("%s: Invalid value: %q: %s and %s overlap: %s and %s", a.name, a.cidr, a.name, b.name, a.cidr, b.cidr)
			}
		}
	}
	if problem := f.cluster.Spec.hiddenAddress(); problem != "" {
		return problem
	}
	// HyperShift's own certificate also names the address of a node port.
	own := append(slices.Clone(ownNames), f.cluster.Spec.published(apiServer).Strategy.NodePort.Address)
	for _, name := range f.names {
		if slices.Contains(own, name) {
			return fmt.Sprintf("spec.configuration.apiServer.servingCerts.namedCertificates: conflicting SANs with the API server's own certificate: %s", name)
		}
	}
	return f.badTrust
}

// hiddenAddress follows HO hostedcluster/hostedcluster_controller.go,
// checkAdvertiseAddressOverlapping and validateNodePortVsServiceNetwork.
func (s clusterSpec) hiddenAddress() string {
	const advertised = "172.20.0.1"
	for _, n := range slices.Concat(s.Networking.Cluster, s.Networking.Service, s.Networking.Machine) {
		if within(n.CIDR, advertised) {
			return fmt.Sprintf("%s overlaps with the defined AdvertiseAddress %s", n.CIDR, advertised)
		}
	}
	address := s.published(apiServer).Strategy.NodePort.Address
	for _, n := range s.Networking.Service {
		if within(n.CIDR, address) {
			return fmt.Sprintf("Nodeport IP is within the service network range: %s is within %s", address, n.CIDR)
		}
	}
	return ""
}

// within is false unless it is given a CIDR and an IP address.
func within(cidr, address string) bool {
	prefix, _ := netip.ParsePrefix(cidr)
	ip, _ := netip.ParseAddr(address)
	return prefix.Contains(ip)
}

// ownNames are some of those in the certificate that HyperShift makes for the
// API server. It refuses another certificate with one of them
// (support/pki, GetKASServerCertificatesSANs).
var ownNames = []string{"localhost", "127.0.0.1", "kubernetes", "kubernetes.default", "kubernetes.default.svc", "kubernetes.default.svc.cluster.local"}

// badRelease follows HO hostedcluster/hostedcluster_controller.go, reconcile, of release-4.18,
// which sets ValidReleaseImage before it needs the pull secret.
func (f clusterFacts) badRelease() string {
	switch {
	case f.faults.Has(faults.InvalidRelease):
		return f.faults[faults.InvalidRelease]
	case f.noPullSecret:
		return f.missing
	}
	return ""
}

// unpublished is what is wrong with the publishing of services, or empty. The
// schema does not check it (CPO infra/infra.go, reconcileAPIServerService and its
// siblings; kas/service.go, reconcileExternalRoute).
func (f clusterFacts) unpublished() string {
	for _, name := range []string{apiServer, "OAuthServer", "Konnectivity", "Ignition"} {
		if f.cluster.Spec.published(name).Strategy.Type == "" {
			return name + " service strategy not specified"
		}
	}
	if api := f.cluster.Spec.published(apiServer).Strategy; api.Type == route && api.Route.Hostname == "" {
		return "route hostname is required for service APIServer"
	}
	return ""
}

// endpoint is where the API server is published, or nil (CPO kas/service.go, ReconcileServiceStatus).
func (f clusterFacts) endpoint() *endpoint {
	api := f.cluster.Spec.published(apiServer).Strategy
	switch {
	case f.service == nil || f.service.Spec.ClusterIP == "":
		return nil
	case api.Type == route:
		return &endpoint{api.Route.Hostname, 443}
	case api.Type == nodePort:
		return &endpoint{api.NodePort.Address, int64(f.service.Spec.Ports[0].NodePort)}
	case len(f.service.Status.LoadBalancer.Ingress) == 0:
		return nil
	}
	return &endpoint{f.service.Status.LoadBalancer.Ingress[0].IP, apiPort}
}

func (d *clusterDecision) conditions(f clusterFacts, now metav1.Time) {
	either := func(bad bool, problem string) string {
		if bad {
			return problem
		}
		return ""
	}
	release := finding{"ValidReleaseImage", f.badRelease(), "InvalidImage", "Release image is valid"}
	if f.noPullSecret {
		release.reason = "SecretNotFound"
	}
	infrastructure := finding{"InfrastructureReady", f.unpublished(), "InfraStatusFailure", "All is well"}
	if infrastructure.problem == "" && f.endpoint() == nil {
		infrastructure.problem, infrastructure.reason = "Cluster infrastructure is still provisioning", "WaitingOnInfrastructureReady"
		if f.service != nil && f.service.Spec.Type == corev1.ServiceTypeLoadBalancer {
			infrastructure.problem = planeName + " load balancer is not provisioned"
		}
	}
	generation := f.cluster.Generation
	d.status.Conditions = rise(d.status.Conditions, []finding{
		{"ValidConfiguration", f.invalid(), "InvalidConfiguration", "Configuration passes validation"},
		{"SupportedHostedCluster", "", "", "HostedCluster is supported by operator configuration"},
		release,
		infrastructure,
		{"EtcdAvailable", either(!f.etcd, "Waiting for etcd to reach quorum"), "EtcdWaitingForQuorum", "Etcd cluster has quorum"},
		{"KubeAPIServerAvailable", either(!f.api, "Waiting for Kube APIServer deployment to become available"), "WaitingForAvailable", "Kube APIServer deployment is available"},
		{"Available", either(!f.api || !f.credentials, "Waiting for hosted control plane to be healthy"), "WaitingForAvailable", "The hosted control plane is available"},
	}, generation, now)
	progressing := finding{"Progressing", "HostedCluster is at expected version", "AsExpected", "HostedCluster is deploying, upgrading, or reconfiguring"}
	if !d.status.Version.completed() {
		progressing.problem = ""
	}
	for _, other := range []finding{
		{"Degraded", "The hosted cluster is not degraded", "AsExpected", ""}, progressing, d.reconciled(f.missing),
	} {
		d.status.Conditions = objects.Set(d.status.Conditions, other.condition(generation), now)
	}
	d.status.Conditions = override(d.status.Conditions, f.cluster.Status.Conditions, f.environment(now), now)
	if e := f.endpoint(); e != nil {
		d.status.Endpoint = e
	}
	if f.credentials {
		d.status.Kubeconfig, d.status.KubeadminPassword = &named{kubeconfigSecret(f.cluster)}, &named{passwordSecret(f.cluster)}
	}
}

// reconciled tells of the operator's own errors, which have no other place.
func (d *clusterDecision) reconciled(problem string) finding {
	return finding{"ReconciliationSucceeded", problem, "ReconciliationError", "Reconciliation completed successfully"}
}

// version notes the release at once, and its completion when all nodes run.
func (d *clusterDecision) version(f clusterFacts, now metav1.Time) {
	image := f.cluster.Spec.Release.Image
	wanted := versionedRelease{versionOf(image), image}
	next := versionStatus{Desired: wanted, ObservedGeneration: f.cluster.Generation}
	if old := d.status.Version; old != nil {
		next.History = slices.Clone(old.History)
	}
	if len(next.History) == 0 || next.History[0].Image != image {
		next.History = slices.Insert(next.History, 0, update{State: "Partial", Started: now, Version: wanted.Version, Image: image})
	}
	if latest := &next.History[0]; latest.Completed == nil && objects.Is(d.status.Conditions, "Available", metav1.ConditionTrue) && f.populated() {
		latest.State, latest.Completed = "Completed", &now
	}
	d.status.Version, d.status.PayloadArch = &next, archOf(image)
}

// populated tells whether there are nodes, and all that should be.
func (f clusterFacts) populated() bool {
	nodes := 0
	for _, p := range f.pools {
		nodes += p.size()
		if !objects.Is(p.Status.Conditions, "Ready", metav1.ConditionTrue) {
			return false
		}
	}
	return nodes > 0
}
