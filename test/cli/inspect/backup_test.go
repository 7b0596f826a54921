//go:build integration

package inspect

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"opdev.io/guestcluster/test/internal/manual"
	"opdev.io/guestcluster/test/internal/server"
)

func TestAFailedBackupKeepsThePreviousFile(t *testing.T) {
	f, _ := initialized(t)
	f.apply("apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {namespace: $NS, name: registry}, spec: {}", "")
	f.apply("apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {namespace: $NS, name: b}, spec: {}", "")
	f.apply("apiVersion: tekton.dev/v1beta1, kind: StepAction, metadata: {namespace: $NS, name: s}, spec: {image: i}", "")
	f.apply("apiVersion: tekton.dev/v1, kind: Task, metadata: {namespace: $NS, name: t}, spec: {steps: [{name: s, image: i}]}", "")
	f.apply("apiVersion: tekton.dev/v1, kind: Pipeline, metadata: {namespace: $NS, name: p}, spec: {}", "")
	f.quarantinedHost()
	const sealed = "apiVersion: v1, kind: Secret, metadata: {namespace: $NS, name: %s, " +
		"ownerReferences: [{apiVersion: bitnami.com/v1alpha1, kind: SealedSecret, name: s, uid: u}]}"
	f.apply(fmt.Sprintf(sealed, "named-login"), "")
	f.apply(fmt.Sprintf(sealed, "unused-login"), "")
	f.apply("apiVersion: guestcluster.opdev.io/v1alpha1, kind: HostInventory, metadata: {namespace: $NS, name: i}, "+
		"spec: {credentialsRef: {name: named-login}, hosts: [{address: 192.0.2.2}]}", "")
	// kubectl takes a plural without a group from the group that sorts first.
	foreign := map[string]string{"getambassador.io": "Host", "pipelines.kubeflow.org": "Pipeline", "stash.appscode.com": "Task"}
	for group, kind := range foreign {
		f.serve(group, "v1", kind, "Namespaced")
		f.shell("kubectl wait --for=condition=Established crd/"+strings.ToLower(kind)+"s."+group, "")
	}
	block := manual.Blocks(t, filepath.Join(server.Root(), "docs/operate/backup.md"), "Back up", "sh")[0]
	dir := t.TempDir()
	// backUp runs the manual's commands for a namespace, with more flags for kubectl.
	backUp := func(namespace, flags string) (string, error) {
		script := `kubectl() { command kubectl ` + flags + ` "$@"; }` + "\n" + strings.ReplaceAll(block, " clusters ", " "+namespace+" ")
		shell := exec.Command("bash", "-c", script)
		shell.Dir = dir
		shell.Env = []string{"PATH=" + kubectlDir + ":" + os.Getenv("PATH"), "KUBECONFIG=" + shared.Kubeconfig, "HOME=" + dir}
		out, err := shell.CombinedOutput()
		return string(out), err
	}
	saved := func() string {
		text, err := os.ReadFile(filepath.Join(dir, "backup/4-clusters.json"))
		f.must(err)
		return string(text)
	}
	out, err := backUp(f.ns, "")
	if err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	good := saved()
	f.match(out, `4-clusters.json: \d+`)
	f.match(good, `"kind": "ClusterPool"`, `"kind": "NetworkPolicy"`, `"kind": "PodDisruptionBudget"`, `"kind": "StepAction"`)
	f.match(good, `"kind": "Host"`, `"kind": "Pipeline"`, `"kind": "Task"`)
	f.match(good, `"kind": "Secret",\s+"metadata": \{\s+"name": "named-login"`)
	if strings.Contains(good, "unused-login") {
		t.Error("the backup has a Secret with an owner that no inventory names")
	}

	for name, tt := range map[string]struct{ namespace, flags string }{
		"a user without permissions": {f.ns, "--as=nobody"},
		"a user who cannot read all": {f.ns, f.user("view", "$NS")},
		"a misspelled namespace":     {"misspelled", ""},
	} {
		out, err := backUp(tt.namespace, tt.flags)
		if err == nil || saved() != good {
			t.Errorf("%s: got the error %v, and %d of %d bytes are left:\n%s", name, err, len(saved()), len(good), out)
		}
	}
}
