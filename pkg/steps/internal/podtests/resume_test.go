//go:build e2e

package podtests

import (
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/host/podjob"
	"opdev.io/guestcluster/internal/host/podnode"
	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/steps/guest/fakeguest"
	"opdev.io/guestcluster/pkg/steps/internal/sshhost"
	"opdev.io/guestcluster/pkg/steps/provisionpod"
	"opdev.io/guestcluster/test/rigtest"
)

// The controller gives each attempt new pods. The step must not depend on that: it also repeats a command whose connection was cut.
func TestPodStepRecoversHalfBuiltNodes(t *testing.T) {
	ctx, dir := t.Context(), t.TempDir()
	rig, err := rigtest.Connect()
	noError(t, err)
	pool, err := rig.PodPool("pod-resume", 1)
	noError(t, err)
	t.Cleanup(func() { noError(t, pool.Stop(ctx)) })
	noError(t, pool.CreateNamespace(ctx))
	job := podjob.New(&pool.Pool.Spec.Template)
	job.Pods = []string{"node-0", "node-1"}
	text, err := json.Marshal(job)
	noError(t, err)
	noError(t, os.WriteFile(filepath.Join(dir, podjob.Key), text, 0o600))
	fakeguest.WriteIdentity(t, dir, "api.guest.test", nil)

	core := rig.Kube.CoreV1()
	owner, err := core.ConfigMaps(pool.Namespace).Create(ctx, &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Name: "owner"}}, metav1.CreateOptions{})
	noError(t, err)
	owned := func(name string) metav1.ObjectMeta {
		return metav1.ObjectMeta{Name: name, OwnerReferences: []metav1.OwnerReference{{APIVersion: "v1", Kind: "ConfigMap", Name: owner.Name, UID: owner.UID}}}
	}
	_, err = core.Secrets(pool.Namespace).Create(ctx, &corev1.Secret{ObjectMeta: owned("kubeconfig")}, metav1.CreateOptions{})
	noError(t, err)
	for i, name := range job.Pods {
		pod := &corev1.Pod{ObjectMeta: owned(name), Spec: podnode.Spec(job, i)}
		pod.Spec.ServiceAccountName = guestcluster.NodeServiceAccount
		_, err := core.Pods(pool.Namespace).Create(ctx, pod, metav1.CreateOptions{})
		noError(t, err)
	}
	attempt := func() error {
		return provisionpod.Command().Execute(sshhost.WithEnv(ctx, sshhost.Env{Config: rig.Config, Dial: pool.Lab.Dial}), []string{
			"--instance=guest", "--instance-uid=" + string(owner.UID), "--namespace=" + pool.Namespace, "--run-uid=run", "--api-host=api.guest.test",
			"--kubeconfig-secret=kubeconfig", "--identity-dir=" + dir, "--timeout=5m", "--ready-timeout=3m", "--parallel=2",
			"--api-endpoint-path=" + os.DevNull, "--ocp-version-path=" + os.DevNull, "--failure-path=" + os.DevNull,
		}, t.Output())
	}

	noError(t, rigtest.Wait(ctx, "the nodes' boot", 2*time.Minute, func(ctx context.Context) (bool, string, error) {
		for _, name := range job.Pods {
			if _, err := pool.OnNode(ctx, name, "systemctl is-active containerd"); err != nil {
				return false, err.Error(), nil
			}
		}
		return true, "", nil
	}))
	// On each node, the first init or join does all its work and then fails.
	for _, name := range job.Pods {
		_, err := pool.OnNode(ctx, name, `cat >/usr/local/bin/kubeadm <<'END'
#!/bin/bash
/usr/bin/kubeadm "$@" || exit
[[ $1 != init && $1 != join ]] || { rm "$0"; echo "error: interrupted"; exit 1; }
END
chmod +x /usr/local/bin/kubeadm`)
		noError(t, err)
	}
	for _, command := range []string{"init", "join"} {
		if err := attempt(); err == nil || !strings.Contains(err.Error(), "kubeadm "+command+": error: interrupted") {
			t.Fatalf("want an interrupted %s, got %v", command, err)
		}
	}
	noError(t, attempt())
}

func noError(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
