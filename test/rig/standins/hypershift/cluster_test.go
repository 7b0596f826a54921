package hypershift

import (
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/test/rig/standins/faults"
	"opdev.io/guestcluster/test/rig/standins/objects"
)

var start = metav1.NewTime(time.Unix(1_000_000, 0))

// published has the services of Guestcluster's HostedClusters.
func published() []service {
	all := make([]service, 4)
	for i, name := range []string{apiServer, "OAuthServer", "Konnectivity", "Ignition"} {
		all[i].Service, all[i].Strategy.Type = name, route
	}
	all[0].Strategy.Type = loadBalancer
	return all
}

func clusterWith(change func(*hostedCluster)) *hostedCluster {
	c := &hostedCluster{}
	c.Name, c.Namespace, c.UID, c.Finalizers = "h1", "clusters", "cluster", []string{finalizer}
	c.Spec.InfraID, c.Spec.ClusterID, c.Spec.Services = "h1-abcde", "id", published()
	c.Spec.Release.Image = "quay.io/openshift-release-dev/ocp-release:4.20.5-multi"
	c.Spec.Networking = networking{Cluster: []network{{"10.132.0.0/14"}}, Service: []network{{"172.31.0.0/16"}}}
	if change != nil {
		change(c)
	}
	return c
}

func same(*hostedCluster) {}

func atNodePort(address string) func(*hostedCluster) {
	return func(c *hostedCluster) {
		c.Spec.Services[0].Strategy.Type, c.Spec.Services[0].Strategy.NodePort.Address = nodePort, address
	}
}

func deleted(c *hostedCluster) { c.DeletionTimestamp = &start }

// running are the facts of a cluster whose control plane answers.
func running(change func(*hostedCluster)) clusterFacts {
	return clusterFacts{
		cluster: clusterWith(change), namespace: &corev1.Namespace{}, deployed: true, etcd: true, api: true, credentials: true,
		service: &corev1.Service{
			Spec:   corev1.ServiceSpec{ClusterIP: "10.96.1.2", Ports: []corev1.ServicePort{{NodePort: 30443}}},
			Status: corev1.ServiceStatus{LoadBalancer: corev1.LoadBalancerStatus{Ingress: []corev1.LoadBalancerIngress{{IP: "10.89.1.2"}}}},
		},
	}
}

func TestDecideCluster(t *testing.T) {
	fault := func(name string) faults.Faults { return faults.Faults{name: "a reason"} }
	terminating := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{DeletionTimestamp: &start}}
	held := &corev1.Service{ObjectMeta: metav1.ObjectMeta{Finalizers: []string{cleanup}}}
	for _, row := range []struct {
		name  string
		facts clusterFacts
		want  clusterAction
	}{
		{"a new cluster gets finalizer and identifiers first", clusterFacts{cluster: clusterWith(func(c *hostedCluster) { c.Spec.InfraID = "" })}, adopt},
		{"then a control plane", clusterFacts{cluster: clusterWith(same)}, build},
		{"which is kept up to date", running(same), build},
		{"a stall keeps it back", clusterFacts{cluster: clusterWith(same), faults: fault(faults.Stall)}, leaveCluster},
		{"but not one that is there", clusterFacts{cluster: clusterWith(same), faults: fault(faults.Stall), deployed: true}, build},
		{"so does a refused release", clusterFacts{cluster: clusterWith(same), faults: fault(faults.InvalidRelease)}, leaveCluster},
		{"and a missing secret", clusterFacts{cluster: clusterWith(same), missing: "no key"}, leaveCluster},
		{"and networks that overlap", clusterFacts{cluster: clusterWith(func(c *hostedCluster) {
			c.Spec.Networking.Service[0].CIDR = "10.132.0.0/16"
		})}, leaveCluster},
		{"and a route without a host", clusterFacts{cluster: clusterWith(func(c *hostedCluster) { c.Spec.Services[0].Strategy.Type = route })}, leaveCluster},
		{"a deleted cluster deletes its node pools first", clusterFacts{cluster: clusterWith(deleted), pools: []*nodePool{{}}, deployed: true}, deletePools},
		{"then the control plane", running(deleted), deleteControlPlane},
		{"then the namespace", clusterFacts{cluster: clusterWith(deleted), namespace: &corev1.Namespace{}}, deleteNamespace},
		{"and waits for it", clusterFacts{cluster: clusterWith(deleted), namespace: terminating}, leaveCluster},
		{"and goes last", clusterFacts{cluster: clusterWith(deleted)}, releaseCluster},
		{
			"a hanging one leaves a finalizer before that",
			clusterFacts{cluster: clusterWith(deleted), namespace: &corev1.Namespace{}, service: &corev1.Service{}, faults: fault(faults.HangFinalizer)},
			changeHold,
		},
		{"and hangs", clusterFacts{cluster: clusterWith(deleted), namespace: terminating, service: held, faults: fault(faults.HangFinalizer)}, leaveCluster},
		{"until the fault goes", clusterFacts{cluster: clusterWith(deleted), namespace: terminating, service: held}, changeHold},
	} {
		t.Run(row.name, func(t *testing.T) {
			if got := decideCluster(row.facts, start).do; got != row.want {
				t.Errorf("got action %d, want %d", got, row.want)
			}
		})
	}
}

