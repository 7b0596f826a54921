package cloudconfig

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"errors"
	"os"
	"path"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

const headers = "## template: jinja\n#cloud-config\n"

func testdata(t testing.TB, name string) string {
	t.Helper()
	data, err := os.ReadFile("testdata/" + name + ".txt")
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}

func render(t *testing.T, data string) *Config {
	t.Helper()
	config, err := Render([]byte(data), Instance{ID: "uid", Hostname: "a.lab", IPv4: "192.0.2.7", ProviderID: "guestcluster://7"})
	if err != nil {
		t.Fatalf("%v:\n%s", err, data)
	}
	return config
}

func equal[T any](t *testing.T, got, want T) {
	t.Helper()
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func gzipBase64(t *testing.T, content string) string {
	t.Helper()
	var out bytes.Buffer
	w := gzip.NewWriter(&out)
	_, err := w.Write([]byte(content))
	if err := errors.Join(err, w.Close()); err != nil {
		t.Fatal(err)
	}
	return base64.StdEncoding.EncodeToString(out.Bytes())
}

func TestProviderOutput(t *testing.T) {
	for name, files := range map[string]int{"init": 4, "join-control-plane": 4, "worker": 8} {
		data := testdata(t, name)
		config := render(t, data)
		if len(config.Files) != files || !strings.Contains(config.Files[files-2].Content, "\n  name: 'a.lab'\n") ||
			!strings.Contains(config.RunScript, ".yaml  && echo success > /run/cluster-api/bootstrap-success.complete\n") {
			t.Errorf("%s: %+v", name, config)
		}
		equal(t, render(t, "\ufeff"+strings.ReplaceAll(data, "\n", "\r\n")), config)
	}
	keys := []string{"ssh-ed25519 AAAAexample alice@example.com"}
	equal(t, render(t, testdata(t, "worker")).Users, []User{
		{
			Name: "alice", Gecos: "Alice O'Neil", Home: "/srv/homes/alice", Shell: "/bin/bash", PrimaryGroup: "team", Groups: []string{"adm", "builders"},
			PasswordHash: "$6$salt$example", Sudo: []string{"ALL=(ALL) NOPASSWD:ALL"}, AuthorizedKeys: keys,
		},
		{Name: "bob", PasswordHash: "$6$salt$example", LockPassword: true},
		{Name: "owner", Shell: "/bin/false", LockPassword: true, Sudo: []string{"ALL=(ALL) /bin/ls", "ALL=(ALL) /bin/id"}, AuthorizedKeys: keys},
	})
}

func TestFiles(t *testing.T) {
	file := func(keys string) File { return render(t, headers+"write_files: [{path: a/../b, "+keys+"}]").Files[0] }
	compressed := gzipBase64(t, "\x00\xff")
	for encoding, content := range map[string]string{
		"text/plain": "!!binary AP8=", "b64": "AP8=", "Base64": "AP 8=", "gz": "!!binary " + compressed, "gzip": "!!binary " + compressed,
		"gz+b64": compressed, "gz+base64": compressed, "gzip+b64": compressed, "gzip+base64": compressed,
	} {
		equal(t, file("encoding: "+encoding+", content: "+content), File{Path: "/b", Content: "\x00\xff", Owner: "root:root", Mode: 0o644})
	}
	for _, mode := range []string{"'0640'", "'640'", "'0o640'", "0640", "416"} {
		equal(t, file("append: yes, defer: true, owner: 'ops:', permissions: "+mode), File{Path: "/b", Owner: "ops", Mode: 0o640, Append: true, Defer: true})
	}
}

func TestCommands(t *testing.T) {
	for command, want := range map[string]string{
		`[echo, "it's", 1, $HOME]`: `'echo' 'it'\''s' '1' '$HOME'`,
		`x {{ds.meta_data.hostname}} {{ local_hostname }} {{ ds['meta_data']["local-hostname"] }}`: "x a.lab a a.lab",
		`x {{ v1.instance_id }} {{ ds.meta_data.local_ipv4 }} {{ ds.meta_data.provider_id }}`:      "x uid 192.0.2.7 guestcluster://7",
		"x {% raw %}${#a} {{ b }}{% endraw %}\nc":                                                  "x ${#a} {{ b }}c",
	} {
		equal(t, render(t, headers+"runcmd:\n- "+command).RunScript, want+"\n")
	}
	equal(t, render(t, "#cloud-config\nbootcmd: ['{{ a }}', b]").BootScript, "{{ a }}\nb\n")
}

func TestVariablesOfOtherProviders(t *testing.T) {
	const metal3, vSphere = "{{ ds.meta_data.name }} {{ ds.meta_data.uuid }}", "{{ ds.meta_data.hostname }} {{ local_hostname }}"
	equal(t, render(t, headers+"runcmd: ['"+metal3+"', '"+vSphere+"']").RunScript, "a.lab uid\na.lab a\n")
}

// refused maps a document to a part of its error. No error may contain S3CRET.
var refused = map[string]string{
	"packages: [S3CRET]":                                       "unsupported module packages",
	"S3CRET: a":                                                "unsupported module on line 3",
	"runcmd: []\nruncmd: []":                                   "runcmd appears twice",
	"runcmd: []\n---\nntp: {}":                                 "2 YAML documents",
	"runcmd: *S3CRET":                                          "invalid YAML",
	"runcmd: [&S3CRET a, *S3CRET]":                             "postKubeadmCommands): item 2",
	"runcmd: S3CRET":                                           "postKubeadmCommands): line 3: expected a list",
	"runcmd: [echo S3CRET: a]":                                 "expected a string",
	`bootcmd: ["S3CRET\0"]`:                                    "NUL",
	"runcmd: ['{{ v1.region }}']":                              "variable v1.region on line 3",
	"runcmd: ['{{ a | S3CRET }}']":                             "Jinja expression",
	"runcmd: ['{{ .S3CRET }}']":                                "replace another provider's variable with its value",
	"{% if S3CRET %}":                                          "Jinja statement",
	"runcmd: ['${#S3CRET}']":                                   "Jinja comment",
	"write_files: [{content: S3CRET}]":                         "the key path",
	"write_files: [{path: /a/../proc/b}]":                      "file in /proc",
	"write_files: [{source: S3CRET}]":                          "write_files (the KubeadmConfig's files): item 1: unsupported key source",
	"write_files: [{permissions: S3CRET}]":                     "octal",
	"write_files: [{permissions: '17777'}]":                    "octal",
	"write_files: [{owner: -S3CRET}]":                          "user:group",
	"write_files: [{append: S3CRET}]":                          "true or false",
	"write_files: [{path: a, encoding: S3CRET}]":               "encoding: not supported",
	"write_files: [{path: a, encoding: b64, content: S3CRET}]": "not valid b64",
	"write_files: [{path: a, encoding: gz, content: S3CRET}]":  "not valid gz",
	"users: [default]":                                         "the user default",
	"users: [{name: 0}]":                                       "a user name",
	"users: [{name: a}, {name: a}]":                            "an earlier item",
	"users: [{name: a, uid: 7}]":                               "unsupported key uid",
	"users: [{groups: a S3CRET}]":                              "group names",
	"users: [{sudo: true}]":                                    "sudoers rules",
	"users:\n- passwd: !S3CRET":                                "passwd: line 4",
	"users:\n- sudo: NOPASSWD: S3CRET":                         "invalid YAML near line 4",
}

func TestRefusals(t *testing.T) {
	large := "\n- {path: a, encoding: gz+b64, content: " + gzipBase64(t, strings.Repeat("a", maxContent/2+1)) + "}"
	tests := map[string]string{
		"\n":                                     "empty",
		`{"ignition": {"version": "S3CRET"}}`:    "Ignition",
		"#!/bin/sh\nS3CRET":                      "#cloud-config",
		"#cloud-config-archive\n- S3CRET":        "archives",
		testdata(t, "unsupported"):               "module ntp, fs_setup (the KubeadmConfig's diskSetup.filesystems), mounts;",
		headers + "write_files:" + large + large: "exceed 4 MiB",
	}
	for body, want := range refused {
		tests[headers+body] = want
	}
	for data, want := range tests {
		if _, err := Parse([]byte(data)); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(strings.ToUpper(err.Error()), "S3CRET") {
			t.Errorf("%.120q: got %v, want %q and no value", data, err, want)
		}
	}
}

func TestDefaultNodeName(t *testing.T) {
	const before = "kind: ClusterConfiguration\n---\nkind: InitConfiguration\n"
	for given, want := range map[string]string{
		"":                               "nodeRegistration:\n  name: lab-1\n",
		"nodeRegistration:":              "nodeRegistration:\n  name: lab-1\n",
		"nodeRegistration: {taints: []}": "nodeRegistration: {taints: [], name: lab-1}\n",
		"nodeRegistration: {name: own}":  "nodeRegistration: {name: own}\n",
	} {
		config := Config{Files: []File{{Path: kubeadmFiles[0], Content: "---\n" + before + given}, {Path: "/other", Content: before}}}
		if err := config.DefaultNodeName("lab-1"); err != nil {
			t.Fatal(err)
		}
		equal(t, config.Files, []File{{Path: kubeadmFiles[0], Content: before + want}, {Path: "/other", Content: before}})
	}
}

func FuzzParse(f *testing.F) {
	for _, name := range []string{"init", "join-control-plane", "worker", "unsupported"} {
		f.Add(testdata(f, name))
	}
	for body := range refused {
		f.Add(headers + body)
	}
	f.Fuzz(func(t *testing.T, data string) {
		config, err := Parse([]byte(data))
		if err == nil {
			err = config.DefaultNodeName("a")
		}
		if err == nil {
			err = config.DefaultAdvertiseAddress("192.0.2.7")
		}
		if err != nil {
			if len(err.Error()) > 500 || strings.Contains(err.Error(), "\n") {
				t.Errorf("the error does not fit a condition: %q", err)
			}
			return
		}
		if strings.ContainsRune(config.BootScript+config.RunScript, 0) {
			t.Error("accepted a command with a NUL byte")
		}
		for _, file := range config.Files {
			if file.Path != path.Join("/", file.Path) || file.Mode > 0o7777 || strings.ContainsAny(file.Path+file.Owner, "\x00\n") {
				t.Errorf("accepted the file %+v", file)
			}
		}
		for _, u := range config.Users {
			if u.Name == "" || u.Name[0] == '-' || strings.ContainsAny(u.Name+u.Gecos+u.Home+u.Shell+u.PasswordHash, ":\x00\n") {
				t.Errorf("accepted the user %+v", u)
			}
		}
	})
}
