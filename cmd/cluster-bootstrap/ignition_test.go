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
	printed := regexp.MustCompile("(?s)```sh\n([^`]*>edited.ign[^`]*)```").FindSubmatch(page)
	if printed == nil {
		t.Fatal("the page has no command that writes edited.ign")
	}
	encode := func(text string) string { return base64.StdEncoding.EncodeToString([]byte(text)) }
	file := func(path, text string) string {
		return `{"path": "` + path + `", "mode": 365, "contents": {"source": "data:text/plain;charset=utf-8;base64,` + encode(text) + `"}}`
	}
	const image, script = "registry.example.com/cluster-bootstrap@sha256:0a", "#!/bin/bash\n# é\nIMAGE=$(image_for cluster-bootstrap)\n"
	inputs := func(bootkube string) string {
		dir := t.TempDir()
		files{"cluster-bootstrap-image.txt": image + "\n", "bootstrap.ign": `{"ignition": {"version": "3.2.0"}, "storage": {"files": [` +
			file("/usr/local/bin/other.sh", script) + "," + file("/usr/local/bin/bootkube.sh", bootkube) + "]}}"}.write(t, dir)
		return dir
	}
	edit := func(dir string) (string, error) {
		command := exec.Command("sh", "-ec", "umask 022\n"+string(printed[1])+"ignition-validate edited.ign; cat edited.ign")
		command.Dir = dir
		out, err := command.CombinedOutput()
		return string(out), err
	}
	dir := inputs(script)
	edited, err := edit(dir)
	want := encode(strings.Replace(script, "$(image_for cluster-bootstrap)", image, 1))
	if err != nil || !strings.Contains(edited, want) || strings.Count(edited, encode(script)) != 1 {
		t.Errorf("%v:\n%s", err, edited)
	}
	info, err := os.Stat(dir + "/edited.ign")
	must(t, err)
	if mode := info.Mode().Perm(); mode != 0o600 {
		t.Errorf("the file with the cluster's keys has mode %o, want 600", mode)
	}
	must(t, os.Remove(dir+"/cluster-bootstrap-image.txt"))
	if out, err := edit(dir); err == nil {
		t.Errorf("the edit succeeded without the file that names the image:\n%s", out)
	}
	if out, err := edit(inputs("#!/bin/bash\n")); err == nil {
		t.Errorf("a script without the image was accepted:\n%s", out)
	}
}
