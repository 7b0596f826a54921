//go:build e2e

package upgrade

import (
	"fmt"
	"path/filepath"
	"strings"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/test/compat/stored"
)

// gatedTask is the pipeline task wait. When the test has opened its gate, it uses the Secret that the run has acquired.
const gatedTask = `
    - name: wait
      params: [{name: secret, value: $(tasks.acquire.results.kubeconfig-secret)}]
      taskSpec:
        params: [{name: secret}]
        volumes: [{name: cluster, secret: {secretName: $(params.secret)}}, {name: gate, emptyDir: {}}]
        steps:
        - image: ghcr.io/fluxcd/flux-cli:v2.7.2
          env: [{name: KUBECONFIG, value: /cluster/kubeconfig}]
          volumeMounts: [{name: cluster, mountPath: /cluster}, {name: gate, mountPath: /gate}]
          command: [sh, -c, "until [ -e /gate/open ]; do sleep 1; done; kubectl create namespace after-upgrade"]`

// acquiringRun takes the run's name, the namespace of the pool, and the param management-secret.
const acquiringRun = `
apiVersion: tekton.dev/v1
kind: PipelineRun
metadata: {name: %s}
spec:
  taskRunTemplate: {serviceAccountName: pipeline}
  pipelineSpec:
    tasks:
    - name: acquire
      taskRef: {name: acquire-cluster}
      params:
      - {name: pool, value: ` + customPool + `}
      - {name: pool-namespace, value: %s}
      - {name: ttl, value: 1h}
      - {name: management-secret, value: %q}`

// These follow acquiringRun.
const (
	releaseBesideGate = `
    finally:
    - {name: release, taskRef: {name: release-cluster}}` + gatedTask
	releaseBeforeGate = `
    - {name: release, taskRef: {name: release-cluster}, runAfter: [acquire]}` + gatedTask + `
      runAfter: [release]`
	remoteReleaseAfterGate = gatedTask + `
    finally:
    - name: release
      taskRef: {name: release-cluster}
      params: [{name: management-secret, value: ` + managementSecret + `}]`
)

// managementSecret is the name that examples/remote/remote-role.yaml allows.
const managementSecret = "guestcluster-management"

// deferredReleaseAndEndedLease keeps two runs. A finally task has released the lease of the first, while another
// still uses its cluster. The lease of the second has ended, and has left a Secret without credentials.
func deferredReleaseAndEndedLease(c *cluster) {
	c.applyExample("custom-topology/namespace.yaml")
	c.applyExample("custom-topology/pool.yaml")
	c.apply(c.ci.Name, c.lesseeTasks)
	c.apply(c.ci.Name, fmt.Sprintf(acquiringRun, "deferred", c.pools.Name, "")+releaseBesideGate)
	c.apply(c.ci.Name, fmt.Sprintf(acquiringRun, "ended", c.pools.Name, "")+releaseBeforeGate)
	deferred, ended := c.ci.LeaseOf("deferred"), c.ci.LeaseOf("ended")
	c.ci.Await("ClusterLease/"+deferred, annotation(guestcluster.ReleasedByAnnotation), "release")
	c.ci.Await("Secret/"+ended+"-access", annotation(guestcluster.EndedLeaseAnnotation), ended)
	awaitGate(c.ci, "deferred")
	awaitGate(c.ci, "ended")
	c.pools.Await("ClusterPool/"+customPool,
		"{.status.totalInstances} {.status.leasedInstances} {.status.availableInstances}", "2 1 1")
	c.awaitOthers()
	c.record()

	c.upgrade()
	c.pools.Patch("ClusterPool/"+customPool, "spec: {paused: true}")
	c.ci.RequireDeferredRelease("deferred", func() { c.finishRun(c.ci, "deferred") })
	c.ci.ReuseEndedLease(ended, c.pools, customPool)
	c.onLeasedCluster(ended, "create", "namespace", "after-upgrade")
}

