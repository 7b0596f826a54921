package main

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"
)

// masterUpdate has the forms of openshift/installer's bootstrap-in-place/master-update.fcc.
const masterUpdate = `variant: fcos
version: 1.1.0
ignition: {config: {merge: [{local: original-master.ign}]}}
storage:
  trees:
  - {local: tls/, path: /etc/secrets}
  - {local: etcd-data, path: /var/lib/etcd}
  files:
  - {path: /etc/secrets/kubeconfig, contents: {local: auth/kubeconfig-loopback}}
  - {path: /usr/local/bin/gather.sh, contents: {local: bin/gather.sh}, mode: 0555}
  - {path: /var/log/bundle.tar.gz, contents: {local: bundle.tar.gz}}
systemd:
  units:
  - name: bootkube.service
    enabled: true
    contents: |
      [Install]
      WantedBy=multi-user.target
`

// ignitionData follows Ignition's specification 3.1.0.
type ignitionData struct{ Source, Compression string }

func (d ignitionData) unpack(t *testing.T) string {
	t.Helper()
	data, err := base64.StdEncoding.DecodeString(strings.TrimPrefix(d.Source, "data:;base64,"))
	must(t, err)
	if d.Compression == "gzip" {
		reader, err := gzip.NewReader(bytes.NewReader(data))
		must(t, err)
		data, err = io.ReadAll(reader)
		must(t, err)
	}
	return string(data)
}

func (f files) write(t *testing.T, dir string) {
	t.Helper()
	for name, text := range f {
		must(t, os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o755))
		must(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644))
	}
}

// inPlace runs the command line of the installer's bootstrap-in-place.sh.
func inPlace(t *testing.T, assets string, wantStatus int, wantText string, flags ...string) {
	t.Helper()
	var out strings.Builder
	args := []string{"bootstrap-in-place", "--asset-dir", assets, "--input", assets + "/master-update.fcc", "--output", assets + "/master.ign"}
	if status := run(t.Context(), append(args, flags...), &out, &out); status != wantStatus || !strings.Contains(out.String(), wantText) {
		t.Fatalf("exit status %d, want %d with %q:\n%s", status, wantStatus, wantText, &out)
	}
}

func TestInPlaceOutputUnpacksToTheAssets(t *testing.T) {
	// Like etcd's database: pages that are partly used.
	random, database := rand.NewChaCha8([32]byte{}), make([]byte, 128<<20)
	for page := 0; page < len(database); page += 4096 {
		_, _ = random.Read(database[page : page+256])
	}
	bundle := make([]byte, 1<<20+1)
	_, _ = random.Read(bundle)
	dir, assets := t.TempDir(), files{
		"master-update.fcc": masterUpdate, "master.ign": "old", "original-master.ign": `{"ignition":{"version":"3.2.0"}}` + strings.Repeat(" ", 99),
		"tls/ca.key": "\ufeffkey\r\n", "tls/.hidden": "", "tls/sub dir/é%.sh": "#!/bin/sh", loopbackKubeconfig: "a+b %20",
		"etcd-data/member/snap/db": string(database), "bin/gather.sh": "gather", "bundle.tar.gz": string(bundle),
	}
	assets.write(t, dir)
	must(t, os.Chmod(dir+"/tls/ca.key", 0o600))
	must(t, os.Chmod(dir+"/tls/sub dir/é%.sh", 0o700))
	must(t, os.Symlink("../../outside", dir+"/tls/link"))
	inPlace(t, dir, 0, "and root can read it (mode 0600)")

	info, err := os.Stat(dir + "/master.ign")
	must(t, err)
	if info.Mode() != 0o600 || info.Size() > 20<<20 {
		t.Errorf("the output has mode %s and %d bytes", info.Mode(), info.Size())
	}
	var config struct {
		Ignition struct {
			Config struct{ Merge []ignitionData }
		}
		Storage struct {
			Links []struct{ Path, Target string }
			Files []struct {
				Path     string
				Mode     int
				Contents ignitionData
			}
		}
		Systemd struct {
			Units []struct {
				Name, Contents string
				Enabled        bool
			}
		}
	}
	text, err := os.ReadFile(dir + "/master.ign")
	must(t, err)
	must(t, json.Unmarshal(text, &config))
	want := files{ // mode 0 is Ignition's default, 0644
		"/etc/secrets/ca.key 644": "tls/ca.key", "/etc/secrets/.hidden 644": "tls/.hidden", "/etc/secrets/sub dir/é%.sh 755": "tls/sub dir/é%.sh",
		"/etc/secrets/kubeconfig 0": loopbackKubeconfig, "/var/lib/etcd/member/snap/db 644": "etcd-data/member/snap/db",
		"/usr/local/bin/gather.sh 555": "bin/gather.sh", "/var/log/bundle.tar.gz 0": "bundle.tar.gz",
	}
	for _, file := range config.Storage.Files {
		key := fmt.Sprintf("%s %o", file.Path, file.Mode)
		if want[key] == "" || file.Contents.unpack(t) != assets[want[key]] {
			t.Errorf("%s differs from the asset %q", key, want[key])
		}
		delete(want, key)
	}
	if len(want) > 0 || config.Ignition.Config.Merge[0].unpack(t) != assets["original-master.ign"] {
		t.Errorf("the merged config differs, or files are missing: %v", want)
	}
	if got := fmt.Sprint(config.Storage.Links, config.Systemd.Units); got != "[{/etc/secrets/link ../../outside}] [{bootkube.service [Install]\nWantedBy=multi-user.target\n true}]" {
		t.Errorf("links and units are %s", got)
	}
}

