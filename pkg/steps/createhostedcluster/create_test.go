package createhostedcluster

import (
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/steps/kube"
	"opdev.io/guestcluster/pkg/steps/step"
	"opdev.io/guestcluster/pkg/steps/virt/hosted/hostedtest"
)

type frame = hostedtest.Frame

func options() Options {
	return Options{
		Owner: kube.Owner{Name: "hcp-0", Namespace: hostedtest.Namespace, UID: "instance-uid"}, HostedCluster: hostedtest.Name,
		ReleaseImage: "quay.io/openshift-release-dev/ocp-release:4.20.5-multi", APIHost: "gc-hcp-0.apps.example.com",
		ServingSecret: "gc-hcp-0-serving", IdentitySecret: "gc-hcp-0-identity", IdentityDir: "/nowhere", AvailabilityPolicy: "SingleReplica",
		ClusterNetwork: "10.132.0.0/14", ServiceNetwork: "172.31.0.0/16", Timeout: time.Hour,
	}
}

func bench(t *testing.T, script ...frame) *hostedtest.Bench {
	return hostedtest.New(t, hostedtest.ClusterPath, script...)
}

// creator is the step in a new pod.
func creator(b *hostedtest.Bench) *Creator {
	return &Creator{Options: options(), Clients: b.Clients(), Progress: b.Out, Pause: b.Pause(), Now: b.Now}
}

func says(conditions ...string) frame { return frame{Cluster: hostedtest.Conditions(conditions...)} }

// later is a look at the same things after a while.
func later(d time.Duration) frame { return frame{Wait: d} }

var available = says("Available=True AsExpected: The hosted control plane is available")

const unreachable = `Available=False KASLoadBalancerNotReachable: Get "https://elb.example.com:6443/healthz": `

