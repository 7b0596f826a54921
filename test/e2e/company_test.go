//go:build e2e

package e2e

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/test/rig/builds"
	"opdev.io/guestcluster/test/rigtest"
)

const (
	exampleMaximum = "cpu: 2, memory: 1Gi"
	companyBundle  = "4.22.11"
	companyPool    = `{apiVersion: guestcluster.opdev.io/v1alpha1, kind: ClusterPool, metadata: {name: company},
  spec: {maxSize: 1, allowedNamespaces: {matchLabels: {` + ciLabel + `: "true"}}, type: TYPE, template: {labels: {cost-center: ci}, TEMPLATE}}}`
)

// Each namespace has a LimitRange, a quota, a required label and an enforced default-deny policy.
// The volumes ignore fsGroup, and hcp has no load balancer.
func TestCompanyPolicies(t *testing.T) {
	ctx, ci := t.Context(), ciNamespace(t)
	plugin := filepath.Join(t.TempDir(), "kubectl-guestcluster")
	if out, err := exec.CommandContext(ctx, "go", "build", "-C", rig.Root, "-o", plugin, "./cmd/kubectl-guestcluster").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	enforceNetworkPolicies(t)
	applyForTest(t, example(t, "network-policies/guestcluster.yaml", ""))
	applyForTest(t, companyPolicies(t, guestcluster.BundleNamespace, exampleMaximum))
	applyForTest(t, companyPolicies(t, ci, exampleMaximum))
	noError(t, rig.Apply(ctx, ci, "examples/network-policies/ci.yaml"))
	noError(t, rig.Apply(ctx, "", "examples/hcp/rbac.yaml"))
	noError(t, rig.PublishBundle(ctx, companyBundle))
	t.Cleanup(func() { removeBundle(t, companyBundle) })

	for _, pool := range []struct{ kind, template, maximum string }{
		{"crc", "crcVersion: " + companyBundle + ", memory: 10752Mi, rootVolumeSize: 40Gi, storageClassName: rig-hostpath", "cpu: 4, memory: 12Gi"},
		{"hcp", "releaseImage: 'quay.io/openshift-release-dev/ocp-release:4.20.5-multi', storageClassName: rig-hostpath, hcp: {apiPublishing: NodePort}", exampleMaximum},
		{"pod", "pod: {image: '" + podImage(t) + "', publicEgress: Deny}", "cpu: 2, memory: 2Gi"},
	} {
		t.Run(pool.kind, func(t *testing.T) {
			ctx, ns := t.Context(), "company-"+pool.kind
			_, err := rig.Exec(ctx, "", plugin, "init", "--pools", ns, "--type", pool.kind)
			noError(t, err)
			t.Cleanup(func() {
				removePool(t, ns, "company")
				noError(t, rig.Kube.CoreV1().Namespaces().Delete(context.Background(), ns, metav1.DeleteOptions{}))
			})
			applyForTest(t, companyPolicies(t, ns, exampleMaximum))
			noError(t, rig.Apply(ctx, ns, "examples/network-policies/pools.yaml"))
			noError(t, rig.ApplyText(ctx, ns, rigtest.PullSecret(guestcluster.DefaultPullSecret)))
			noError(t, rig.ApplyText(ctx, ns, strings.NewReplacer("TYPE", pool.kind, "TEMPLATE", pool.template).Replace(companyPool)))

			if pool.maximum != exampleMaximum {
				checkPrints(t, plugin, ns, "fail     LimitRanges for type "+pool.kind, "fail     Pool company: LimitRangeExceeded", "LimitRange company")
				noError(t, rig.ApplyText(ctx, "", companyPolicies(t, ns, pool.maximum)))
			}
			checkPrints(t, plugin, ns, "pass     Step pod of type "+pool.kind, "pass     Pool company")

			run := runPipeline(t, ci, pool.kind, strings.NewReplacer("RUN", pool.kind, "POOLS", ns, "IMAGE", rigtest.PlaceholderImage).Replace(companyRun))
			if pool.kind == "pod" {
				checkNodeIsIsolated(t, ns)
			}
			waitLeaseOf(t, ci, run.Name)
			waitSucceeded(t, ci, run.Name)
		})
	}
}

const companyRun = `
apiVersion: tekton.dev/v1
kind: PipelineRun
metadata: {name: RUN, labels: {cost-center: ci}}
spec:
  taskRunTemplate: {serviceAccountName: pipeline}
  pipelineSpec:
    tasks:
      - name: acquire
        taskRef: {name: acquire-cluster}
        params: [{name: pool, value: company}, {name: pool-namespace, value: POOLS}]
      - name: test
        params: [{name: secret, value: $(tasks.acquire.results.kubeconfig-secret)}]
        taskSpec:
          params: [{name: secret}]
          volumes: [{name: cluster, secret: {secretName: $(params.secret)}}]
          steps:
            - image: IMAGE
              command: [kubectl, --kubeconfig=/cluster/kubeconfig, get, nodes]
              volumeMounts: [{name: cluster, mountPath: /cluster}]
    finally:
      - name: release
        taskRef: {name: release-cluster}
`

