package hypershift

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/base/egress"
	"opdev.io/guestcluster/internal/base/hostedcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/steps/createhostedcluster"
	"opdev.io/guestcluster/pkg/steps/createnodepool"
	"opdev.io/guestcluster/pkg/steps/kube"
	"opdev.io/guestcluster/pkg/steps/step"
	"opdev.io/guestcluster/pkg/steps/virt/hosted/hostedtest"
	"opdev.io/guestcluster/test/rig/standins/faults"
	"opdev.io/guestcluster/test/rig/standins/objects"
)

// provisioning runs the real steps against the simulator's decisions, with a fake clock.
type provisioning struct {
	*hostedtest.Bench
	cluster *createhostedcluster.Creator
	pool    *createnodepool.Creator
	faults  faults.Faults
	// noBalancer leaves Services without an external address.
	noBalancer bool
	// faultFrames, if set, is for how many reconciles the faults last.
	faultFrames int

	elapsed                time.Duration
	sawHealthyWithoutNodes bool
}

func newProvisioning(t *testing.T, fault string, config egress.Config) *provisioning {
	p := &provisioning{faults: faults.Faults{fault: "manifest unknown"}}
	b := hostedtest.New(t, hostedtest.ClusterPath, slices.Repeat([]hostedtest.Frame{{Do: p.reconcile}}, 250)...)
	owner, image := kube.Owner{Name: "hcp-0", Namespace: hostedtest.Namespace, UID: "uid"}, "quay.io/ocp/release:4.20.5-multi"
	p.Bench = b
	p.cluster = &createhostedcluster.Creator{Clients: b.Clients(), Progress: b.Out, Pause: b.Pause(), Now: b.Now, Options: createhostedcluster.Options{
		Owner: owner, HostedCluster: hostedtest.Name, ReleaseImage: image, APIHost: "api-hcp-0.apps.rig.test", IdentityDir: t.TempDir(),
		AvailabilityPolicy: "SingleReplica", ClusterNetwork: "10.132.0.0/14", ServiceNetwork: "172.31.0.0/16", Timeout: 10 * time.Second,
	}}
	p.pool = &createnodepool.Creator{Clients: b.Clients(), Progress: b.Out, Pause: b.Pause(), Now: b.Now, Options: createnodepool.Options{
		Owner: owner, HostedCluster: hostedtest.Name, ReleaseImage: image,
		Replicas: 2, Memory: "4Gi", Cores: 2, RootVolumeSize: "16Gi", Arch: "amd64", Timeout: 10 * time.Second,
	}}
	for key, value := range config.Data() {
		if err := os.WriteFile(filepath.Join(p.cluster.IdentityDir, key), value, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return p
}

func (p *provisioning) reconcile(b *hostedtest.Bench) {
	f := running(func(c *hostedCluster) {
		b.API.Get(hostedtest.ClusterPath, c)
		c.Spec.DNS.BaseDomain = "apps.rig.test"
	})
	p.faultFrames--
	if p.faultFrames == 0 {
		p.faults = nil
	}
	f.faults = p.faults
	if f.service.Spec.Type = buildService(f.cluster).Spec.Type; p.noBalancer {
		f.service.Status.LoadBalancer.Ingress = nil
	}
	if pool := poolWith(nil); b.API.Get(hostedtest.PoolPath, pool) {
		f.pools = []*nodePool{pool}
		facts := poolFacts{pool: pool, cluster: f.cluster, faults: p.faults, known: true, nodes: nodesOf(pool, f.cluster, p.faults)}
		status := decidePool(facts, start).status
		if status.Replicas == 0 && objects.Is(status.Conditions, "AllNodesHealthy", "True") {
			p.sawHealthyWithoutNodes = true
		}
		mergeStatus(b, hostedtest.PoolPath, status)
	}
	p.elapsed += 15 * time.Second
	mergeStatus(b, hostedtest.ClusterPath, decideCluster(f, metav1.NewTime(start.Add(p.elapsed))).status)
}

func mergeStatus[T clusterStatus | poolStatus](b *hostedtest.Bench, path string, status T) {
	patch, err := json.Marshal(map[string]T{"status": status})
	if err != nil {
		b.Error(err)
	}
	b.API.Merge(path, string(patch))
}

func TestStepsReportAnUnusableRelease(t *testing.T) {
	for _, fault := range []string{faults.InvalidRelease, faults.UnreadableRelease} {
		t.Run(filepath.Base(fault), func(t *testing.T) {
			p := newProvisioning(t, fault, egress.Config{})
			p.Expect(p.cluster, step.ExitUser, "manifest unknown; set template.releaseImage")
		})
	}
	t.Run("another architecture", func(t *testing.T) {
		p := newProvisioning(t, "", egress.Config{})
		p.cluster.ReleaseImage = "quay.io/ocp/release:4.20.5-aarch64"
		p.Expect(p.cluster, 0, "")
		p.Expect(p.pool, step.ExitUser, "-multi")
	})
}

func TestStepsConfigureEgress(t *testing.T) {
	for fault, config := range map[string]egress.Config{
		faults.PrivateCA: {TrustedCA: []byte("PEM")},
		faults.ProxyOnly: {Proxy: v1alpha1.Proxy{HTTPSProxy: "http://proxy.test:3128"}},
	} {
		t.Run(filepath.Base(fault), func(t *testing.T) {
			without := newProvisioning(t, fault, egress.Config{})
			without.Expect(without.cluster, 0, "")
			without.ExpectTimeout(without.pool, "2 of 2 machines are not ready")
			with := newProvisioning(t, fault, config)
			with.Expect(with.cluster, 0, "")
			with.Expect(with.pool, 0, "")
		})
	}
}

func TestStepsWithoutALoadBalancer(t *testing.T) {
	t.Run("the default names the field", func(t *testing.T) {
		p := newProvisioning(t, "", egress.Config{})
		p.noBalancer = true
		p.Expect(p.cluster, step.ExitInfra, "set template.hcp.apiPublishing to NodePort")
	})
	atNodePort := func(t *testing.T, fault string) *provisioning {
		p := newProvisioning(t, fault, egress.Config{Proxy: v1alpha1.Proxy{HTTPSProxy: "http://proxy.test:3128"}})
		p.noBalancer, p.cluster.APIPublishing = true, nodePort
		if err := os.WriteFile(filepath.Join(p.cluster.IdentityDir, hostedcluster.NodePortAddressKey), []byte("192.0.2.7"), 0o600); err != nil {
			t.Fatal(err)
		}
		p.Expect(p.cluster, 0, "")
		return p
	}
	t.Run("nodes behind a proxy join through a node port", func(t *testing.T) {
		p := atNodePort(t, faults.ProxyOnly)
		p.Expect(p.pool, 0, "")
	})
	t.Run("a node that does not join names the address", func(t *testing.T) {
		p := atNodePort(t, faults.LoseNode)
		p.ExpectTimeout(p.pool, "at 192.0.2.7 (template.hcp.nodePortAddress)")
	})
}

// The node is not replaced, and the false network conflict neither ends the wait nor hides its cause.
func TestStepsWaitForAnUnreadyNode(t *testing.T) {
	p := newProvisioning(t, faults.LoseNode, egress.Config{})
	p.Expect(p.cluster, 0, "")
	p.ExpectTimeout(p.pool, "is waiting for its nodes to join: AllNodesHealthy is False: NodeConditionsFailed")
}

func TestUndersizedNodesNeverJoin(t *testing.T) {
	for _, size := range []struct{ memory, disk string }{{"16384", "32Gi"}, {"1Gi", "32Gi"}, {"8Gi", "80"}, {"8Gi", "15Gi"}} {
		p := newProvisioning(t, "", egress.Config{})
		p.Expect(p.cluster, 0, "")
		small := p.pool.Options
		small.Memory, small.RootVolumeSize = size.memory, size.disk
		p.API.Put(hostedtest.PoolPath, small.Build())
		p.ExpectTimeout(p.pool, "2 of 2 machines are not ready")
	}
}

func TestTemplateReachesTheControlPlane(t *testing.T) {
	p := newProvisioning(t, "", egress.Config{})
	p.cluster.Owner.Template = &v1alpha1.ClusterTemplate{
		Labels:        map[string]v1alpha1.LabelValue{"team": "qe", labelApp: "tests"},
		VMTolerations: []v1alpha1.Toleration{{Key: "virt", Operator: "Exists"}},
	}
	p.Expect(p.cluster, 0, "")
	cluster := &hostedCluster{}
	p.API.Get(hostedtest.ClusterPath, cluster)
	pod := buildPlane(Place{}, cluster).Spec.Template
	if pod.Labels["team"] != "qe" || pod.Labels[labelApp] != planeName || len(pod.Spec.Tolerations) != 1 {
		t.Errorf("got labels %v and tolerations %v", pod.Labels, pod.Spec.Tolerations)
	}
}
