//go:build e2e

package e2e

import (
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/rig/hosts"
)

// The steps keep the password log with the permissions that the controller gives them.
func TestHostPasswordIsChangedDuringADrain(t *testing.T) {
	mayOverlap(t)
	ctx, w, plugin := t.Context(), newHostWorld(t, "host-password", 17), pluginShell(t)
	run := func(verb string) (string, error) {
		return plugin("kubectl guestcluster " + verb + " -n " + w.Namespace + " " + w.Machines[0].IPv4())
	}
	setPassword := func(password string) {
		patch := []byte(`{"stringData":{"sshPassword":"` + password + `"}}`)
		_, err := rig.Kube.CoreV1().Secrets(w.Namespace).Patch(ctx, w.Inventory.Spec.CredentialsRef.Name, types.MergePatchType, patch, metav1.PatchOptions{})
		noError(t, err)
	}
	wantFailures := func(want string) {
		t.Helper()
		if got := strings.TrimSpace(w.sh(t, "journalctl --sync; journalctl -t sudo | grep -c 'authentication failure;' || true")); got != want {
			t.Errorf("sudo logged %s failures, want %s", got, want)
		}
	}

	_, err := run("drain")
	noError(t, err)
	w.sh(t, "echo "+hosts.User+":right | chpasswd -c SHA512; echo '"+hosts.User+" ALL=ALL' >/etc/sudoers.d/zz-password")
	setPassword("wrong")
	if out, err := run("uncordon"); err == nil || !strings.Contains(out, "sudo rejected the password") {
		t.Fatalf("uncordon: %v", err)
	}
	wantFailures("1")
	if out, err := run("recover"); err == nil || !strings.Contains(out, "sudo rejected the password") {
		t.Fatalf("recover: %v", err)
	}
	wantFailures("2") // this check has the name of one that has only just ended
	setPassword("right")
	_, err = w.WaitHosts(ctx, v1alpha1.HostAvailable)
	noError(t, err)

	lease, err := w.Acquire(ctx, "job")
	noError(t, err)
	_, err = run("drain --wait=false")
	noError(t, err)
	noError(t, w.Release(ctx, lease.Lease))
	_, err = run("drain")
	noError(t, err)
	_, err = run("uncordon")
	noError(t, err)
	noError(t, w.WaitClean(ctx))
	wantFailures("2")
}
