//go:build integration && linux

package cdi

import (
	"bytes"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

func TestDownloadConvertsQcow2(t *testing.T) {
	if _, err := exec.LookPath("qemu-img"); err != nil {
		t.Fatal("qemu-img is missing: apt-get install qemu-utils, or make rig-up")
	}
	dir := t.TempDir()
	raw := sparse(t, dir)
	packed := filepath.Join(dir, "disk.qcow2")
	if out, err := exec.Command("qemu-img", "convert", "-f", "raw", "-O", "qcow2", filepath.Join(dir, diskName), packed).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	server := httptest.NewServer(http.FileServer(http.Dir(dir)))
	defer server.Close()
	target := t.TempDir()
	d := download{source: HTTPSource{URL: server.URL + "/disk.qcow2"}, limit: 1 << 30}
	if err := d.run(t.Context(), target, ignore); err != nil {
		t.Fatal(err)
	}
	got, err := os.ReadFile(filepath.Join(target, diskName))
	if err != nil || !bytes.HasPrefix(got, raw) {
		t.Errorf("the image differs: %v", err)
	}
	d.limit = 1 << 20
	if err := d.run(t.Context(), target, ignore); err == nil || simplify(err.Error()) != "DataVolume too small to contain image" {
		t.Errorf("got %v for too small a volume", err)
	}
}