func TestTheControlPlaneIsAvailable(t *testing.T) {
	for name, script := range map[string][]frame{
		"as usual": {{}, says("Available=False StatusUnknown: The hosted control plane is not found", "InfrastructureReady=Unknown StatusUnknown: "),
			says("InfrastructureReady=False InfraStatusFailure: load balancer is not provisioned; 12s since creation"),
			says("InfrastructureReady=True AsExpected: ", "EtcdAvailable=False EtcdWaitingForQuorum: "), available},
		"after a slow operator":              {{}, later(110 * time.Second), says("EtcdAvailable=False X: "), later(19 * time.Minute), available},
		"after a slow load balancer":         {says("InfrastructureReady=False X: not provisioned"), later(4 * time.Minute), available},
		"after the registry was away":        {says("ValidReleaseImage=False InvalidImage: 503"), later(time.Minute), available},
		"after etcd waited for its volumes":  {says("EtcdAvailable=False EtcdWaitingForQuorum: "), later(19 * time.Minute), available},
		"after an API that was not healthy":  {says("Available=False KASLoadBalancerNotReachable: APIServer endpoint is not healthy (status 500)"), later(10 * time.Minute), available},
		"after a slow node for the operator": {{}, later(9 * time.Minute), available},
		"after a slow first pull":            {says("InfrastructureReady=Unknown StatusUnknown: "), later(29 * time.Minute), available},
		"after slow catalogs": {
			says("Available=False X: Waiting for components to be available: redhat-operators-catalog"),
			later(29 * time.Minute), available,
		},
		"after a slow disk for etcd": {says("EtcdAvailable=False EtcdWaitingForQuorum: "), later(50 * time.Minute), available},
		"after a release that was slow to read": {
			says("ValidReleaseImage=False InvalidImage: context deadline exceeded"), later(9 * time.Minute), available,
		},
		"after a new name was unknown, and then did not answer": {
			says(unreachable + "i/o timeout"), says(unreachable + "lookup elb.example.com: no such host"),
			later(20 * time.Minute), says(unreachable + "i/o timeout"), later(9 * time.Minute), available,
		},
		"after a change of HyperShift's leader": {
			says("ReconciliationSucceeded=False X: IMAGE_KUBEVIRT_CAPI_PROVIDER"), later(3 * time.Minute), available,
		},
		"whatever else is wrong":     {says("ValidReleaseInfo=False X: ", "Available=True AsExpected: "), later(time.Hour)},
		"after two problems in turn": {says("ValidConfiguration=False X: "), later(50 * time.Second), says("ValidReleaseImage=False Y: "), later(time.Minute), available},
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
		"a release that is not supported": {[]frame{says("ValidReleaseImage=False InvalidImage: the latest version supported is 4.20"), later(3 * time.Minute)},
			step.ExitUser, "was rejected by HyperShift: ValidReleaseImage is False: InvalidImage: the latest version supported is 4.20; set template.releaseImage"},
		"a configuration that is not valid": {[]frame{says("ValidConfiguration=False InvalidConfiguration: needs KubeVirt 1.0.0"), later(2 * time.Minute)},
			step.ExitUser, "ValidConfiguration is False: InvalidConfiguration: needs KubeVirt 1.0.0; correct"},
		"an operator for other platforms": {[]frame{says("SupportedHostedCluster=False UnsupportedHostedCluster: "), later(2 * time.Minute)},
			step.ExitUser, "no message; configure the HyperShift operator"},
		"no load balancer": {[]frame{says("InfrastructureReady=False X: load balancer is not provisioned; 1m since creation"), later(10 * time.Minute)},
			step.ExitInfra, "is waiting for its load balancer: InfrastructureReady is False: X: load balancer is not provisioned; 1m since creation; a Service in namespace clusters-" + hostedtest.Name + " needs an address"},
		"a wrong password": {
			[]frame{says("ReconciliationSucceeded=False X: failed to get controlPlaneOperatorImage: unauthorized"), later(2 * time.Minute)},
			step.ExitUser, "give the Secret of template.pullSecretRef a valid login",
		},
		"an early error that is not about the release": {
			[]frame{says(`ReconciliationSucceeded=False X: no matches for kind "Infrastructure"`), later(5 * time.Minute)},
			step.ExitInfra, "see the log of Deployment operator in namespace hypershift",
		},
		"an early error in a namespace whose name has the word release": {
			[]frame{says(`ReconciliationSucceeded=False X: namespace "release-ci" is forbidden`), later(5 * time.Minute)},
			step.ExitInfra, "see the log of Deployment operator in namespace hypershift",
		},
		"a slow registry that fails otherwise once": {
			[]frame{
				says("ValidReleaseImage=False X: context deadline exceeded"), later(3 * time.Minute),
				says("ValidReleaseImage=False X: unexpected EOF"), later(7 * time.Minute),
			},
			step.ExitUser, "(waited 10 min;",
		},
		"catalogs that do not start": {
			[]frame{says("Available=False X: Waiting for components to be available: redhat-operators-catalog"), later(30 * time.Minute)},
			step.ExitUser, "pull is slow, or the site cannot pull from registry.redhat.io: then set template.hcp.catalogs to None " +
				"(waited 30 min; each added hour of provisioning.timeout waits longer)",
		},
		"a load balancer in the guest's own network": {[]frame{{Cluster: "status: {controlPlaneEndpoint: {host: 172.31.9.9, port: 6443}}"}, available},
			step.ExitUser, "template.hcp.serviceCIDR 172.31.0.0/16 overlaps 172.31.9.9/32, the address of the API's load balancer"},
		"an unreachable API before 4.22": {[]frame{says(`Available=False KASLoadBalancerNotReachable: Get "https://192.0.2.1:6443/healthz": dial tcp`),
			later(10 * time.Minute), available}, step.ExitInfra, "set template.hcp.apiPublishing to NodePort"},
		"no operator": {[]frame{{}, later(10 * time.Minute), available},
			step.ExitInfra, "HostedCluster clusters/" + hostedtest.Name + " has no status: HyperShift's operator is slow or is not running"},
		"somebody who deletes it": {[]frame{{}, {Do: func(b *hostedtest.Bench) { b.API.Remove(hostedtest.ClusterPath) }}},
			step.ExitInfra, "was deleted during provisioning"},
		"somebody who makes another one": {[]frame{{}, {Cluster: "metadata: {ownerReferences: [{kind: ClusterInstance, uid: other}]}"}},
			step.ExitUser, "is not owned by ClusterInstance hcp-0"},
	} {
		t.Run(name, func(t *testing.T) { b := bench(t, tc.script...); b.Expect(creator(b), tc.code, tc.text) })
	}
}

