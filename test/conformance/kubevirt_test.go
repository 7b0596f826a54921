//go:build e2e && kubevirt

package conformance

import (
	"context"
	"os/exec"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/pkg/steps/guest"
	"opdev.io/guestcluster/pkg/steps/step"
	"opdev.io/guestcluster/test/rigtest"
)

// What only KubeVirt itself can show. These do not run beside others: they take
// its control plane away.

// TestStorageIsFull: the machine is paused, which the way into the guest says,
// and goes on when there is room.
func TestStorageIsFull(t *testing.T) {
	b := newBench(t)
	b.disk(image, "rig-local-immediate")
	claim, err := b.Kube.CoreV1().PersistentVolumeClaims(b.namespace).Get(t.Context(), name, metav1.GetOptions{})
	if err != nil {
		t.Fatal(err)
	}
	volume, err := b.Kube.CoreV1().PersistentVolumes().Get(t.Context(), claim.Spec.VolumeName, metav1.GetOptions{})
	if err != nil {
		t.Fatal(err)
	}
	directory := volume.Spec.Local.Path
	b.shell(`set -e; cd "$0"; truncate -s 2G "$0.ext4"; mkfs.ext4 -q "$0.ext4"; mkdir -p "$0.new"; mount -o loop "$0.ext4" "$0.new"
		cp --sparse=always --preserve disk.img "$0.new/"; chown --reference . "$0.new"; chmod --reference . "$0.new"
		cd /; umount "$0.new"; rmdir "$0.new"; mount -o loop "$0.ext4" "$0"
		dd if=/dev/zero of="$0/ballast" bs=1M 2>/dev/null || true`, directory)
	t.Cleanup(func() { b.shell(`umount -l "$0"; rm "$0.ext4"`, directory) })
	if _, err := b.boot(nil); err != nil && !strings.Contains(err.Error(), "is paused") {
		t.Fatal(err)
	}
	b.locate("a paused machine", func(err error) bool { return err != nil && strings.Contains(err.Error(), "is paused") })
	b.shell(`rm "$0/ballast"`, directory)
	b.locate("a machine that goes on", func(err error) bool { return err == nil })
	b.do("delete vm " + name)
	b.nothingLeft()
}

// shell runs a script where the node mounts things; $0 is the volume's directory.
func (b *bench) shell(script, directory string) {
	b.Helper()
	enter := `exec nsenter --mount=/proc/$(cat "$1/../../init.pid")/ns/mnt bash -c "$0" "$1"`
	if out, err := exec.Command("bash", "-c", enter, script, directory).CombinedOutput(); err != nil {
		b.Fatalf("%v: %s", err, out)
	}
}

// locate waits until the way into the guest ends as wanted.
func (b *bench) locate(what string, want func(error) bool) {
	b.Helper()
	locator, err := guest.NewVMI(b.Config, b.namespace, name)
	if err != nil {
		b.Fatal(err)
	}
	err = rigtest.Wait(b.Context(), what, 5*time.Minute, func(ctx context.Context) (bool, string, error) {
		_, err := locator.Locate(ctx)
		if err == nil {
			return want(nil), "it runs", nil
		}
		return want(err), err.Error(), nil
	})
	if err != nil {
		b.Fatal(err)
	}
}

func TestControlPlaneRestartsMeanwhile(t *testing.T) {
	b := newBench(t)
	b.disk(image, "")
	b.meanwhile("Starting", "delete pod -n kubevirt --all --grace-period=0 --force")
	_, err := b.boot(nil)
	b.expect(err, 0, "")
	b.do("delete vm " + name)
	b.nothingLeft()
}

// TestKubeVirtIsRemoved: it takes all machines with it.
func TestKubeVirtIsRemoved(t *testing.T) {
	b := newBench(t)
	b.disk(image, "")
	operated, err := b.Exec(t.Context(), "", "kubectl", "get", "kubevirt", "-n", "kubevirt", "kubevirt", "-o", "jsonpath={.spec}")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		ctx := context.Background()
		if _, err := b.Exec(ctx, "", "kubectl", "delete", "kubevirt", "-n", "kubevirt", "kubevirt", "--ignore-not-found"); err != nil {
			t.Fatal(err)
		}
		if err := b.ApplyText(ctx, "kubevirt", `{"apiVersion": "kubevirt.io/v1", "kind": "KubeVirt", "metadata": {"name": "kubevirt"}, "spec": `+operated+`}`); err != nil {
			t.Fatal(err)
		}
		if _, err := b.Exec(ctx, "", "kubectl", "wait", "-n", "kubevirt", "--for=condition=Available", "--timeout=5m", "kubevirt/kubevirt"); err != nil {
			t.Error(err)
		}
	})
	b.meanwhile("Starting", "delete kubevirt -n kubevirt kubevirt")
	if _, err = b.boot(nil); err != nil { // it may have been quicker
		b.expect(err, step.ExitInfra, "was deleted while it")
	}
	b.locate("the end of the machine", step.Final)
}
