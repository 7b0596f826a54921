//go:build e2e

package upgrade

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/rig/mirror"
	"opdev.io/guestcluster/test/rigtest"
)

const (
	customPool = "demo-pool"
	crcPool    = "crc-pool"
	crcVersion = "4.22.7"
	hcpPool    = "hcp-pool"
	// stall keeps the HyperShift simulator from creating control planes in a namespace.
	stall = "rig.guestcluster.opdev.io/stall"
	// releasedGuest lets the release provision a crc spare. Its fix-up needs a key file that
	// the Machine Config Operator deletes, and its example's bundle cannot renew expired certificates.
	releasedGuest = "rig.guestcluster.opdev.io/guest-faults=mco-keeps-key-files,certs=valid"
)

// TestUpgrade replaces the rig's installation by the release, applies the
// release's examples and upgrades to the working tree, which stays installed.
// During the upgrade the custom pool has a bound lease, the crc pool a spare
// and a Ready bundle, and the hcp pool a provisioning run that a CI run waits for.
func TestUpgrade(t *testing.T) {
	c := installRelease(t)
	c.populate()
	before := c.snapshot()
	t.Logf("before the upgrade: %v", before)

	c.upgrade()
	for _, pool := range []string{customPool, crcPool, hcpPool} {
		c.reconcilePool(pool)
	}
	c.await(poolNamespace, "clusterpool/"+crcPool, "{.status.availableInstances}", "1")
	if diff := cmp.Diff(before, c.snapshot()); diff != "" {
		t.Fatalf("the upgrade changed (-before +after):\n%s", diff)
	}

	t.Log("the run in flight completes")
	c.kubectl("annotate", "namespace", poolNamespace, stall+"-")
	c.awaitCIRun("in-flight", before["instance "+hcpPool+"-0"])

	t.Log("the released lessee Tasks lease the old spare")
	c.kubectl("-n", poolNamespace, "patch", "clusterpool", crcPool, "--type=merge", "-p", `{"spec":{"paused":true}}`)
	c.startCIRun(c.head, "after", crcPool) // needs a namespace in the old spare's kubeconfig
	c.awaitCIRun("after", before["instance "+crcPool+"-0"])

	t.Log("the old lease still has its cluster, and can be released")
	c.await(ciNamespace, "clusterlease/held", "{.status.phase}", "Bound")
	c.onLeasedCluster("get", "namespace", "before-upgrade")
	c.kubectl("-n", ciNamespace, "patch", "clusterlease", "held", "--type=merge", "-p", `{"spec":{"release":true}}`)
	c.await(ciNamespace, "clusterlease/held", "{.status.phase}", "Released")
	c.await(poolNamespace, "clusterinstances", "{.items[*].metadata.name}", "")
}

// populate creates the state that must survive the upgrade.
func (c *cluster) populate() {
	ctx := c.t.Context()
	c.applyExample("custom-topology/namespace.yaml")
	c.applyExample("ci-namespace.yaml")
	c.must(c.release.Apply(ctx, "", "examples/hcp/rbac.yaml", "examples/custom-topology/rbac.yaml",
		"examples/custom-topology/boot-kubernetes.yaml", "examples/custom-topology/single-pod-kubernetes.yaml"))
	c.must(c.release.Apply(ctx, ciNamespace, "tasks/lessee/"))
	c.must(c.release.ApplyText(ctx, poolNamespace, rigtest.PullSecret(guestcluster.DefaultPullSecret)))

	noSpares := []string{"minSize: 1", "minSize: 0", "warmSpares: 1", "warmSpares: 0"}
	c.kubectl("annotate", "namespace", poolNamespace, releasedGuest)
	// The release knows neither the public mirror's path nor its redirects.
	c.must(c.release.ApplyText(ctx, "", fmt.Sprintf(`{apiVersion: guestcluster.opdev.io/v1alpha1, kind: CRCBundle, metadata: {name: crc-%[1]s-amd64},
  spec: {version: %[1]s, bundleURL: %[2]q}}`, crcVersion, mirror.DirectURL(mirror.Options{Version: crcVersion}))))
	c.applyExample("crc/pool.yaml", "4.19.3", crcVersion)
	c.applyExample("custom-topology/pool.yaml", noSpares...)
	c.applyExample("hcp/pool.yaml", noSpares...)
	c.must(c.release.ApplyText(ctx, ciNamespace, `{apiVersion: guestcluster.opdev.io/v1alpha1, kind: ClusterLease, metadata: {name: held},
  spec: {poolRef: {name: `+customPool+`, namespace: `+poolNamespace+`}}}`))
	c.await(ciNamespace, "clusterlease/held", "{.status.phase}", "Bound")
	c.onLeasedCluster("create", "namespace", "before-upgrade")
	c.await("", "crcbundles", "{.items[*].status.phase}", "Ready")
	c.await(poolNamespace, "clusterpool/"+crcPool, "{.status.availableInstances}", "1")

	c.kubectl("annotate", "namespace", poolNamespace, stall+"=true")
	c.startCIRun(c.release, "in-flight", hcpPool)
	c.await(poolNamespace, "hostedclusters", "{.items[*].kind}", "HostedCluster")
}

