//go:build e2e

package e2e

import (
	"context"
	"fmt"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/rig/hosts"
	"opdev.io/guestcluster/test/rigtest"
)

const (
	tenantUnit = "/etc/systemd/system/tenant.service"
	tenantCron = "/etc/cron.d/tenant"
	tenantKeys = "/root/.ssh/authorized_keys"

	tektonPods = "tekton.dev/taskRun"
)

// Each case starts and ends with the same clean host, so it also tests the previous case's reset.
func TestHostRecovery(t *testing.T) {
	w := newHostWorld(t, "host-recovery", 15)
	_ = t.Run("release during provisioning", w.releaseDuringProvisioning) &&
		t.Run("step pods are killed and a tenant changes the host", w.killedPodsAndQuarantine) &&
		t.Run("the namespace is deleted while the host is in use", w.namespaceDeleted) &&
		t.Run("the CI pipeline needs only another pool", w.unchangedPipeline)
}

func (w *hostWorld) releaseDuringProvisioning(t *testing.T) {
	ctx := t.Context()
	lease := w.leaseUntilKubeadmRuns(t, "released-early")
	noError(t, w.Release(ctx, lease))
	// The pool would finish the cluster as a spare. Its deletion interrupts the run.
	noError(t, w.DeletePool(ctx))
	noError(t, w.WaitClean(ctx))
	if log := w.logs.String(); !strings.Contains(log, ": installed") || strings.Contains(log, "the cluster is ready") {
		t.Error("the run was not interrupted between installation and readiness")
	}
	noError(t, w.CreatePool(ctx))
}

func (w *hostWorld) killedPodsAndQuarantine(t *testing.T) {
	ctx := t.Context()
	lease := w.leaseUntilKubeadmRuns(t, "tenant")
	killPods(t, w.Namespace, tektonPods, 30, []kill{{task: "provision-host"}})
	cluster, err := w.WaitBound(ctx, lease)
	noError(t, err)
	if attempt := instanceOf(t, *cluster.Lease.Status.InstanceRef).Status.Run.Attempt; attempt != 1 {
		t.Errorf("the instance is Ready after attempt %d, want 1", attempt)
	}
	w.leaveTenantFiles(t, cluster)

	noError(t, w.Release(ctx, lease))
	// A wrong MAC address for the gateway stalls SSH, so the step cannot finish before it is killed.
	gateway := hosts.GatewayIPv4 + " dev eth0"
	w.sh(t, until("grep -q resetting /var/lib/guestcluster/claim")+" && ip neighbour replace "+gateway+" lladdr 02:00:00:ff:ff:ff")
	killPods(t, w.Namespace, tektonPods, 30, []kill{{task: "reset-host"}})
	w.sh(t, "ip neighbour delete "+gateway)

	message := w.waitProblem(t, v1alpha1.HostQuarantined, v1alpha1.ReasonVerificationFailed)
	for _, want := range []string{"tenant.service", tenantCron, tenantKeys} {
		if !strings.Contains(message, want) {
			t.Errorf("the condition does not name %s: %s", want, message)
		}
	}
	w.checkNotAllocated(t)
	w.sh(t, "rm "+tenantUnit+" "+tenantCron+" "+tenantKeys)
	runRemedy(t, pluginShell(t), message)
	noError(t, w.WaitClean(ctx))
}

func (w *hostWorld) namespaceDeleted(t *testing.T) {
	ctx := t.Context()
	// Only the journal knows the first two, and only the baseline that the last is the owner's.
	const owned = "cat /proc/sys/net/ipv4/ip_forward; ls /usr/local/bin; cat /var/log/pods/owner"
	w.sh(t, "install -D /etc/hostname /var/log/pods/owner")
	unclaimed := w.sh(t, owned)
	_, err := w.Acquire(ctx, "orphaned")
	noError(t, err)
	const state = "cat /var/lib/guestcluster/claim && pidof kubelet containerd"
	before := w.sh(t, state)
	err = rig.Kube.CoreV1().Namespaces().Delete(ctx, w.Namespace, metav1.DeleteOptions{})
	if !apierrors.IsForbidden(err) {
		t.Fatalf("deleting the namespace without a confirmation: got %v, want Forbidden", err)
	}
	noError(t, rig.ConfirmDeletion(ctx, w.Namespace))
	noError(t, rig.Kube.CoreV1().Namespaces().Delete(ctx, w.Namespace, metav1.DeleteOptions{}))

	noError(t, w.CreateInventory(ctx))
	noError(t, w.CreatePool(ctx))
	message := w.waitProblem(t, v1alpha1.HostUnavailable, v1alpha1.ReasonHostOccupied)
	w.checkNotAllocated(t)
	plugin := pluginShell(t)
	if out, err := plugin(lastCommand(t, message)); err == nil || !strings.Contains(out, "a confirmation needs") {
		t.Errorf("without a confirmation: %v", err)
	}
	if after := w.sh(t, state); after != before {
		t.Errorf("claim and processes changed from %q to %q", before, after)
	}
	runRemedy(t, plugin, message)
	if after := w.sh(t, owned); after != unclaimed {
		t.Errorf("the host had %q, and has %q after its reset", unclaimed, after)
	}
	w.sh(t, "rm /var/log/pods/owner && rmdir /var/log/pods")
	noError(t, w.WaitClean(ctx))
}