// remoteLease keeps a run that has leased with the kubeconfig of the release's ci-kubeconfig. The current Task releases
// that lease. A namespace simulates the other cluster: its ServiceAccount has no permission for leases.
func remoteLease(c *cluster) {
	c.applyExample("custom-topology/namespace.yaml")
	c.applyExample("custom-topology/pool.yaml", "minSize: 1", "minSize: 0", "warmSpares: 1", "warmSpares: 0")
	tenant := c.prepareTenant()
	c.apply(tenant.Name, fmt.Sprintf(acquiringRun, "remote", c.pools.Name, managementSecret)+remoteReleaseAfterGate)
	lease := tenant.LeaseOf("remote")
	awaitGate(tenant, "remote")
	c.awaitOthers()
	c.record(tenant)

	c.upgrade(tenant)
	c.apply(tenant.Name, c.headTasks) // Tekton reads a Task when its pipeline task starts.
	c.finishRun(tenant, "remote")
	got := tenant.Get("TaskRun/remote-release", "{.status.taskSpec.steps[0].image}")
	want := c.kubectl("get", "task", "release-cluster", "--namespace", tenant.Name, "--output=jsonpath={.spec.steps[0].image}")
	if got != want {
		c.t.Errorf("the release ran the image %s, want the current Task's %s", got, want)
	}
	c.ci.RequireReleased(lease)
	c.pools.Await("ClusterInstance", names, "")

	c.kubectl("delete", "pipelinerun", "remote", "--namespace", tenant.Name)
	// The copy of the lease's Secret is deleted with the run. OpenShift gives each ServiceAccount a registry login.
	tenant.Await("Secret", `{.items[?(@.type!="kubernetes.io/dockercfg")].metadata.name}`, managementSecret)
}

// prepareTenant creates a namespace with the release's Tasks and Role, and a kubeconfig for the CI namespace.
func (c *cluster) prepareTenant() stored.Namespace {
	tenant := c.namespace(c.pools.Name + "-tenant")
	deleteTenant := func() { c.kubectl("delete", "namespace", tenant.Name, "--ignore-not-found", "--timeout=5m") }
	deleteTenant()
	c.t.Cleanup(deleteTenant)
	c.kubectl("create", "namespace", tenant.Name)
	c.kubectl("create", "serviceaccount", "pipeline", "--namespace", tenant.Name)
	c.applyExample("remote/remote-role.yaml", "konflux-integration-runner", "pipeline",
		"metadata:\n", "metadata:\n  namespace: "+tenant.Name+"\n")
	c.apply(tenant.Name, c.lesseeTasks)

	file := filepath.Join(c.t.TempDir(), "ci.kubeconfig")
	c.plugin("init", "--ci="+c.ci.Name)
	c.plugin("ci-kubeconfig", "--file="+file, "--duration=2h")
	c.kubectl("create", "secret", "generic", managementSecret, "--namespace", tenant.Name, "--from-file=kubeconfig="+file)
	return tenant
}

// awaitGate returns when the gatedTask of a run has started.
func awaitGate(n stored.Namespace, run string) {
	n.T.Helper()
	n.Await("Pod/"+run+"-wait-pod", phase, "Running")
}

// finishRun opens the gate of a run, and requires that the run succeeds.
func (c *cluster) finishRun(n stored.Namespace, run string) {
	c.t.Helper()
	c.kubectl("exec", "--namespace", n.Name, run+"-wait-pod", "--", "touch", "/gate/open")
	n.AwaitChange("PipelineRun/"+run, "{.status.completionTime}", "")
	if n.Get("PipelineRun/"+run, "{.status.conditions[0].status}") != "True" {
		logs := c.kubectl("logs", "--namespace", n.Name, "--selector=tekton.dev/pipelineRun="+run)
		c.t.Fatalf("PipelineRun %s has failed:\n%s", run, logs)
	}
}

// annotation returns the JSONPath of an annotation.
func annotation(key string) string {
	return "{.metadata.annotations." + strings.ReplaceAll(key, ".", `\.`) + "}"
}