// snapshot returns what an upgrade must not change.
func (c *cluster) snapshot() map[string]string {
	ctx, api, state := c.t.Context(), c.head.Guest.GuestclusterV1alpha1(), map[string]string{}
	instances, err := api.ClusterInstances(poolNamespace).List(ctx, metav1.ListOptions{})
	c.must(err)
	for _, i := range instances.Items {
		state["instance "+i.Name] = string(i.UID)
		state["phase of "+i.Name] = fmt.Sprint(i.Status.Phase, ", deleted: ", i.DeletionTimestamp != nil)
		if i.Status.Run != nil {
			state["run of "+i.Name] = string(i.Status.Run.UID)
		}
	}
	pools, err := api.ClusterPools(poolNamespace).List(ctx, metav1.ListOptions{})
	c.must(err)
	for _, p := range pools.Items {
		state["inputs of "+p.Name] = p.Status.InputsHash
	}
	state["bundle"] = c.kubectl("get", "crcbundles", "-o", "jsonpath={range .items[*]}{.metadata.uid} {.status.phase} {.status.goldenVolume.uid}{end}")
	state["lease"] = c.kubectl("-n", ciNamespace, "get", "clusterlease/held", "-o", "jsonpath={.status.phase} {.status.instanceRef.uid} {.status.boundTime} {.status.effectiveTTL}")
	state["access Secret"] = c.kubectl("-n", ciNamespace, "get", "secret/held-access", "-o", "jsonpath={.metadata.uid} {.metadata.resourceVersion}")
	state["lessee Tasks"] = c.kubectl("-n", ciNamespace, "get", "tasks", "-o", "jsonpath={.items[*].spec.steps[*].image}")
	return state
}

// reconcilePool edits a stored pool, which the new CRD must accept, and waits
// until the new controller has reconciled it.
func (c *cluster) reconcilePool(name string) {
	generation := c.kubectl("-n", poolNamespace, "patch", "clusterpool", name, "--type=merge", "-p", `{"spec":{"maxSize":4}}`, "-o", "jsonpath={.metadata.generation}")
	c.await(poolNamespace, "clusterpool/"+name, "{.status.observedGeneration}", generation)
}

// startCIRun removes the released example's fixed user, as its comment tells OpenShift users to.
func (c *cluster) startCIRun(tree *rigtest.Rig, name, pool string) {
	c.applyExampleOf(tree, "ci-pipeline.yaml", "test-on-a-cluster-1", name, "value: crc-pool", "value: "+pool, "runAsUser: 65532", "")
}

// awaitCIRun requires that a run succeeds on the instance with a UID, and releases it itself.
func (c *cluster) awaitCIRun(name, instance string) {
	c.t.Helper()
	runs := c.head.Tekton.TektonV1().PipelineRuns(ciNamespace)
	c.must(rigtest.Wait(c.t.Context(), "the end of PipelineRun "+name, patience, func(ctx context.Context) (bool, string, error) {
		run, err := runs.Get(ctx, name, metav1.GetOptions{})
		if err != nil {
			return false, "", err
		}
		if run.IsDone() && !run.IsSuccessful() {
			c.t.Fatalf("PipelineRun %s failed: %+v", name, run.Status.Conditions)
		}
		return run.IsDone(), fmt.Sprint(run.Status.Conditions), nil
	}))
	lease := fmt.Sprintf(`.items[?(@.spec.holderRef.name==%q)].status`, name)
	c.await(ciNamespace, "clusterleases", "{"+lease+".phase}", "Released")
	got := c.kubectl("-n", ciNamespace, "get", "clusterleases", "-o", "jsonpath={"+lease+".instanceRef.uid} {"+lease+`.conditions[?(@.type=="Bound")].reason}`)
	if want := instance + " " + string(v1alpha1.ReasonReleased); got != want {
		c.t.Errorf("the lease of %s has instance and reason %q, want %q", name, got, want)
	}
}

// onLeasedCluster runs kubectl with the kubeconfig of lease held.
func (c *cluster) onLeasedCluster(args ...string) {
	c.t.Helper()
	secret, err := c.head.Kube.CoreV1().Secrets(ciNamespace).Get(c.t.Context(), "held-access", metav1.GetOptions{})
	c.must(err)
	file := filepath.Join(c.t.TempDir(), "kubeconfig")
	c.must(os.WriteFile(file, secret.Data[guestcluster.KubeconfigKey], 0o600))
	c.kubectl(append([]string{"--kubeconfig", file}, args...)...)
}
