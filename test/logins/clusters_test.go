//go:build e2e

package logins

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/test/rig/hosts"
	"opdev.io/guestcluster/test/rigtest"
)

func (w world) podPool(t *testing.T, example, password string) *rigtest.PodPool {
	t.Helper()
	pool, err := w.rig.PodPool("logins-pod", 0)
	must(t, err)
	t.Cleanup(func() { must(t, pool.Stop(t.Context())) })
	must(t, pool.CreateNamespace(t.Context()))
	w.useExample(t, &pool.ExamplePool, example, password)
	return pool
}

func (w world) podMirror(t *testing.T, password string) {
	pool := w.podPool(t, "pod/mirror-login.yaml", password)
	w.createCA(t, pool.Namespace)
	must(t, pool.CreatePool(t.Context()))
	cluster, err := pool.Acquire(t.Context(), "job")
	must(t, err)
	registryLogs := w.watch(t, "docker-registry.log")
	checkPull(t, cluster, privateImage, password)
	if password == wrongPassword {
		registryLogs(refusedByRegistry)
	}
	w.checkOnlySecretsHave(t, password)
}

func (w world) podProxy(t *testing.T, password string) {
	pool := w.podPool(t, "pod/proxy-login.yaml", password)
	must(t, pool.TrustDownloads(t.Context()))
	must(t, pool.CreatePool(t.Context()))
	cluster, err := pool.Acquire(t.Context(), "job")
	must(t, err)
	proxyLogs := w.watch(t, "access.log")
	checkPull(t, cluster, hosts.WorkloadImage, password)
	proxyLogs(tunnel(password, hosts.DownloadServer))
	w.checkOnlySecretsHave(t, password)
}

// tunnel is the line that squid logs for a connection to a server.
func tunnel(password, server string) string {
	status := map[string]int{rightPassword: 200, wrongPassword: 407}[password]
	return fmt.Sprintf("%d %s CONNECT %s:443", status, user, server)
}

// hostMirror also takes the images of kubeadm from the registry, so a wrong password fails the provisioning.
func (w world) hostMirror(t *testing.T, password string) {
	ctx := t.Context()
	pool, err := w.rig.HostPool("logins-host", 35)
	must(t, err)
	pool.Inventory.Spec.ImageRepository = w.registry() + "/k8s"
	pool.Inventory.Spec.Reset = nil // A reboot would hide what the reset leaves.
	t.Cleanup(func() { must(t, pool.Stop(ctx)) })
	must(t, pool.StartInventory(ctx))
	patches := pool.Pool.Spec.Template.Host.KubeadmPatches
	w.useExample(t, &pool.ExamplePool, "host/mirror-login.yaml", password)
	pool.Pool.Spec.Template.Host.KubeadmPatches = patches
	w.createCA(t, pool.Namespace)
	w.kubectl(t, pool.Namespace, "create", "secret", "docker-registry", "mirror-login",
		"--docker-server="+w.registry(), "--docker-username="+user, "--docker-password="+password)
	must(t, pool.CreatePool(ctx))

	cluster, err := pool.Acquire(ctx, "job")
	if password == wrongPassword {
		advice := "check the login for " + w.registry() + " in Secret mirror-login"
		if !errors.Is(err, rigtest.ErrFailed) || !strings.Contains(err.Error(), advice) {
			t.Errorf("got %v, want a failure with %q", err, advice)
		}
	} else {
		must(t, err)
		checkPull(t, cluster, privateImage, password)
		checkHostHas(t, pool, password,
			"600 /etc/containerd/certs.d/docker.io/hosts.toml", "600 /etc/containerd/certs.d/"+w.registry()+"/hosts.toml")
		logs := w.kubectl(t, pool.Namespace, "logs", "--selector=tekton.dev/pipelineRun", "--all-containers", "--tail=-1")
		checkHidden(t, "the log of a step", logs, password)
	}
	w.checkOnlySecretsHave(t, password)
	must(t, pool.DeletePool(ctx))
	must(t, pool.WaitClean(ctx))
	checkHostHas(t, pool, password)
}

// checkHostHas compares the modes and names of the files that have a login, among the settings, state and logs of a host.
func checkHostHas(t *testing.T, pool *rigtest.HostPool, password string, want ...string) {
	t.Helper()
	// The pattern does not match itself, in case the host logs this command.
	login := encode(user + ":" + password)
	script := fmt.Sprintf(`grep -rlsE -D skip '[%s]%s' /etc /run/guestcluster /var/{lib,cache}/guestcluster /var/log |
		LC_ALL=C sort | xargs -r stat -c '%%a %%n'; true`, login[:1], strings.ReplaceAll(login[1:], "+", `\+`))
	out, err := pool.Machines[0].Run(t.Context(), script)
	must(t, err)
	got := strings.FieldsFunc(out, func(r rune) bool { return r == '\n' })
	if !slices.Equal(got, want) {
		t.Errorf("the login is in %q, want %q", got, want)
	}
}

// checkPull starts a pod, which must run with the right password, and must fail to pull with the wrong one.
func checkPull(t *testing.T, cluster *rigtest.HostCluster, image, password string) {
	t.Helper()
	pods := cluster.Kube.CoreV1().Pods(metav1.NamespaceDefault)
	pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Name: "app"}, Spec: corev1.PodSpec{
		RestartPolicy: corev1.RestartPolicyNever,
		Containers:    []corev1.Container{{Name: "app", Image: image, Command: []string{"true"}}},
	}}
	// The pod is refused until the namespace has its ServiceAccount.
	must(t, rigtest.Wait(t.Context(), "the creation of a pod", time.Minute, func(ctx context.Context) (bool, string, error) {
		_, err := pods.Create(ctx, pod, metav1.CreateOptions{})
		return err == nil, "", err
	}))
	var pullError string
	must(t, rigtest.Wait(t.Context(), "the pull of "+image, 3*time.Minute, func(ctx context.Context) (bool, string, error) {
		live, err := pods.Get(ctx, pod.Name, metav1.GetOptions{})
		if err != nil {
			return false, "", err
		}
		for _, status := range live.Status.ContainerStatuses {
			waiting := status.State.Waiting
			if waiting != nil && strings.Contains(waiting.Reason, "ImagePull") {
				pullError = waiting.Reason + ": " + waiting.Message
			}
		}
		return pullError != "" || live.Status.Phase == corev1.PodSucceeded, fmt.Sprint(live.Status), nil
	}))
	if (pullError == "") != (password == rightPassword) {
		t.Errorf("with the password %s, the error of the pull is %q", password, pullError)
	}
	checkHidden(t, "the error of the pull", pullError, password)
}
