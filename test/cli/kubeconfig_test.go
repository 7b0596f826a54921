//go:build integration && linux

package cli

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	"opdev.io/guestcluster/test/internal/broker"
)

// editor binds ClusterRole edit in the world's namespace to a new user, and returns how that user changes a kubeconfig Secret.
func (w *world) editor() func(secret string, change func(*clientcmdapi.Config)) {
	user := shared.Name("editor")
	_, err := shared.Kube.RbacV1().RoleBindings(w.namespace).Create(w.t.Context(), &rbacv1.RoleBinding{
		ObjectMeta: metav1.ObjectMeta{Name: user}, RoleRef: rbacv1.RoleRef{Kind: "ClusterRole", Name: "edit"},
		Subjects: []rbacv1.Subject{{Kind: rbacv1.UserKind, Name: user}},
	}, metav1.CreateOptions{})
	w.must(err)
	config, err := shared.ConfigFor(user)
	w.must(err)
	secrets := kubernetes.NewForConfigOrDie(config).CoreV1().Secrets(w.namespace)
	w.must(wait.PollUntilContextTimeout(w.t.Context(), 100*time.Millisecond, broker.Patience, true, func(ctx context.Context) (bool, error) {
		_, err := secrets.List(ctx, metav1.ListOptions{})
		return !apierrors.IsForbidden(err), nil
	}))
	return func(name string, change func(*clientcmdapi.Config)) {
		secret, err := secrets.Get(w.t.Context(), name, metav1.GetOptions{})
		w.must(err)
		kubeconfig, err := clientcmd.Load(secret.Data[guestcluster.KubeconfigKey])
		w.must(err)
		change(kubeconfig)
		secret.Data[guestcluster.KubeconfigKey], err = clientcmd.Write(*kubeconfig)
		w.must(err)
		_, err = secrets.Update(w.t.Context(), secret, metav1.UpdateOptions{})
		w.must(err)
	}
}

// touch is a user whose credential plugin creates a file.
func touch(file string) *clientcmdapi.AuthInfo {
	return &clientcmdapi.AuthInfo{Exec: &clientcmdapi.ExecConfig{
		Command: "touch", Args: []string{file}, APIVersion: "client.authentication.k8s.io/v1", InteractiveMode: clientcmdapi.NeverExecInteractiveMode,
	}}
}

func TestAnEditedLeaseKubeconfigIsRefused(t *testing.T) {
	w := working(t)
	w.run("acquire --pool p --name dev --file original", 0)
	edit, marker := w.editor(), filepath.Join(w.dir, "marker")
	defer func() {
		for _, file := range []string{marker, filepath.Join(w.dir, "saved")} {
			if _, err := os.Stat(file); err == nil {
				t.Errorf("%s was created", file)
			}
		}
	}()
	edit("dev-access", func(c *clientcmdapi.Config) { c.AuthInfos[c.Contexts[c.CurrentContext].AuthInfo] = touch(marker) })
	for _, command := range []string{"diagnostics dev --timeout 5s", "kubeconfig dev", "kubeconfig dev -o json", "kubeconfig dev --file saved"} {
		if out := w.run(command, 1, "dev-access", "runs a command: exec").stdout.String(); out != "" {
			t.Errorf("%s printed %d bytes", command, len(out))
		}
	}

	original, err := clientcmd.Load([]byte(w.read("original")))
	w.must(err)
	edit("dev-access", func(c *clientcmdapi.Config) {
		*c = *original
		c.Clusters["second"] = &clientcmdapi.Cluster{Server: "https://other.test"}
	})
	w.run("kubeconfig dev", 1, `server is "other.test:443"`)

	edit("dev-access", func(c *clientcmdapi.Config) { c.AuthInfos["second"] = touch(marker) })
	w.run("release dev --diagnostics artifacts", 0, "no diagnostics", "runs a command: exec", "Released lease")
}

func TestLeasedKubeconfigsCanBeMerged(t *testing.T) {
	w := working(t)
	names := []string{"one", "two"}
	for _, name := range names {
		w.run("acquire --pool p --name "+name+" --file "+name, 0)
	}
	for _, name := range names {
		const view = ` config view --minify -o jsonpath='{.clusters[0].cluster.server} {.users[0].name}'`
		merged := w.shell(`KUBECONFIG=one:two kubectl --context "$(kubectl --kubeconfig ` + name + ` config current-context)"` + view).start().exits(0).stdout.String()
		alone := w.shell("kubectl --kubeconfig " + name + " --context admin" + view).start().exits(0).stdout.String()
		if endpoint := w.lease(name).Status.APIEndpoint; merged != alone || !strings.HasPrefix(merged, endpoint+" ") {
			t.Errorf("lease %s at %s: its merged context leads to %q, and context admin to %q", name, endpoint, merged, alone)
		}
	}
	w.expect(w.shell("KUBECONFIG=one:two kubectl config get-users | wc -l").start().exits(0).stdout.String(), "3\n")
}
