package provisionpod

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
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
