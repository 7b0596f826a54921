//go:build e2e

package e2e

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/rigtest"
)

func TestHostLease(t *testing.T) {
	mayOverlap(t)
	ctx := t.Context()
	w := newHostWorld(t, "host-lease", 13, 14)
	const run = "test-a-workload-1"
	ns, cluster := w.startPipeline(t, "workload-pipeline.yaml", run, withLoadedImages)
	secrets := append(canaries(t, ns, cluster.Lease), encodings(w.Lab.PrivateKey)...)
	for _, key := range []string{"ca.key", "sa.key"} {
		secrets = append(secrets, encodings([]byte(w.sh(t, "cat /etc/kubernetes/pki/"+key)))...)
	}
	w.checkNodes(t, cluster)
	w.checkInstalled(t)
	w.checkObjects(t, secrets) // the release deletes the run and its results
	loadWithPlugin(t, cluster)

	waitSucceeded(t, ns, run)
	_, err := rig.WorkloadNodes(ctx, ns, run)
	noError(t, err)
	checkResults(t, ns)
	noError(t, w.WaitClean(ctx))
	waitDestroyed(t, *cluster.Lease.Status.InstanceRef)

	w.checkObjects(t, secrets)
	checkHostText(t, "the SSH steps", w.logs.String(), secrets, ": joined", "check-hosts: ", "reset-host: ")
	if strings.Contains(w.logs.String(), credentialWarning) {
		t.Errorf("an SSH step logs %q", credentialWarning)
	}
	checkHostText(t, "the CI pipeline", podLogs(t, ns), secrets, rigtest.WorkloadService)
	checkHostText(t, "the controller", podLogs(t, guestcluster.SystemNamespace), secrets, controllerLogLine)
	journal, err := w.Lines(ctx, "journalctl --output=cat")
	noError(t, err)
	checkHostText(t, "the hosts", strings.Join(journal, "\n"), secrets, "COMMAND=")
}

// hostWorld is examples/host without a spare, so hosts stay Available after a release.
type hostWorld struct {
	*rigtest.HostPool
	logs *stepLogs
}

func newHostWorld(t *testing.T, namespace string, numbers ...int) *hostWorld {
	t.Helper()
	pool, err := rig.HostPool(namespace, numbers...)
	noError(t, err)
	pool.Pool.Spec.MinSize = 0
	pool.Pool.Spec.AllowedNamespaces = &v1alpha1.NamespaceSelector{MatchLabels: map[string]v1alpha1.LabelValue{ciLabel: "true"}}
	t.Cleanup(func() { noError(t, pool.Stop(t.Context())) })
	w := &hostWorld{HostPool: pool, logs: followSteps(t, namespace)}
	noError(t, pool.Start(t.Context()))
	return w
}

func noError(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// sh runs a script on the control plane's host.
func (w *hostWorld) sh(t *testing.T, script string) string {
	t.Helper()
	out, err := w.Machines[0].Run(t.Context(), script)
	noError(t, err)
	return out
}

// startPipeline applies an example in a new CI namespace and waits for its cluster.
func (w *hostWorld) startPipeline(t *testing.T, file, run string, changes ...func(*testing.T, string) string) (string, *rigtest.HostCluster) {
	t.Helper()
	ns := ciNamespace(t)
	pool := strings.NewReplacer("value: "+poolName, "value: "+w.Pool.Name, "value: "+poolNamespace, "value: "+w.Namespace)
	pipeline := pool.Replace(example(t, file, ns))
	for _, change := range changes {
		pipeline = change(t, pipeline)
	}
	runPipeline(t, ns, run, pipeline)
	cluster, err := w.WaitBound(t.Context(), waitLease(t, ns, "a lease", func(*v1alpha1.ClusterLease) bool { return true }))
	noError(t, err)
	return ns, cluster
}

func waitSucceeded(t *testing.T, ns, run string) {
	t.Helper()
	if done := waitRun(t, ns, run); !done.IsSuccessful() {
		t.Fatalf("the run failed: %+v\n%s", done.Status.Conditions, podLogs(t, ns))
	}
}

func (w *hostWorld) checkNodes(t *testing.T, cluster *rigtest.HostCluster) {
	t.Helper()
	all, err := w.WaitHosts(t.Context(), v1alpha1.HostInUse)
	noError(t, err)
	for _, h := range all {
		node, err := cluster.Kube.CoreV1().Nodes().Get(t.Context(), h.Name, metav1.GetOptions{})
		noError(t, err)
		if strings.ReplaceAll(node.Spec.ProviderID, "-", "") != "guestcluster://"+h.Spec.MachineID {
			t.Errorf("node %s has providerID %q, want machine-id %s", h.Name, node.Spec.ProviderID, h.Spec.MachineID)
		}
		if _, controlPlane := node.Labels["node-role.kubernetes.io/control-plane"]; controlPlane != (h.Labels["role"] == "control-plane") {
			t.Errorf("node %s is a control plane: %t, but its Host has role %q", h.Name, controlPlane, h.Labels["role"])
		}
	}
}

// checkInstalled also shows that WaitClean would notice a cluster.
func (w *hostWorld) checkInstalled(t *testing.T) {
	t.Helper()
	found, err := w.Installed(t.Context())
	noError(t, err)
	for _, machine := range w.Machines {
		for _, want := range []string{"/etc/kubernetes", "kubelet", "chain KUBE-SERVICES {"} {
			if !slices.Contains(found, machine.Name()+": "+want) {
				t.Errorf("%s lacks %q: %q", machine.Name(), want, found)
			}
		}
	}
}

func (w *hostWorld) checkObjects(t *testing.T, secrets []string) {
	t.Helper()
	objects, err := rig.EverythingButSecrets(t.Context())
	noError(t, err)
	if objects["hostinventories "+w.Namespace+"/"+w.Inventory.Name] == "" {
		t.Errorf("the inventory is not among the %d objects that were read", len(objects))
	}
	for name, text := range objects {
		checkHostText(t, name, text, secrets)
	}
}

// joinSecret matches by format, because the step deletes its tokens before a lease can read them.
var joinSecret = regexp.MustCompile(`(^|[\s"'=:])[a-z0-9]{6}\.[a-z0-9]{16}($|[\s"'\\,])|(?i:certificate.?key)\W+[0-9a-f]{64}`)

// eventSuffix is the hexadecimal time in an Event's name, which can look like a token.
var eventSuffix = regexp.MustCompile(`\.[0-9a-f]{16}\b`)

func checkHostText(t *testing.T, source, text string, secrets []string, known ...string) {
	t.Helper()
	checkLog(t, source, text, secrets, known...)
	if found := joinSecret.FindString(eventSuffix.ReplaceAllString(text, "")); found != "" {
		t.Errorf("join token or certificate key %q in %s", found, source)
	}
}
