package provisionpod

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"opdev.io/guestcluster/internal/host/podnode"
)

func TestFilesOutlastAResetOfKubeadm(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "kubeadm"), []byte("#!/bin/sh\nrm -r \"$pki\"\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	bash := exec.CommandContext(t.Context(), "bash", "-euc", preludeScript+`
printf text | put_file "$work_dir/files$pki/a b" 640
place_files
kubeadm reset
stat -c '%a %s' "$pki/a b"`)
	bash.Env = []string{"PATH=" + dir + ":" + os.Getenv("PATH"), "work_dir=" + dir + "/work", "pki=" + dir + "/pki", "exclusive=test"}
	if out, err := bash.CombinedOutput(); err != nil || string(out) != "640 4\n" {
		t.Errorf("got %v: %s", err, out)
	}
}

func TestAReservationIsAddedOnce(t *testing.T) {
	const booted = "KUBELET_EXTRA_ARGS=--v=1 --system-reserved=memory=6000Ki,cpu=6"
	defaults := filepath.Join(t.TempDir(), "kubelet")
	if err := os.WriteFile(defaults, []byte("KUBELET_EXTRA_ARGS=--v=1\n"+booted+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	command := reserve(defaults, podnode.Reservation{MoreKiB: 24, MoreMilliCPU: 500, Others: ",pid=9"})
	bash := exec.CommandContext(t.Context(), "bash", "-euc", command.Script+command.Script+`tail -n 1 "$defaults"`)
	for name, value := range command.Vars {
		bash.Env = append(bash.Env, name+"="+value)
	}
	if out, err := bash.CombinedOutput(); err != nil || strings.TrimSpace(string(out)) != booted+" --system-reserved=memory=6024Ki,cpu=6500m,pid=9" {
		t.Errorf("got %v: %s", err, out)
	}
}
