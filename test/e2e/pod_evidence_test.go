//go:build e2e

package e2e

import (
	"context"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/rigtest"
)

func TestAFailedPodClusterKeepsItsEvidence(t *testing.T) {
	pool, plugin, dir := podPool(t, "pod-evidence", 0), pluginShell(t), t.TempDir()
	spec := &pool.Pool.Spec
	spec.WarmSpares, spec.MaxSize = 1, 1
	spec.Provisioning = &v1alpha1.Provisioning{KeepFailed: &v1alpha1.Duration{Duration: metav1.Duration{Duration: time.Hour}}}
	spec.Template.Pod.KubeadmPatches = "kind: ClusterConfiguration\napiServer: {extraArgs: {no-such-flag: x}}\n---\n" +
		"kind: InitConfiguration\ntimeouts: {kubernetesAPICall: 40s}"
	noError(t, pool.CreatePool(t.Context()))
	instances := rig.Guest.GuestclusterV1alpha1().ClusterInstances(pool.Namespace)
	noError(t, rigtest.Wait(t.Context(), "a kept guest", 4*time.Minute, func(ctx context.Context) (bool, string, error) {
		i, err := instances.Get(ctx, pool.Pool.Name+"-0", metav1.GetOptions{})
		return err == nil && i.IsKept(), string(i.Status.ReadyReason()), nil
	}))

	_, err := plugin("kubectl guestcluster diagnostics pool/" + pool.Pool.Name + " -n " + pool.Namespace + " --dir " + dir)
	noError(t, err)
	texts := map[string]string{}
	for pattern, want := range map[string]string{
		"summary.txt":      "complete",
		"describe.txt":     "provisioning.keepFailed keeps this guest",
		"controller/*.log": "RunFailed",
		"instances/*/logs/*/step-provision-pod.log":         "all nodes have booted",
		"instances/*/gathered/control-plane-journal.txt":    "CrashLoopBackOff",
		"instances/*/gathered/control-plane-containers.txt": "unknown flag: --no-such-flag",
		"instances/*/gathered/control-plane-console.txt":    "Multi-User System",
		"instances/*/gathered/events.txt":                   "Started",
	} {
		files, _ := filepath.Glob(filepath.Join(dir, pattern)) // the patterns are valid
		for _, file := range files {
			text, err := os.ReadFile(file)
			noError(t, err)
			texts[pattern] += string(text)
		}
		if !strings.Contains(texts[pattern], want) {
			t.Errorf("%s lacks %q:\n%s", pattern, want, texts[pattern])
		}
	}
	if texts["summary.txt"] != "complete\n" {
		t.Errorf("the report is %s", texts["summary.txt"])
	}
	shell := regexp.MustCompile(`kubectl exec .* -- bash`).FindString(texts["describe.txt"])
	name, err := plugin("echo hostname | " + shell)
	if err != nil || !strings.Contains(name, "control-plane") {
		t.Errorf("%q printed %q: %v", shell, name, err)
	}
}
