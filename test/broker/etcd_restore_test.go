//go:build integration

package broker_test

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/internal/broker"
	"opdev.io/guestcluster/test/internal/manual"
	"opdev.io/guestcluster/test/internal/process"
	"opdev.io/guestcluster/test/internal/server"
	"opdev.io/guestcluster/test/rig/apiserver"
)

const restoreTimePlaceholder = "YYYY-MM-DDThh:mm:ssZ"

// TestNoClusterIsLeasedTwiceAfterARestoreOfEtcd runs the commands of docs/operate/backup.md.
func TestNoClusterIsLeasedTwiceAfterARestoreOfEtcd(t *testing.T) {
	t.Parallel()
	page := filepath.Join(server.Root(), "docs/operate/backup.md")
	steps := manual.Blocks(t, page, "Restore a snapshot of etcd", "sh")
	w := newRestoreWorld(t)

	// The snapshot has a held lease, a standalone instance, three spares and a pending lease.
	w.set = w.start()
	w.pool(size(4, 3))
	w.leaseWithHold("held")
	w.endHolder("ci-held", corev1.ConditionFalse, "Failed")
	w.eventually("the hold", func(ctx context.Context) string {
		return w.lacksReason(ctx, "held", v1alpha1.ReasonHeldOnFailure)
	})
	_, held := w.bound("held")
	standalone := w.readyStandalone()
	w.available(3)
	w.set.Stop()
	w.lease("pending", nil)
	snapshot := filepath.Join(t.TempDir(), "etcd")
	w.succeeds(w.server.WhileStopped(t.Context(), func(data string) error { return os.CopyFS(snapshot, os.DirFS(data)) }))

	// Afterwards each of those spares serves a lease.
	w.set = w.start()
	w.lease("forgotten-1", nil)
	w.lease("forgotten-2", nil)
	used := map[types.UID]bool{}
	for _, name := range []string{"pending", "forgotten-1", "forgotten-2"} {
		_, i := w.bound(name)
		used[i.UID] = true
	}
	w.set.Stop()

	restored := time.Now().UTC().Format(time.RFC3339)
	w.succeeds(w.server.WhileStopped(t.Context(), func(data string) error {
		return errors.Join(os.RemoveAll(data), os.CopyFS(data, os.DirFS(snapshot)))
	}))
	// The controller starts before an administrator can act, and binds a used cluster.
	w.set = w.start()
	_, again := w.bound("pending")
	if !used[again.UID] {
		t.Fatal("the restore has not brought back a used cluster")
	}

	w.stopControllerWith(steps[0])
	w.lease("waiting", nil)
	out, err := w.bash(steps[1])
	if err == nil || strings.Contains(out, "deleted") {
		t.Fatalf("without a time, got the error %v:\n%s", err, out)
	}
	w.mustBash(strings.Replace(steps[1], restoreTimePlaceholder, restored, 1))
	w.mustBash(steps[2])
	if w.replicas() == 0 {
		t.Fatal("the controller was not started")
	}
	w.set = w.start()

	w.phase("pending", v1alpha1.LeaseReleased)
	w.lease("next-1", nil)
	w.lease("next-2", nil)
	for _, name := range []string{"waiting", "next-1", "next-2"} {
		_, i := w.bound(name)
		if used[i.UID] {
			t.Errorf("lease %s has the used cluster %s", name, i.Name)
		}
	}
	w.bound("held")
	w.survive(2, held, standalone)
}

// restoreWorld has an API server of its own, with the controller's Deployment and a Pod for it.
type restoreWorld struct {
	*world
	kubectl string
}

func newRestoreWorld(t *testing.T) restoreWorld {
	s, err := server.Start(t.Context(), server.Options{Tekton: true, Prepare: broker.Install})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = s.Stop() })
	w := restoreWorld{world: newWorldOn(t, s, nil)}
	w.kubectl, err = apiserver.Kubectl(t.Context())
	w.succeeds(err)
	w.mustBash("cd " + server.Root() + "/config && kubectl apply -f 200-serviceaccount.yaml -f 500-controller.yaml")
	template := w.deployment().Spec.Template
	pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Name: "controller", Labels: template.Labels}, Spec: template.Spec}
	_, err = s.Kube.CoreV1().Pods(guestcluster.SystemNamespace).Create(t.Context(), pod, metav1.CreateOptions{})
	w.succeeds(err)
	return w
}

func (w restoreWorld) deployment() *appsv1.Deployment {
	deployments := w.server.Kube.AppsV1().Deployments(guestcluster.SystemNamespace)
	deployment, err := deployments.Get(w.t.Context(), process.Account, metav1.GetOptions{})
	w.succeeds(err)
	return deployment
}

func (w restoreWorld) replicas() int32 { return *w.deployment().Spec.Replicas }

// stopControllerWith runs commands that must scale the Deployment down, and must not end before its Pod is gone.
func (w restoreWorld) stopControllerWith(commands string) {
	done := make(chan error, 1)
	go func() {
		_, err := w.bash(strings.TrimSpace(commands) + " && ! kubectl get pod controller -n " + guestcluster.SystemNamespace)
		done <- err
	}()
	w.eventually("the Deployment to be scaled down", func(context.Context) string {
		if w.replicas() > 0 {
			return "it has replicas"
		}
		return ""
	})
	w.set.Stop()
	w.mustBash("kubectl delete pod controller -n " + guestcluster.SystemNamespace)
	w.succeeds(<-done)
}

// readyStandalone names the pool without its UID, which leaves the instance standalone.
func (w restoreWorld) readyStandalone() *v1alpha1.ClusterInstance {
	_, err := w.instances.Create(w.t.Context(), &v1alpha1.ClusterInstance{
		ObjectMeta: metav1.ObjectMeta{Name: alone},
		Spec: v1alpha1.ClusterInstanceSpec{
			Type: v1alpha1.TypeCustom, PoolRef: &v1alpha1.OwnerPool{Name: poolName},
			Provisioning: &v1alpha1.Provisioning{Pipeline: broker.Pipeline},
		},
	}, metav1.CreateOptions{})
	w.succeeds(err)
	return w.instanceCondition(alone, v1alpha1.ConditionReady, v1alpha1.ReasonInstanceReady)
}

func (w restoreWorld) bash(commands string) (string, error) {
	shell := exec.CommandContext(w.t.Context(), "bash", "-c", commands)
	shell.Env = []string{
		"PATH=" + filepath.Dir(w.kubectl) + ":" + os.Getenv("PATH"), "KUBECONFIG=" + w.server.Kubeconfig, "HOME=" + w.server.Dir,
	}
	out, err := shell.CombinedOutput()
	return string(out), err
}

func (w restoreWorld) mustBash(commands string) {
	w.t.Helper()
	out, err := w.bash(commands)
	if err != nil {
		w.t.Fatalf("%s: %v\n%s", commands, err, out)
	}
}
