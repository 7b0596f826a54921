package main

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	"sigs.k8s.io/yaml"
)

const (
	registry = "registry.example.com:5000/team/guestcluster"
	digest   = "@sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"
)

// shipped returns the manifests of an installation, as ko resolves them.
func shipped(t *testing.T) (manifests string) {
	t.Helper()
	for _, dir := range []string{"config", "tasks", "pipelines"} {
		files, err := filepath.Glob("../../" + dir + "/*.yaml")
		if err != nil || len(files) == 0 {
			t.Fatal(dir, err)
		}
		for _, file := range files {
			manifests += "---\n" + read(t, file)
		}
	}
	return regexp.MustCompile(`ko://\S+/(\w+)`).ReplaceAllString(manifests, registry+"/$1:v0.1.0"+digest)
}

func TestEveryImageFollowsTheMirror(t *testing.T) {
	manifests := shipped(t)
	l := layout{source: source, out: t.TempDir(), version: "v0.1.0"}
	if err := l.write(strings.NewReader(manifests)); err != nil {
		t.Fatal(err)
	}
	if strings.Contains(read(t, l.dir(), "crc-components.yaml"), repositoryVariable) {
		t.Error("crc-components.yaml has a variable, which kubectl does not replace")
	}
	components := read(t, l.dir(), "infrastructure-components.yaml") + read(t, l.dir(), "crc-template.yaml")
	const variable = "${" + repositoryVariable + ":=" + registry + "}"
	anyImage := regexp.MustCompile(`(?m)\bimage: +(\S+)$`)
	var listed, used []string
	for document := range strings.SplitSeq(components, "\n---\n") {
		if strings.Contains(document, "\nkind: Deployment\n") {
			var d appsv1.Deployment
			if err := yaml.UnmarshalStrict([]byte(document), &d); err != nil {
				t.Fatal(err)
			}
			for _, c := range slices.Concat(d.Spec.Template.Spec.Containers, d.Spec.Template.Spec.InitContainers) {
				listed = append(listed, c.Image)
			}
			continue
		}
		if strings.Contains(strings.ReplaceAll(document, variable, ""), registry) {
			t.Errorf("an image ignores the variable:\n%s", document)
		}
		for _, m := range anyImage.FindAllStringSubmatch(document, -1) {
			if m[1] != "STEP_IMAGE" { // kubectl guestcluster init replaces it with the ConfigMap's image
				used = append(used, m[1])
			}
		}
	}
	if want := []string{registry + "/controller:v0.1.0" + digest, registry + "/steps:v0.1.0" + digest}; !slices.Equal(listed, want) {
		t.Errorf("clusterctl lists and overrides %q, want %q", listed, want)
	}
	if want := slices.Repeat([]string{variable + "/steps:v0.1.0" + digest}, strings.Count(manifests, registry+"/steps")); len(want) == 0 || !slices.Equal(used, want) {
		t.Errorf("the other objects have %q, want %q", used, want)
	}
}

func TestImageForms(t *testing.T) {
	for line, want := range map[string]string{
		"  - image: 127.0.0.1:5000/steps-1f" + digest: "  - image: ${GUESTCLUSTER_IMAGE_REPOSITORY:=127.0.0.1:5000}/steps-1f" + digest,
		`image: "a.example/b/steps:v1" # c/d`:         `image: "${GUESTCLUSTER_IMAGE_REPOSITORY:=a.example/b}/steps:v1" # c/d`,
		"image: $(params.registry)/steps":             "image: $(params.registry)/steps",
		"description: The image: a/b":                 "description: The image: a/b",
	} {
		if got, _ := withVariable(line); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
