//go:build e2e && linux

package crc_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/crypto/ssh"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
	step "opdev.io/guestcluster/pkg/steps/guest"
	steps "opdev.io/guestcluster/pkg/steps/step"
)

// enough is for a machine that does much else.
const enough = 6 * time.Minute

func exitCode(err error) int { return steps.ExitCode(err) }

// link is a way into the guest as the instance.
func (w *world) link(key string) *step.Link {
	w.Helper()
	raw, err := os.ReadFile(filepath.Join(w.dir, key))
	if err != nil {
		w.Fatal(err)
	}
	signer, err := ssh.ParsePrivateKey(raw)
	if err != nil {
		w.Fatal(err)
	}
	f := w.fixer(enough)
	link := step.NewLink(&step.Dialer{
		Locator: w, Dial: f.Dial, Keys: []step.Key{{Name: key, Signer: signer}},
		Pins: &step.Pins{Secrets: f.Secrets, Secret: f.KubeconfigSecret, Instance: f.Instance},
	})
	w.Cleanup(link.Close)
	return link
}

// in runs a command in the guest until it succeeds and prints a text.
func (w *world) in(link *step.Link, line, want string) {
	w.Helper()
	var out []byte
	var err error
	for end := time.Now().Add(enough); time.Now().Before(end); {
		if out, err = link.Run(w.Context(), step.Command{Doing: line, Line: line}); err == nil && strings.Contains(string(out), want) {
			return
		}
		select {
		case <-w.Context().Done():
		case <-time.After(500 * time.Millisecond):
		}
	}
	w.Fatalf("%s in the guest: %q, %v; want %q", line, out, err, want)
}

// A disk whose certificates expired long ago becomes a cluster of its own, the
// second run has nothing to do, and the cluster comes back after a reboot.
func TestAnExpiredDiskBecomesAClusterThatSurvivesAReboot(t *testing.T) {
	w := newWorld(t, "certs=expired", "csr-foreign")
	w.run(w.fixer(enough), 0, "")
	t.Logf("phases:\n%s", w.seconds())
	w.rolledOutOnce()
	w.run(w.fixer(enough), 0, "")
	link := w.link(guestcluster.SSHPrivateKeyKey)
	w.in(link, "cat /etc/resolv.conf", "nameserver 10.0.2.2\nnameserver 10.0.2.1\n")
	w.in(link, "sudo -n systemctl restart NetworkManager.service && cat /etc/resolv.conf", "nameserver 10.0.2.2\nnameserver 10.0.2.1\n")
	w.in(link, "printf users=; sudo -n oc get secret htpass-secret -n openshift-config --kubeconfig /opt/kubeconfig -o go-template='{{base64decode .data.htpasswd}}' | cut -d: -f1 | tr '\\n' ,", "users=kubeadmin,")
	if err := w.guest.Reboot(t.Context()); err != nil {
		t.Fatal(err)
	}
	w.in(link, "sudo -n oc get nodes --kubeconfig /opt/kubeconfig -o jsonpath='{.items[0].status.conditions[?(@.type==\"Ready\")].status}'", "True")
	w.run(w.fixer(enough), 0, "")
	if _, err := w.link(guestcluster.BootSSHPrivateKeyKey).Run(t.Context(), step.Command{Doing: "log in", Line: "exit 0"}); err == nil {
		t.Error("the bundle's key opens the guest after a reboot")
	}
}

// The unit tests have all faults of a guest. These depend on how the real sshd and sudo refuse.
func TestGuestsThatCannotBeEnteredSayWhy(t *testing.T) {
	for fault, text := range map[string]string{"ssh-other-key": "bundleSSHKeyRef", "sudo-denied": "may not use sudo"} {
		t.Run(fault, func(t *testing.T) {
			w := newWorld(t, fault)
			w.run(w.fixer(enough), steps.ExitUser, text)
		})
	}
}

// The unit tests of gather do not run its commands.
func TestAGuestThatDoesNotBecomeAClusterIsGathered(t *testing.T) {
	w := newWorld(t, "operators-never")
	f := w.fixer(enough)
	f.Limit = only("wait for the operators", 8*time.Second)
	w.run(f, steps.ExitTimeout, "authentication (not Available)")
	gathered := w.gather()
	for file, want := range map[string]string{
		"clusteroperators.txt": "authentication Degraded=True", "machineconfigpools.txt": "master Updated=True", "journal-sshd.txt": "publickey",
	} {
		if !strings.Contains(gathered[file], want) {
			t.Errorf("%s lacks %q: gathered %q", file, want, gathered)
		}
	}
}

// only limits one phase.
func only(phase string, limit time.Duration) func(string) time.Duration {
	return func(name string) time.Duration {
		if name == phase {
			return limit
		}
		return 0
	}
}
