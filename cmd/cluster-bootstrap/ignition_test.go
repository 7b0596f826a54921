//go:build integration

package main

import (
	"os"
	"os/exec"
	"strings"
	"testing"
)

func TestIgnitionAcceptsTheInPlaceOutput(t *testing.T) {
	dir := t.TempDir()
	files{
		"master-update.fcc": masterUpdate, "original-master.ign": `{"ignition":{"version":"3.2.0"}}` + strings.Repeat(" ", 99),
		"tls/ca.key": "\ufeffkey\r\n", "tls/.hidden": "", "tls/sub dir/é%.sh": "#!/bin/sh", loopbackKubeconfig: "a+b %20",
		"etcd-data/member/snap/db": strings.Repeat("compressible", 1<<17), "bin/gather.sh": "gather", "bundle.tar.gz": "bundle",
	}.write(t, dir)
	must(t, os.Symlink("../../outside", dir+"/tls/link"))
	inPlace(t, dir, 0, "Wrote")
	if out, err := exec.Command("ignition-validate", dir+"/master.ign").CombinedOutput(); err != nil || len(out) > 0 {
		t.Errorf("ignition-validate: %v\n%s", err, out)
	}
}