func (w *hostWorld) unchangedPipeline(t *testing.T) {
	const run = "test-on-a-cluster-1"
	ns, _ := w.startPipeline(t, "ci-pipeline.yaml", run)
	waitSucceeded(t, ns, run)
	noError(t, w.WaitClean(t.Context()))
}

// until returns a script that waits for a shell condition.
func until(condition string) string {
	return "timeout 5m bash -c 'until " + condition + "; do sleep 0.05; done'"
}

func (w *hostWorld) leaseUntilKubeadmRuns(t *testing.T, name string) *v1alpha1.ClusterLease {
	t.Helper()
	lease, err := w.CreateLease(t.Context(), name)
	noError(t, err)
	w.sh(t, until("test -e /etc/kubernetes/manifests/etcd.yaml"))
	return lease
}

// leaveTenantFiles changes the test host through the lease's kubeconfig, as a test of a node agent might.
func (w *hostWorld) leaveTenantFiles(t *testing.T, cluster *rigtest.HostCluster) {
	t.Helper()
	key, err := w.Machines[0].HostKey(t.Context()) // any public key
	noError(t, err)
	script := fmt.Sprintf(`mkdir -p /host/etc/cron.d /host/root/.ssh
printf '[Service]\nExecStart=/bin/true\n' >/host%s
echo '@daily root true' >/host%s
echo '%s tenant' >/host%s`, tenantUnit, tenantCron, key, tenantKeys)
	pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Name: "tenant"}, Spec: corev1.PodSpec{
		RestartPolicy: corev1.RestartPolicyNever,
		Containers:    []corev1.Container{{Name: "tenant", Image: hosts.WorkloadImage, Command: []string{"sh", "-ec", script}}},
	}}
	for _, dir := range []string{"etc", "root"} {
		source := corev1.VolumeSource{HostPath: &corev1.HostPathVolumeSource{Path: "/" + dir}}
		pod.Spec.Volumes = append(pod.Spec.Volumes, corev1.Volume{Name: dir, VolumeSource: source})
		pod.Spec.Containers[0].VolumeMounts = append(pod.Spec.Containers[0].VolumeMounts, corev1.VolumeMount{Name: dir, MountPath: "/host/" + dir})
	}
	_, err = cluster.Kube.CoreV1().Pods(metav1.NamespaceDefault).Create(t.Context(), pod, metav1.CreateOptions{})
	noError(t, err)
	w.sh(t, until("test -s "+tenantKeys))
}

// waitProblem returns the message of the host's condition Ready.
func (w *hostWorld) waitProblem(t *testing.T, phase v1alpha1.HostPhase, reason v1alpha1.Reason) string {
	t.Helper()
	all, err := w.WaitHosts(t.Context(), phase)
	noError(t, err)
	ready := rigtest.HostReady(all[0])
	t.Logf("%s: %s: %s", phase, ready.Reason, ready.Message)
	if ready.Reason != string(reason) {
		t.Fatalf("reason %s, want %s", ready.Reason, reason)
	}
	return ready.Message
}

// checkNotAllocated requires that a new lease waits and says why. It leaves an empty pool.
func (w *hostWorld) checkNotAllocated(t *testing.T) {
	t.Helper()
	lease, err := w.CreateLease(t.Context(), "waiting")
	noError(t, err)
	waitFor(t, "a lease that waits for hosts", func(ctx context.Context) (bool, string) {
		live, err := rig.Guest.GuestclusterV1alpha1().ClusterLeases(w.Namespace).Get(ctx, lease.Name, metav1.GetOptions{})
		if err != nil {
			return false, err.Error()
		}
		cause := string(live.Status.BoundReason()) + ": " + live.Status.BoundMessage()
		return strings.Contains(cause, string(v1alpha1.ReasonWaitingForHosts)), cause
	})
	all, err := w.Hosts(t.Context())
	noError(t, err)
	if consumer := all[0].Spec.ConsumerRef; consumer != nil {
		t.Errorf("the host was allocated to %+v", consumer)
	}
	noError(t, w.DeletePool(t.Context()))
	noError(t, w.CreatePool(t.Context()))
}

// pluginShell returns a function that runs a command line with the plugin on its path.
func pluginShell(t *testing.T) func(command string) (string, error) {
	t.Helper()
	bin := buildPlugin(t)
	return func(command string) (string, error) {
		out, err := rig.Exec(t.Context(), "", "sh", "-c", "PATH=$1:$PATH; "+command+" 2>&1", "sh", bin)
		t.Log(out, err)
		return out, err
	}
}

func lastCommand(t *testing.T, text string) string {
	t.Helper()
	start := strings.LastIndex(text, "kubectl guestcluster recover ")
	if start < 0 {
		t.Fatalf("no command in: %s", text)
	}
	command, _, _ := strings.Cut(text[start:], "\n")
	return command
}

// runRemedy runs the command at the end of a condition's message, which must succeed.
func runRemedy(t *testing.T, plugin func(string) (string, error), message string) {
	t.Helper()
	var err error
	if strings.HasSuffix(message, "--force-reset") { // its dry run prints the command with the confirmation
		message, err = plugin(lastCommand(t, message) + " --dry-run")
		noError(t, err)
	}
	_, err = plugin(lastCommand(t, message))
	noError(t, err)
}
