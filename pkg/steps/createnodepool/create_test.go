package createnodepool

import (
	"net/http"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	hyperv1 "github.com/openshift/hypershift/api/hypershift/v1beta1"

	"opdev.io/guestcluster/pkg/steps/kube"
	"opdev.io/guestcluster/pkg/steps/step"
	"opdev.io/guestcluster/pkg/steps/virt/hosted/hostedtest"
)

type frame = hostedtest.Frame

const (
	release   = "quay.io/openshift-release-dev/ocp-release:4.20.5-multi"
	partial   = "status: {version: {history: [{state: Partial, version: 4.20.5}]}}"
	completed = "status: {version: {history: [{state: Completed, version: 4.20.5}]}}"
)

func options() Options {
	return Options{Owner: kube.Owner{Name: "hcp-0", Namespace: hostedtest.Namespace, UID: "instance-uid"}, HostedCluster: hostedtest.Name, ReleaseImage: release,
		Replicas: 2, Memory: "8Gi", Cores: 4, RootVolumeSize: "32Gi", Arch: "amd64", Timeout: time.Hour}
}

// bench has the HostedCluster that the step before made.
func bench(t *testing.T, script ...frame) *hostedtest.Bench {
	b, o := hostedtest.New(t, hostedtest.PoolPath, script...), options()
	b.API.Put(hostedtest.ClusterPath, &hyperv1.HostedCluster{ObjectMeta: o.Owner.Meta(hostedtest.Name)})
	return b
}

// creator is the step in a new pod.
func creator(b *hostedtest.Bench) *Creator {
	return &Creator{Options: options(), Clients: b.Clients(), Progress: b.Out, Pause: b.Pause(), Now: b.Now}
}

func says(conditions ...string) frame { return frame{Pool: hostedtest.Conditions(conditions...)} }

// later is a look at the same things after a while.
func later(d time.Duration) frame { return frame{Wait: d} }

// nodes is how many nodes there are, all of them healthy.
func nodes(n string) frame {
	return frame{Do: func(b *hostedtest.Bench) {
		b.API.Merge(hostedtest.PoolPath, hostedtest.Conditions("AllMachinesReady=True AsExpected: ", "AllNodesHealthy=True AsExpected: "))
		b.API.Merge(hostedtest.PoolPath, "status: {replicas: "+n+"}")
	}}
}

var done = frame{Cluster: completed}

func TestTheClusterGetsItsNodes(t *testing.T) {
	for name, script := range map[string][]frame{
		"as usual": {{}, says("AllMachinesReady=False NotFound: No Machines are created", "AllNodesHealthy=False NotFound: "), says("AllMachinesReady=True X: ", "ReachedIgnitionEndpoint=False ignitionNotReached: "),
			says("AllNodesHealthy=False NodeProvisioning: "), nodes("1"), nodes("2"), {Cluster: partial}, done},
		"after slow machines":             {says("AllMachinesReady=False DVNotReady: Machine a: DVNotReady"), later(50 * time.Minute), nodes("2"), done},
		"after a node that joined slowly": {says("AllNodesHealthy=False X: "), later(50 * time.Minute), nodes("2"), done},
		"after a VM waited for a new machine": {
			says("AllMachinesReady=False Unschedulable: "), later(50 * time.Minute), nodes("2"), done,
		},
		"after late core configs":        {says("ValidMachineConfig=False X: expected 2 core ignition configs, found 0"), later(9 * time.Minute), nodes("2"), done},
		"after the registry was away":    {says("ValidPlatformImage=False X: 503"), later(time.Minute), nodes("2"), done},
		"though the network looked odd":  {says("ClusterNetworkCIDRConflict=True CIDRConflict: "), later(19 * time.Minute), nodes("2"), done},
		"after a node was lost again":    {nodes("2"), nodes("1"), later(19 * time.Minute), nodes("2"), done},
		"with an update after the first": {nodes("2"), {Cluster: "status: {version: {history: [{state: Partial, version: 4.20.6}, {state: Completed, version: 4.20.5}]}}"}},
	} {
		t.Run(name, func(t *testing.T) { b := bench(t, script...); b.Expect(creator(b), 0, "") })
	}
}