func companyPolicies(t *testing.T, namespace, maximum string) string {
	t.Helper()
	text, err := os.ReadFile("testdata/company.yaml")
	noError(t, err)
	return strings.NewReplacer("NAMESPACE", namespace, "MAXIMUM", maximum).Replace(string(text))
}

func podImage(t *testing.T) string {
	t.Helper()
	pool, err := rig.PodPool("unused", 0)
	noError(t, err)
	return pool.Pool.Spec.Template.Pod.Image
}

// applyForTest deletes the objects again after the test.
func applyForTest(t *testing.T, text string) {
	t.Helper()
	t.Cleanup(func() {
		_, err := rig.Exec(context.Background(), text, "kubectl", "delete", "--ignore-not-found", "-f", "-")
		noError(t, err)
	})
	noError(t, rig.ApplyText(t.Context(), "", text))
}

// checkPrints waits until the output of check has all parts.
func checkPrints(t *testing.T, plugin, namespace string, parts ...string) {
	t.Helper()
	waitFor(t, "check to print "+strings.Join(parts, ", "), func(ctx context.Context) (bool, string) {
		out, _ := rig.Exec(ctx, "", plugin, "check", "-n", namespace) // a failed check is an exit status
		for _, part := range parts {
			if !strings.Contains(out, part) {
				return false, out
			}
		}
		return true, ""
	})
}

// waitLeaseOf waits until a run has a cluster, and fails at the first failure of its pool.
func waitLeaseOf(t *testing.T, namespace, run string) {
	t.Helper()
	api := rig.Guest.GuestclusterV1alpha1()
	noError(t, rigtest.Wait(t.Context(), "a cluster for run "+run, 6*time.Minute, func(ctx context.Context) (bool, string, error) {
		leases, err := api.ClusterLeases(namespace).List(ctx, metav1.ListOptions{})
		if err != nil {
			return false, "", err
		}
		for _, l := range leases.Items {
			if l.Spec.HolderRef == nil || l.Spec.HolderRef.Name != run {
				continue
			}
			if pool, err := api.ClusterPools(l.PoolNamespace()).Get(ctx, l.PoolName(), metav1.GetOptions{}); err == nil && pool.Status.LastFailure != nil {
				t.Fatalf("an instance failed: %+v", pool.Status.LastFailure)
			}
			if l.Status.BoundTime != nil {
				return true, "", nil
			}
		}
		if ended, err := rig.Tekton.TektonV1().PipelineRuns(namespace).Get(ctx, run, metav1.GetOptions{}); err == nil && ended.IsDone() {
			t.Fatalf("the run ended without a cluster: %+v", ended.Status.Conditions)
		}
		return false, leaseTexts(ctx, namespace), nil
	}))
}

// checkNodeIsIsolated shows that the policies are enforced: steps reach the API server, and a node does not.
func checkNodeIsIsolated(t *testing.T, namespace string) {
	t.Helper()
	api, err := rig.Kube.CoreV1().Services(corev1.NamespaceDefault).Get(t.Context(), "kubernetes", metav1.GetOptions{})
	noError(t, err)
	waitFor(t, "a node that cannot reach the management cluster's API", func(ctx context.Context) (bool, string) {
		nodes, err := rig.Kube.CoreV1().Pods(namespace).List(ctx, metav1.ListOptions{LabelSelector: guestcluster.NodeLabel})
		if err != nil || len(nodes.Items) == 0 {
			return false, fmt.Sprint("no node pod: ", err)
		}
		out, err := rig.Exec(ctx, "", "kubectl", "exec", "-n", namespace, nodes.Items[0].Name, "--", "bash", "-c",
			`timeout 2 bash -c "</dev/tcp/$0/443" 2>/dev/null && echo open || echo closed`, api.Spec.ClusterIP)
		return strings.TrimSpace(out) == "closed", fmt.Sprint(out, err)
	})
}

// enforceNetworkPolicies runs kube-router's policy controller on the rig until the test ends.
func enforceNetworkPolicies(t *testing.T) {
	t.Helper()
	builder, err := builds.New()
	noError(t, err)
	dir, err := builder.Ensure(t.Context(), builds.KubeRouter)
	noError(t, err)
	var log bytes.Buffer
	command := exec.Command(rig.Program(), "exec", "--", filepath.Join(dir, builds.KubeRouter.Name))
	command.Dir, command.Stdout, command.Stderr = rig.Root, &log, &log
	input, err := command.StdinPipe()
	noError(t, err)
	noError(t, command.Start())
	t.Cleanup(func() {
		noError(t, input.Close())
		if err := command.Wait(); err != nil {
			t.Errorf("kube-router: %v\n%s", err, &log)
		}
	})
}