func TestInPlaceFailureKeepsTheOutput(t *testing.T) {
	local := func(name string) string { return "storage: {files: [{path: /a, contents: {local: " + name + "}}]}" }
	for want, tt := range map[string]struct{ config, flags string }{
		"passwd is not supported":            {config: "passwd: {}"},
		"local missing: no such file":        {config: local("missing")},
		"a path inside the asset directory":  {config: local("../outside/key")},
		"local up/key: path escapes":         {config: local("up/key")},
		"local absolute: path escapes":       {config: local("absolute")},
		"trees[0]: local up: path escapes":   {config: "storage: {trees: [{local: up}]}"},
		"pipe is not a regular file":         {config: local("pipe")},
		"missing required flag: --input":     {flags: "--input="},
		"missing required flag: --output":    {flags: "--output="},
		"missing required flag: --asset-dir": {flags: "--asset-dir="},
		"--input: open missing":              {flags: "--input=missing"},
		"--asset-dir: open missing":          {flags: "-d missing"},
		"would replace the input":            {flags: "--output=./assets/master-update.fcc"},
		"--output: stat missing":             {flags: "--output=missing/a"},
		"--output: open assets: is a dir":    {flags: "--output=assets"},
	} {
		t.Run(want, func(t *testing.T) {
			parent := t.TempDir()
			t.Chdir(parent)
			files{"outside/key": "key", "assets/master.ign": "old", "assets/master-update.fcc": "variant: fcos\nversion: 1.1.0\n" + tt.config}.write(t, ".")
			must(t, os.Symlink("../outside", "assets/up"))
			must(t, os.Symlink(parent+"/outside/key", "assets/absolute"))
			must(t, syscall.Mkfifo("assets/pipe", 0o600))
			inPlace(t, "assets", 1, want, strings.Fields(tt.flags)...)
			left, _ := os.ReadDir("assets")
			if text, _ := os.ReadFile("assets/master.ign"); string(text) != "old" || len(left) != 5 {
				t.Errorf("the output is %q, beside %v", text, left)
			}
		})
	}
}

func TestInPlaceOutputForms(t *testing.T) {
	t.Chdir(t.TempDir())
	files{"master-update.fcc": "variant: fcos\nversion: 1.4.0", "target": "old"}.write(t, ".")
	must(t, os.Symlink("target", "master.ign"))
	inPlace(t, ".", 0, "Wrote target", "-p=false")
	if status := run(t.Context(), strings.Fields("bootstrap-in-place -d . --input master-update.fcc stray"), io.Discard, io.Discard); status != 0 {
		t.Errorf("exit status %d", status)
	}
	must(t, syscall.Mkfifo("pipe", 0o600))
	pipe, err := os.OpenFile("pipe", os.O_RDONLY|syscall.O_NONBLOCK, 0)
	must(t, err)
	defer pipe.Close()
	inPlace(t, ".", 0, "", "--output=pipe", "--pretty=false")
	piped, _ := io.ReadAll(pipe)
	linked, _ := os.ReadFile("target")
	unnamed, _ := os.ReadFile("o")
	compact := `{"ignition":{"version":"3.3.0"}}` + "\n"
	want := files{"pipe": compact, "link": compact, "default": "{\n  \"ignition\": {\n    \"version\": \"3.3.0\"\n  }\n}\n"}
	if got := (files{"pipe": string(piped), "link": string(linked), "default": string(unnamed)}); !maps.Equal(got, want) {
		t.Errorf("got %q", got)
	}
}

// A pipe that nobody writes to keeps the command busy, as a large database does.
func TestInPlaceEndsAtOnceOnASignal(t *testing.T) {
	assets := t.TempDir()
	files{"master.ign": "old"}.write(t, assets)
	must(t, syscall.Mkfifo(assets+"/input", 0o600))
	ctx, cancel := context.WithCancel(t.Context())
	status := make(chan int)
	args := []string{"bootstrap-in-place", "-d", assets, "--input", assets + "/input", "--output", assets + "/master.ign"}
	go func() { status <- run(ctx, args, io.Discard, io.Discard) }()
	input, err := os.OpenFile(assets+"/input", os.O_WRONLY, 0) // returns once the command reads
	must(t, err)
	defer input.Close()
	cancel()
	select {
	case got := <-status:
		if output, _ := os.ReadFile(assets + "/master.ign"); got != 1 || string(output) != "old" {
			t.Errorf("exit status %d, output %q", got, output)
		}
	case <-time.After(10 * time.Second):
		t.Error("the command still runs")
	}
}