func TestClusterTellsWhatIsWrong(t *testing.T) {
	for _, row := range []struct {
		name                  string
		facts                 clusterFacts
		kind, reason, message string
	}{
		{
			"a refused release", clusterFacts{cluster: clusterWith(same), faults: faults.Faults{faults.InvalidRelease: "manifest unknown"}},
			"ValidReleaseImage", "InvalidImage", "manifest unknown",
		},
		{
			"a missing pull secret", clusterFacts{cluster: clusterWith(same), missing: "no pull secret", noPullSecret: true},
			"ValidReleaseImage", "SecretNotFound", "no pull secret",
		},
		{
			"another missing secret", clusterFacts{cluster: clusterWith(same), missing: "no key"},
			"ReconciliationSucceeded", "ReconciliationError", "no key",
		},
		{
			"a certificate with a name of HyperShift's own", clusterFacts{cluster: clusterWith(same), names: []string{"api.example.org", "localhost"}},
			"ValidConfiguration", "InvalidConfiguration",
			`spec.configuration.apiServer.servingCerts.namedCertificates: conflicting SANs with the API server's own certificate: localhost`,
		},
		{
			"overlapping networks", clusterFacts{cluster: clusterWith(func(c *hostedCluster) { c.Spec.Networking.Service[0].CIDR = "10.132.0.0/16" })},
			"ValidConfiguration", "InvalidConfiguration",
			`spec.networking.ClusterNetwork: Invalid value: "10.132.0.0/14": spec.networking.ClusterNetwork and spec.networking.ServiceNetwork overlap: 10.132.0.0/14 and 10.132.0.0/16`,
		},
		{
			"a network with the API's address on nodes", clusterFacts{cluster: clusterWith(func(c *hostedCluster) { c.Spec.Networking.Service[0].CIDR = "172.20.0.0/16" })},
			"ValidConfiguration", "InvalidConfiguration", "172.20.0.0/16 overlaps with the defined AdvertiseAddress 172.20.0.1",
		},
		{
			"a node port in the Service network", clusterFacts{cluster: clusterWith(atNodePort("172.31.0.7"))},
			"ValidConfiguration", "InvalidConfiguration", "Nodeport IP is within the service network range: 172.31.0.7 is within 172.31.0.0/16",
		},
		{
			"a certificate for the node port", clusterFacts{cluster: clusterWith(atNodePort("nodes.example.org")), names: []string{"nodes.example.org"}},
			"ValidConfiguration", "InvalidConfiguration",
			`spec.configuration.apiServer.servingCerts.namedCertificates: conflicting SANs with the API server's own certificate: nodes.example.org`,
		},
		{
			"a route without a host", clusterFacts{cluster: clusterWith(func(c *hostedCluster) { c.Spec.Services[0].Strategy.Type = route })},
			"InfrastructureReady", "InfraStatusFailure", "route hostname is required for service APIServer",
		},
		{
			"a service that is not published", clusterFacts{cluster: clusterWith(func(c *hostedCluster) { c.Spec.Services[3].Service = "OIDC" })},
			"InfrastructureReady", "InfraStatusFailure", "Ignition service strategy not specified",
		},
	} {
		t.Run(row.name, func(t *testing.T) {
			c := objects.Find(decideCluster(row.facts, start).status.Conditions, row.kind)
			if c == nil || c.Status != metav1.ConditionFalse || c.Reason != row.reason || c.Message != row.message {
				t.Errorf("got %+v", c)
			}
		})
	}
}

func TestClusterRisesStepByStep(t *testing.T) {
	f := running(same)
	pool := poolWith(nil)
	f.pools = []*nodePool{pool}
	want := []string{
		"ValidConfiguration", "SupportedHostedCluster", "ValidReleaseImage", "InfrastructureReady",
		"EtcdAvailable", "KubeAPIServerAvailable", "Available",
	}
	for i := range want {
		f.cluster.Status = decideCluster(f, start).status
		for j, kind := range want {
			if got := objects.Is(f.cluster.Status.Conditions, kind, metav1.ConditionTrue); got != (j <= i) {
				t.Errorf("step %d: got %s %v", i, kind, got)
			}
		}
	}
	if s := f.cluster.Status; s.Version.History[0].State != "Partial" || s.Kubeconfig.Name != "h1-admin-kubeconfig" || s.Endpoint.Host != "10.89.1.2" {
		t.Errorf("got %+v", s)
	}
	pool.Status.Conditions = []objects.Condition{{Type: "Ready", Status: metav1.ConditionTrue}}
	f.cluster.Status = decideCluster(f, start).status
	if latest := f.cluster.Status.Version.History[0]; latest.State != "Completed" || latest.Version != "4.20.5" {
		t.Errorf("got %+v with all nodes", latest)
	}
	f.api = false
	if s := decideCluster(f, start).status; objects.Is(s.Conditions, "Available", metav1.ConditionTrue) || !s.Version.completed() {
		t.Errorf("got %+v without an API server", s)
	}
}

func TestVersionOf(t *testing.T) {
	for image, want := range map[string]string{
		"quay.io/openshift-release-dev/ocp-release:4.20.5-multi":                    "4.20.5",
		"quay.io/openshift-release-dev/ocp-release:4.21.0-rc.1-x86_64":              "4.21.0-rc.1",
		"registry.test:5000/ocp/release:4.19.3@sha256:0123456789abcdef0123456789ab": "4.19.3",
		"registry.test:5000/ocp/release@sha256:0123456789abcdef0123456789abcdef":    unknownVersion,
	} {
		if got := versionOf(image); got != want {
			t.Errorf("%s: got %s, want %s", image, got, want)
		}
	}
}
