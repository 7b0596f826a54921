package main

import (
	"archive/zip"
	"bytes"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"
)

// newArchives packs the test's own executable as the plugin.
func newArchives(t *testing.T) release {
	t.Helper()
	binary, err := os.ReadFile(os.Args[0])
	must(t, err)
	plugins := release{out: t.TempDir()}
	must(t, plugins.write("linux_arm64/"+plugin, binary))
	must(t, plugins.write("linux_arm64/"+bootstrap, binary))
	must(t, plugins.write("windows_amd64/"+plugin+".exe", binary))
	r := release{source: os.DirFS("../.."), version: "v1.2.3", out: t.TempDir(), plugins: plugins.out, url: "https://example.com/v1.2.3/"}
	must(t, r.writeArchives())
	return r
}

func TestBootstrapArchiveIsForLinuxOnly(t *testing.T) {
	r := newArchives(t)
	const name = "cluster-bootstrap_v1.2.3_linux_arm64.tar.gz"
	listing, err := exec.Command("tar", "-tvf", filepath.Join(r.out, name)).Output()
	must(t, err)
	if !regexp.MustCompile(`^-rw-r--r-- .* LICENSE\n-rw-r--r-- .* THIRD_PARTY_LICENSES\n-rwxr-xr-x .* cluster-bootstrap\n$`).Match(listing) {
		t.Errorf("the archive has:\n%s", listing)
	}
	all, _ := filepath.Glob(r.out + "/cluster-bootstrap*")
	if len(all) != 1 || !bytes.Contains(r.text(t, "sbom/"+name+".cdx.json"), []byte(checksum(r.text(t, name)))) {
		t.Errorf("the archives are %v, or the SBOM is of another one", all)
	}
}

func TestArchives(t *testing.T) {
	r := newArchives(t)
	text := r.text(t, "krew/guestcluster.yaml")
	if !bytes.Equal(text, newArchives(t).text(t, "krew/guestcluster.yaml")) {
		t.Error("a second run has other checksums")
	}
	var manifest krewPlugin
	must(t, yaml.Unmarshal(text, &manifest))
	var files []string
	for _, platform := range manifest.Spec.Platforms {
		name := strings.TrimPrefix(platform.URI, r.url)
		files = append(files, filepath.Join(r.out, name))
		if name == platform.URI || platform.SHA256 != checksum(r.text(t, name)) {
			t.Errorf("%+v does not describe %s", platform, name)
		}
		for _, want := range []string{platform.SHA256, "pkg:golang/stdlib@1.", "pkg:golang/sigs.k8s.io/yaml@v1."} {
			if !bytes.Contains(r.text(t, "sbom/"+name+".cdx.json"), []byte(want)) {
				t.Errorf("the SBOM of %s lacks %s", name, want)
			}
		}
	}
	listing, err := exec.Command("tar", "--utc", "-tvf", files[0]).Output()
	must(t, err)
	if !regexp.MustCompile(`(?m)^-rwxr-xr-x 0/0 .* 1980-01-01 00:00 ` + manifest.Spec.Platforms[0].Bin + `$`).Match(listing) {
		t.Errorf("no executable with a fixed owner and time in:\n%s", listing)
	}
	if !bytes.Contains(listing, []byte(" oc_complete-guestcluster\n")) {
		t.Errorf("no completion for oc in:\n%s", listing)
	}
	archive, err := zip.OpenReader(files[1])
	must(t, err)
	defer archive.Close()
	_, err = fs.Stat(archive, manifest.Spec.Platforms[1].Bin)
	must(t, err)
	licenses, err := fs.ReadFile(archive, "THIRD_PARTY_LICENSES")
	must(t, err)
	for _, want := range []string{`\ngo1\.\S+: LICENSE\n=+\n\nCopyright 2009 The Go Authors`, `\ngithub.com/CycloneDX/cyclonedx-go v\S+: NOTICE\n`} {
		if !regexp.MustCompile(want).Match(licenses) {
			t.Errorf("THIRD_PARTY_LICENSES lacks %s", want)
		}
	}
}