func TestWhatEndsTheWait(t *testing.T) {
	for name, tc := range map[string]struct {
		script []frame
		code   int
		text   string
	}{
		"a boot image that is not mirrored": {[]frame{says("ValidPlatformImage=False ValidationFailed: couldn't discover a KubeVirt Image"), later(3 * time.Minute)},
			step.ExitUser, "ValidPlatformImage is False: ValidationFailed: couldn't discover a KubeVirt Image; the release needs a KubeVirt image"},
		"a release that is not supported": {[]frame{says("ValidReleaseImage=False ValidationFailed: too new"), later(3 * time.Minute)},
			step.ExitUser, "too new; set template.releaseImage"},
		"a configuration that is not valid": {[]frame{says("ValidMachineConfig=False ValidationFailed: bad mirror"), later(2 * time.Minute)},
			step.ExitUser, "bad mirror; correct the mirrors of template.idmsRef"},
		"machines that cannot be made": {[]frame{says("ValidMachineTemplate=False InvalidKubevirtMachineTemplate: no such class"), later(2 * time.Minute)},
			step.ExitUser, "no such class; correct the pool's template"},
		"somebody who deletes the nodes": {[]frame{{}, {Do: func(b *hostedtest.Bench) { b.API.Remove(hostedtest.PoolPath) }}},
			step.ExitInfra, "NodePool clusters/" + hostedtest.Name + " was deleted during provisioning"},
		"somebody who deletes the cluster": {[]frame{{}, {Do: func(b *hostedtest.Bench) { b.API.Remove(hostedtest.ClusterPath) }}},
			step.ExitInfra, "HostedCluster clusters/" + hostedtest.Name + " is missing"},
	} {
		t.Run(name, func(t *testing.T) { b := bench(t, tc.script...); b.Expect(creator(b), tc.code, tc.text) })
	}
}

// Each phase has words of its own.
func TestANodePoolWithoutStatusNamesTheOperator(t *testing.T) {
	b := bench(t, frame{}, later(10*time.Minute), nodes("2"), done)
	b.Expect(creator(b), step.ExitInfra, "NodePool clusters/"+hostedtest.Name+" has no status: HyperShift's operator is slow or is not running")
}

func TestTheDeadlineSaysWhatWasWaitedFor(t *testing.T) {
	for name, tc := range map[string]struct {
		script []frame
		text   string
	}{
		"no HyperShift": {nil, "has no status: HyperShift's operator is slow or is not running"},
		"no room":       {[]frame{says("AllMachinesReady=False VMNotReady: 0/3 nodes are available")}, "is waiting for the VMs of its nodes: AllMachinesReady is False: VMNotReady: 0/3 nodes are available; see VirtualMachines"},
		"no ignition":   {[]frame{says("AllMachinesReady=True X: ", "ReachedIgnitionEndpoint=False ignitionNotReached: ")}, "must reach Route ignition-server of namespace clusters-" + hostedtest.Name},
		"no node joins": {[]frame{says("AllMachinesReady=True X: ", "AllNodesHealthy=False NodeProvisioning: no node")}, "is waiting for its nodes to join: AllNodesHealthy is False: NodeProvisioning: no node"},
		"networks that overlap": {[]frame{says("ClusterNetworkCIDRConflict=True X: 10.132.0.7 collides", "AllMachinesReady=False X: ")},
			"matches vmNodeSelector; also ClusterNetworkCIDRConflict is True: X: 10.132.0.7 collides"},
		"no ignition server":                    {[]frame{says("IgnitionEndpointAvailable=False X: no endpoint")}, "no endpoint; see Route and pod ignition-server"},
		"no payload, reported without a status": {[]frame{says("ValidGeneratedPayload= InvalidConfig: x509")}, "ValidGeneratedPayload is Unknown: InvalidConfig: x509"},
		"a node too few":                        {[]frame{nodes("1")}, "has 1 of 2 nodes; see VirtualMachines"},
		"no ingress": {[]frame{nodes("2"), {Cluster: hostedtest.Conditions("Available=True X: ", "ClusterVersionSucceeding=False ClusterOperatorNotAvailable: Cluster operator ingress is not available")}},
			"ClusterOperatorNotAvailable: Cluster operator ingress is not available; see the guest's ClusterOperators; its ingress needs wildcard Routes"},
		"an installation that goes on": {[]frame{nodes("2"), {Cluster: hostedtest.Conditions("ClusterVersionSucceeding=True X: ", "ClusterVersionProgressing=True X: Working towards 4.20.5: 590 of 613 done")}},
			"is waiting for the operators of its release: ClusterVersionProgressing is True: X: Working towards 4.20.5: 590 of 613 done"},
		"a control plane that went": {[]frame{nodes("2"), {Cluster: hostedtest.Conditions("Available=False X: etcd")}}, "lost its control plane: Available is False: X: etcd"},
	} {
		t.Run(name, func(t *testing.T) { b := bench(t, tc.script...); b.ExpectTimeout(creator(b), tc.text) })
	}
}