func TestTheDeadlineSaysWhatWasWaitedFor(t *testing.T) {
	for name, tc := range map[string]struct {
		script []frame
		text   string
	}{
		"nobody looks at it": {nil, "has no status: HyperShift's operator is slow or is not running"},
		"etcd":               {[]frame{says("EtcdAvailable=False EtcdWaitingForQuorum: Waiting for etcd to reach quorum")}, "is waiting for etcd: EtcdAvailable is False: EtcdWaitingForQuorum: Waiting for etcd to reach quorum; see pods and PersistentVolumeClaims"},
		"a healthy start": {
			[]frame{says("InfrastructureReady=False X: Cluster infrastructure is still provisioning")},
			"; see the Services and Routes in namespace clusters-" + hostedtest.Name +
				" (if the site is only slow, raise provisioning.timeout)",
		},
		"the API server":                          {[]frame{says("EtcdAvailable=True X: ", "KubeAPIServerAvailable=False NotFound: no pod")}, "is waiting for its API server: KubeAPIServerAvailable is False: NotFound: no pod"},
		"the operator":                            {[]frame{says("ReconciliationSucceeded=False ReconcileError: namespace is taken")}, "ReconcileError: namespace is taken"},
		"an earlier one":                          {[]frame{{Cluster: "metadata: {deletionTimestamp: '2030-01-01T00:00:00Z', finalizers: [hypershift.openshift.io/finalizer]}"}}, "is being deleted; waiting for its finalizers: hypershift.openshift.io/finalizer"},
		"a release with holes":                    {[]frame{says("ValidReleaseInfo=False MissingReleaseImages: etcd", "EtcdAvailable=False X: ")}, "a node with free capacity; also ValidReleaseInfo is False: MissingReleaseImages: etcd"},
		"the operator, after it read the release": {[]frame{says("ValidReleaseImage=True X: ", "ReconciliationSucceeded=False X: busy")}, "busy; see the log"},
		"an operator's error behind another wait": {[]frame{says("ValidReleaseImage=True X: ", "EtcdAvailable=False X: ", "ReconciliationSucceeded=False X: denied")}, "ReconciliationSucceeded is False: X: denied"},
		"something else":                          {[]frame{says("Available=False KubeconfigWaitingForCreate: Waiting for hosted control plane kubeconfig to be created")}, "is waiting for its control plane: Available is False: KubeconfigWaitingForCreate"},
	} {
		t.Run(name, func(t *testing.T) { b := bench(t, tc.script...); b.ExpectTimeout(creator(b), tc.text) })
	}
}

func TestProgressIsToldWhenItChanges(t *testing.T) {
	b := bench(t, says("InfrastructureReady=False InfraStatusFailure: load balancer is not provisioned; 1s since creation"), says("InfrastructureReady=False InfraStatusFailure: load balancer is not provisioned; 16s since creation"),
		says("EtcdAvailable=False EtcdWaitingForQuorum: "), available)
	b.Expect(creator(b), 0, "")
	want := `created HostedCluster clusters/gc-hcp-0-0123456789abcdef with release quay.io/openshift-release-dev/ocp-release:4.20.5-multi
hosted cluster: is waiting for its load balancer: InfrastructureReady is False: InfraStatusFailure (0s)
hosted cluster: is waiting for etcd: EtcdAvailable is False: EtcdWaitingForQuorum (30s)
hosted cluster: its control plane is available (45s)
`
	if diff := cmp.Diff(want, b.Out.String()); diff != "" {
		t.Error(diff)
	}
}

func TestAWaitThatLastsShowsItsCause(t *testing.T) {
	waits := func(seconds string) frame { return says("InfrastructureReady=False X: " + seconds + " since creation") }
	b := bench(t, waits("1s"), waits("16s"), waits("31s"), waits("46s"), waits("61s"), available)
	b.Expect(creator(b), 0, "")
	got := regexp.MustCompile(`(\d+)s since creation; see the Services .*\((\d+)s\)`).FindAllStringSubmatch(b.Out.String(), -1)
	if len(got) != 2 || got[0][2] != "30" || got[1][2] != "60" {
		t.Errorf("want the message and the advice after 30 and 60 seconds:\n%s", b.Out)
	}
}

