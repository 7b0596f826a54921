//go:build integration

package main

import (
	"encoding/base64"
	"os"
	"os/exec"
	"regexp"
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

func TestTheManualsEditOfTheIgnitionFile(t *testing.T) {
	page, err := os.ReadFile("../../docs/reference/cluster-bootstrap.md")
	must(t, err)
	printed := regexp.MustCompile(`(?s)jq --arg image .*?>edited.ign`).Find(page)
	encode := func(text string) string { return base64.StdEncoding.EncodeToString([]byte(text)) }
	file := func(path, text string) string {
		return `{"path": "` + path + `", "mode": 365, "contents": {"source": "data:text/plain;charset=utf-8;base64,` + encode(text) + `"}}`
	}
	const image, script = "registry.example.com/cluster-bootstrap@sha256:0a", "#!/bin/bash\n# é\nIMAGE=$(image_for cluster-bootstrap)\n"
	edit := func(bootkube string) (string, error) {
		dir := t.TempDir()
		files{"cluster-bootstrap-image.txt": image + "\n", "bootstrap.ign": `{"ignition": {"version": "3.2.0"}, "storage": {"files": [` +
			file("/usr/local/bin/other.sh", script) + "," + file("/usr/local/bin/bootkube.sh", bootkube) + "]}}"}.write(t, dir)
		command := exec.Command("sh", "-ec", string(printed)+"; ignition-validate edited.ign; cat edited.ign")
		command.Dir = dir
		out, err := command.CombinedOutput()
		return string(out), err
	}
	edited, err := edit(script)
	want := encode(strings.Replace(script, "$(image_for cluster-bootstrap)", image, 1))
	if err != nil || !strings.Contains(edited, want) || strings.Count(edited, encode(script)) != 1 {
		t.Errorf("%v:\n%s", err, edited)
	}
	if out, err := edit("#!/bin/bash\n"); err == nil {
		t.Errorf("a script without the image was accepted:\n%s", out)
	}
}
