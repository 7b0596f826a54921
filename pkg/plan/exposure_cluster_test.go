package plan

import (
	"math/rand/v2"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/base/clusterapi"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	infrav1 "opdev.io/guestcluster/pkg/apis/infrastructure/v1alpha1"
)

func TestClusterExposure(t *testing.T) {
	endpoint, nodePort := &infrav1.APIEndpoint{Host: "api.example.com"}, &v1alpha1.Exposure{Type: "NodePort"}
	for name, c := range map[string]struct {
		spec        infrav1.SSHClusterSpec
		annotations map[string]string
		status      v1alpha1.ExposureType
		want        v1alpha1.ExposureType
		problem     string
	}{
		"the default is a Route":                      {want: "Route"},
		"the spec overrides the default":              {spec: infrav1.SSHClusterSpec{Exposure: nodePort}, want: "NodePort"},
		"an own endpoint is external":                 {spec: infrav1.SSHClusterSpec{ControlPlaneEndpoint: endpoint}, want: "External"},
		"a published Route stays":                     {spec: infrav1.SSHClusterSpec{ControlPlaneEndpoint: endpoint}, annotations: map[string]string{infrav1.RouteAnnotation: "true"}, want: "Route"},
		"a published node port stays":                 {spec: infrav1.SSHClusterSpec{ControlPlaneEndpoint: endpoint}, annotations: map[string]string{infrav1.ServiceAnnotation: "NodePort"}, want: "NodePort"},
		"the status replaces a mistyped annotation":   {spec: infrav1.SSHClusterSpec{ControlPlaneEndpoint: endpoint}, annotations: map[string]string{infrav1.ServiceAnnotation: "x"}, status: "LoadBalancer", want: "LoadBalancer"},
		"an own endpoint excludes an exposure":        {spec: infrav1.SSHClusterSpec{ControlPlaneEndpoint: endpoint, Exposure: nodePort}, want: "External", problem: "remove spec.exposure"},
		"a published Route cannot become a node port": {spec: infrav1.SSHClusterSpec{ControlPlaneEndpoint: endpoint, Exposure: nodePort}, status: "Route", want: "Route", problem: "set it to Route"},
		"a range must be a CIDR":                      {spec: infrav1.SSHClusterSpec{AllowedSourceRanges: []string{"office"}}, want: "Route", problem: `spec.allowedSourceRanges: "office"`},
		"an address must not be local":                {spec: infrav1.SSHClusterSpec{Exposure: &v1alpha1.Exposure{Type: "NodePort", Address: "localhost"}}, want: "NodePort", problem: "hosts and pods"},
		"an address has no port":                      {spec: infrav1.SSHClusterSpec{Exposure: &v1alpha1.Exposure{Type: "NodePort", Address: "a:1"}}, want: "NodePort", problem: `spec.exposure.address "a:1" is invalid`},
	} {
		got := ClusterExposure(&infrav1.SSHCluster{ObjectMeta: metav1.ObjectMeta{Annotations: c.annotations}, Spec: c.spec, Status: infrav1.SSHClusterStatus{Exposure: c.status}}).Type
		if problem := ClusterExposureProblem(&c.spec, got); got != c.want || !strings.Contains(problem, c.problem) || (problem == "") != (c.problem == "") {
			t.Errorf("%s: got %s and %q, want %s and %q", name, got, problem, c.want, c.problem)
		}
	}
}

func TestClusterExposureHonoursOrRefusesEverySetting(t *testing.T) {
	r, types := rand.New(rand.NewPCG(25, 3)), []v1alpha1.ExposureType{"", "Route", "NodePort", "LoadBalancer", "External"}
	for range 2000 {
		c := &infrav1.SSHCluster{Spec: infrav1.SSHClusterSpec{AllowedSourceRanges: []string{"192.0.2.7"}[:r.IntN(2)]}}
		if asked := types[r.IntN(5)]; asked != "" {
			c.Spec.Exposure = &v1alpha1.Exposure{Type: asked}
		}
		if r.IntN(2) == 0 {
			c.Spec.ControlPlaneEndpoint, c.Status.Exposure = &infrav1.APIEndpoint{}, types[r.IntN(5)]
			c.Annotations = map[string]string{infrav1.ServiceAnnotation: string(types[r.IntN(5)])}
		}
		got := ClusterExposure(c).Type
		honoured := (c.Spec.Exposure == nil || c.Spec.Exposure.Type == got) && (len(c.Spec.AllowedSourceRanges) == 0 || got == "Route" || got == "LoadBalancer")
		if problem := ClusterExposureProblem(&c.Spec, got); honoured != (problem == "") {
			t.Fatalf("%+v has exposure %s and problem %q", c, got, problem)
		}
	}
}

// The first release gave every control plane a Route, which worked for each that runs kubeadm on SSHMachines.
func TestOnlyHostedControlPlanesSupplyTheEndpoint(t *testing.T) {
	for kind, waits := range map[string]bool{"": false, "KubeadmControlPlane": false, "OwnControlPlane": false, "K0sControlPlane": false,
		"KamajiControlPlane": true, "K0smotronControlPlane": true} {
		c, cluster := &infrav1.SSHCluster{}, &clusterapi.Cluster{}
		if cluster.Spec.ControlPlaneRef.Kind = kind; (AwaitedEndpoint(c, cluster) != "") != waits {
			t.Errorf("%q: got %q", kind, AwaitedEndpoint(c, cluster))
		}
		if c.Spec.Exposure = (&v1alpha1.Exposure{Type: v1alpha1.ExposureRoute}); AwaitedEndpoint(c, cluster) != "" {
			t.Errorf("%q waits although it has an exposure", kind)
		}
	}
}