func TestItMayBeKilledAtEveryRequest(t *testing.T) {
	for n := 1; ; n++ {
		b := bench(t, frame{}, says("EtcdAvailable=False X: "), available)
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
		patch, text string
	}{
		"another owner's":         {"metadata: {ownerReferences: [{kind: ClusterInstance, name: hcp-0, uid: earlier}]}", "is not owned by ClusterInstance hcp-0: delete it"},
		"a person's":              {"metadata: {ownerReferences: null}", "is not owned by ClusterInstance hcp-0"},
		"one of another release":  {"spec: {release: {image: 'quay.io/other:1'}}", "has release quay.io/other:1, not quay.io/openshift-release-dev/ocp-release:4.20.5-multi: delete it"},
		"ours, which is adopted":  {"{}", ""},
		"ours, which is leaving":  {"metadata: {deletionTimestamp: '2030-01-01T00:00:00Z'}", ""},
		"ours, with more to read": {"spec: {infraID: gc-x7k2p, clusterID: 00000000-0000-4000-8000-000000000000}", ""},
	} {
		t.Run(name, func(t *testing.T) {
			gone := frame{Cluster: "metadata: {deletionTimestamp: null}"}
			b, o := bench(t, frame{}, gone, available), options()
			b.API.Put(hostedtest.ClusterPath, o.Build(nil))
			b.API.Merge(hostedtest.ClusterPath, tc.patch)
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

func TestWhatTheAPIRefuses(t *testing.T) {
	for name, tc := range map[string]struct {
		status int
		text   string
	}{
		"no HyperShift": {http.StatusNotFound, "install the HyperShift operator"},
		"no right":      {http.StatusForbidden, "guestcluster-provision-hcp"},
	} {
		t.Run(name, func(t *testing.T) {
			b := bench(t)
			b.API.Fault(func(r *http.Request) int {
				if r.Method == http.MethodPost {
					return tc.status
				}
				return 0
			})
			b.Expect(creator(b), step.ExitUser, tc.text)
		})
	}
}

func TestOptionsThatMakeNoSense(t *testing.T) {
	for text, change := range map[string]func(*Options){
		"set template.releaseImage":        func(o *Options) { o.ReleaseImage = "" },
		"SingleReplica or HighlyAvailable": func(o *Options) { o.AvailabilityPolicy = "Best" },
		"LoadBalancer or NodePort":         func(o *Options) { o.APIPublishing = "Route" },
		"must be true or empty":            func(o *Options) { o.SSHKey = "yes" },
		"networks such as 10.132.0.0/14":   func(o *Options) { o.ServiceNetwork = "172.31.0.0" },
		"timeout must be":                  func(o *Options) { o.Timeout = 0 },
		"which has 64 characters (the limit is 63): use a namespace": func(o *Options) {
			o.Owner.Namespace = "a-namespace-that-is-too-long-by-a-letter"[:64-1-len(o.HostedCluster)]
		},
	} {
		t.Run(text, func(t *testing.T) {
			b := bench(t)
			c := creator(b)
			change(&c.Options)
			b.Expect(c, step.ExitUser, text)
		})
	}
}

func TestMirrorsComeFromTheIdentity(t *testing.T) {
	for name, tc := range map[string]struct {
		file string
		code int
		want int
	}{
		"there are none": {"", 0, 0},
		"there are two":  {`[{"source":"quay.io/a","mirrors":["mirror.example.com/a"]},{"source":"quay.io/b","mirrors":["mirror.example.com/b"]}]`, 0, 2},
		"it is no list":  {`{"source":"quay.io/a"}`, step.ExitUser, 0},
	} {
		t.Run(name, func(t *testing.T) {
			b := bench(t, available)
			c := creator(b)
			c.IdentityDir = t.TempDir()
			if tc.file != "" {
				if err := os.WriteFile(filepath.Join(c.IdentityDir, guestcluster.ImageContentSourcesKey), []byte(tc.file), 0o600); err != nil {
					t.Fatal(err)
				}
			}
			b.Expect(c, tc.code, "must be a list of {source, mirrors}")
			made, err := b.Clients().Clusters.Get(t.Context(), hostedtest.Name)
			if tc.code == 0 && (err != nil || len(made.Spec.ImageContentSources) != tc.want) {
				t.Errorf("%v, %v", made.Spec.ImageContentSources, err)
			}
		})
	}
}
