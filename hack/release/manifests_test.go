package main

import (
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func image(name string) string {
	return "registry.test:5000/" + name + ":v1.2.3@sha256:" + checksum([]byte(name)) + "\n"
}

// newRelease returns a release of this checkout, with its manifests written.
func newRelease(t *testing.T, version string) release {
	t.Helper()
	r := release{source: os.DirFS("../.."), version: version, out: t.TempDir(), platforms: "linux/amd64 linux/arm64"}
	must(t, r.write("images.txt", []byte(image("controller")+image("step")+image("steps"))))
	must(t, r.writeManifests())
	return r
}

func (r release) text(t *testing.T, name string) []byte {
	t.Helper()
	text, err := r.read(name)
	must(t, err)
	return text
}

func (r release) objects(t *testing.T, name string) []*object {
	t.Helper()
	objects, err := decode(r.text(t, name))
	must(t, err)
	return objects
}

func TestReleaseAppliesInOnePass(t *testing.T) {
	r := newRelease(t, "v1.2.3")
	namespaces := map[string]bool{"": true}
	var crds []*object
	for _, o := range r.objects(t, "release.yaml") {
		switch o.GetKind() {
		case "Namespace":
			namespaces[o.GetName()] = true
		case "CustomResourceDefinition":
			crds = append(crds, o)
		}
		if !namespaces[o.GetNamespace()] {
			t.Errorf("%s %s precedes its namespace", o.GetKind(), o.GetName())
		}
		if encoded, _ := o.MarshalJSON(); len(encoded) > 250<<10 {
			t.Errorf("%s does not fit kubectl's last-applied annotation", o.GetName())
		}
		if got := o.GetLabels()[versionLabel]; got != r.version {
			t.Errorf("%s has version %q", o.GetName(), got)
		}
	}
	if diff := cmp.Diff(crds, r.objects(t, "crds.yaml")); diff != "" {
		t.Errorf("crds.yaml (-want +got):\n%s", diff)
	}
}

// Kubernetes 1.29 cannot apply a file that has the policy.
func TestAdmissionPolicyIsAFileOfItsOwn(t *testing.T) {
	r := newRelease(t, "v1.2.3")
	for name, want := range map[string]int{"release.yaml": 0, "admission-policy.yaml": 12} {
		got := 0
		for _, o := range r.objects(t, name) {
			if strings.HasPrefix(o.GetKind(), "ValidatingAdmissionPolicy") {
				got++
			}
		}
		if got != want {
			t.Errorf("%s has %d policies and bindings, want %d", name, got, want)
		}
	}
}

func TestNoFileNeedsKo(t *testing.T) {
	r := newRelease(t, "v1.2.3")
	must(t, fs.WalkDir(os.DirFS(r.out), ".", func(name string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() && koReference.Match(r.text(t, name)) {
			t.Errorf("%s has a ko:// reference", name)
		}
		return err
	}))
	for name, program := range map[string]string{"release.yaml": "controller", "lessee-tasks.yaml": "steps", "quickstart-pods.yaml": "steps", "examples/custom-topology/boot-kubernetes.yaml": "step"} {
		if !strings.Contains(string(r.text(t, name)), image(program)) {
			t.Errorf("%s lacks the image of %s", name, program)
		}
	}
}

func TestUnusableImagesAreRefused(t *testing.T) {
	r := newRelease(t, "v1.2.3")
	for want, images := range map[string]string{
		"was not built": image("controller"), "has no digest": "registry.test/steps:v1", "two images": image("a/step") + image("b/step"),
	} {
		must(t, r.write("images.txt", []byte(images)))
		if err := r.writeManifests(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestChecksumsDetectAChange(t *testing.T) {
	r := newRelease(t, "v1.2.3")
	must(t, r.writeChecksums())
	t.Chdir(r.out)
	must(t, exec.Command("sha256sum", "--strict", "-c", "checksums.txt").Run())
	must(t, r.write("examples/crc/pool.yaml", nil))
	if exec.Command("sha256sum", "-c", "checksums.txt").Run() == nil {
		t.Error("sha256sum accepts a changed file")
	}
}

func TestCredentialsBesideExamplesAreNotReleased(t *testing.T) {
	r, checkout := newRelease(t, "v1.2.3"), release{out: t.TempDir()}
	for _, name := range []string{"config", "tasks", "pipelines", "hack", "LICENSE"} {
		target, err := filepath.Abs("../../" + name)
		must(t, err)
		must(t, os.Symlink(target, filepath.Join(checkout.out, name)))
	}
	must(t, os.Rename(filepath.Join(r.out, "examples"), filepath.Join(checkout.out, "examples")))
	released := map[string]bool{"crc/pull-secret.json": false, "host/id_ed25519": false, "ci/Jenkinsfile": true, "ci/gitlab-ci.yml": true,
		"prove-pool.sh": true}
	for name := range released {
		must(t, checkout.write("examples/"+name, nil))
	}
	r.source = os.DirFS(checkout.out)
	must(t, r.writeManifests())
	for name, want := range released {
		if _, err := r.read("examples/" + name); (err == nil) != want {
			t.Errorf("%s: got %v, want released = %t", name, err, want)
		}
	}
}