func TestProgressIsToldWhenItChanges(t *testing.T) {
	b := bench(t, says("AllMachinesReady=False VMNotReady: 1 of 2"), says("AllMachinesReady=False VMNotReady: 2 of 2"), nodes("1"), nodes("2"),
		frame{Cluster: hostedtest.Conditions("ClusterVersionProgressing=True X: 5%")}, frame{Cluster: hostedtest.Conditions("ClusterVersionProgressing=True X: 6%")}, done)
	b.Expect(creator(b), 0, "")
	want := `created NodePool clusters/gc-hcp-0-0123456789abcdef of 2 nodes with 4 cores and 8Gi
nodes: not reconciled by HyperShift yet (0s)
nodes: is waiting for the VMs of its nodes: AllMachinesReady is False: VMNotReady (15s)
nodes: has 1 of 2 nodes (45s)
nodes: all healthy (60s)
release: is waiting for the operators of its release: ClusterVersionAvailable is Unknown (60s)
release: is waiting for the operators of its release: ClusterVersionProgressing is True: X (90s)
release: 4.20.5 is installed (105s)
`
	if diff := cmp.Diff(want, b.Out.String()); diff != "" {
		t.Error(diff)
	}
}

func TestItMayBeKilledAtEveryRequest(t *testing.T) {
	for n := 1; ; n++ {
		b := bench(t, frame{}, nodes("2"), done)
		killed := b.Killed(creator(b), n)
		b.Expect(creator(b), 0, "")
		if b.Posts() > 2 {
			t.Errorf("killed at request %d: %d creations", n, b.Posts())
		}
		if !killed {
			return
		}
	}
}

func TestWhatIsNotOursIsRefused(t *testing.T) {
	for name, tc := range map[string]struct {
		cluster, pool, text string
	}{
		"another's cluster":        {"metadata: {ownerReferences: null}", "{}", "HostedCluster clusters/" + hostedtest.Name + " exists and is not owned"},
		"another's nodes":          {"{}", "metadata: {ownerReferences: [{kind: ClusterInstance, name: hcp-0, uid: earlier}]}", "NodePool clusters/" + hostedtest.Name + " exists and is not owned"},
		"another number of nodes":  {"{}", "spec: {replicas: 3}", "has 3 nodes of release " + release + ", not 2 of " + release + ": delete it"},
		"nodes of another release": {"{}", "spec: {release: {image: 'quay.io/other:1'}}", "has 2 nodes of release quay.io/other:1"},
		"ours, which is adopted":   {"{}", "{}", ""},
		"ours, which is leaving":   {"{}", "metadata: {deletionTimestamp: '2030-01-01T00:00:00Z'}", ""},
	} {
		t.Run(name, func(t *testing.T) {
			gone := frame{Pool: "metadata: {deletionTimestamp: null}"}
			b, o := bench(t, frame{}, gone, nodes("2"), done), options()
			b.API.Put(hostedtest.PoolPath, o.Build())
			b.API.Merge(hostedtest.PoolPath, tc.pool)
			b.API.Merge(hostedtest.ClusterPath, tc.cluster)
			code := 0
			if tc.text != "" {
				code = step.ExitUser
			}
			b.Expect(creator(b), code, tc.text)
			if b.Posts() > 0 {
				t.Error("something was made")
			}
		})
	}
}

func TestWithoutRightsItSaysWhichRole(t *testing.T) {
	b := bench(t)
	b.API.Fault(func(r *http.Request) int {
		if r.Method == http.MethodPost {
			return http.StatusForbidden
		}
		return 0
	})
	b.Expect(creator(b), step.ExitUser, "guestcluster-provision-hcp")
}

func TestOptionsThatMakeNoSense(t *testing.T) {
	for text, change := range map[string]func(*Options){
		"replicas must be 1 or more":        func(o *Options) { o.Replicas = 0 },
		"memory \"much\" must be":           func(o *Options) { o.Memory = "much" },
		"root-volume-size \"0\" must be":    func(o *Options) { o.RootVolumeSize = "0" },
		"cores must be":                     func(o *Options) { o.Cores = 0 },
		"node-selector must be":             func(o *Options) { o.NodeSelector = "zone" },
		"timeout must be a positive durati": func(o *Options) { o.Timeout = 0 },
	} {
		t.Run(text, func(t *testing.T) {
			b := bench(t)
			c := creator(b)
			change(&c.Options)
			b.Expect(c, step.ExitUser, text)
		})
	}
}
