package main

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"regexp"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/yaml"
)

const versionLabel = "app.kubernetes.io/version"

type object = unstructured.Unstructured

// manifestSources lists the sources of each manifest, in the order in which they are applied.
var manifestSources = map[string][]string{
	"release.yaml":          {"config/*.yaml", "tasks/*.yaml", "pipelines/*.yaml"},
	"admission-policy.yaml": {"config/policy/*.yaml"},
	"crds.yaml":             {"config/300-*.yaml"},
	"lessee-tasks.yaml":     {"tasks/lessee/*.yaml"},
	"acquire-cluster.yaml":  {"tasks/lessee/acquire-cluster.yaml"}, // Tekton's http resolver reads one Task from a URL.
	"release-cluster.yaml":  {"tasks/lessee/release-cluster.yaml"},
	"load-image.yaml":       {"tasks/lessee/load-image.yaml"},
	"monitoring.yaml":       {"config/monitoring/*.yaml"},
	"quickstart.yaml":       {"examples/quickstart/*.yaml"},
	"quickstart-pods.yaml":  {"examples/quickstart-pods/*.yaml"},
}

// topLevelCopies are copied to the top of the release.
var topLevelCopies = []string{
	"LICENSE", "hack/check-crds.sh", "hack/apply-policy.sh", "hack/uninstall.sh", "examples/quickstart-pods/first/first-pods-run.yaml",
	"examples/quickstart/first/first-lease.yaml", "examples/quickstart/first/first-run.yaml",
	"examples/remote/remote-role.yaml",
}

// exampleFile excludes Go sources and READMEs, which need a checkout, and keys or pull secrets saved beside an example.
var exampleFile = regexp.MustCompile(`(\.ya?ml|/Dockerfile|/Jenkinsfile|/prove-pool\.sh)$`)

var koReference = regexp.MustCompile(`ko://[\w./-]+`)

func (r release) writeManifests() error {
	for name, patterns := range manifestSources {
		objects, err := r.load(patterns...)
		if err != nil {
			return err
		}
		for _, o := range objects {
			o.SetLabels(labels.Merge(o.GetLabels(), labels.Set{versionLabel: r.version}))
		}
		if err := writeYAML(r, name, objects...); err != nil {
			return err
		}
	}
	for _, name := range topLevelCopies {
		if err := r.copy(name, path.Base(name)); err != nil {
			return err
		}
	}
	return fs.WalkDir(r.source, "examples", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() || !exampleFile.MatchString(name) {
			return err
		}
		return r.copy(name, name)
	})
}

func (r release) copy(from, to string) error {
	text, err := r.resolve(from)
	if err != nil {
		return err
	}
	return r.write(to, text)
}

func (r release) load(patterns ...string) ([]*object, error) {
	var all []*object
	for _, pattern := range patterns {
		names, err := fs.Glob(r.source, pattern)
		if err != nil || len(names) == 0 {
			return nil, fmt.Errorf("no file matches %s: run this at the top of a complete checkout", pattern)
		}
		for _, name := range names {
			text, err := r.resolve(name)
			if err != nil {
				return nil, err
			}
			objects, err := decode(text)
			if err != nil {
				return nil, fmt.Errorf("parse %s: %w", name, err)
			}
			all = append(all, objects...)
		}
	}
	return all, nil
}

// images returns the pushed images by the last element of their repository, which is that of the import path.
func (r release) images() (map[string]string, error) {
	list, err := r.read("images.txt")
	images := map[string]string{}
	for _, image := range strings.Fields(string(list)) {
		tagged, _, pinned := strings.Cut(path.Base(image), "@sha256:")
		name, _, _ := strings.Cut(tagged, ":")
		if !pinned {
			return nil, fmt.Errorf("image %s has no digest: push to a registry", image)
		}
		if images[name] != "" {
			return nil, fmt.Errorf("two images are named %s: rename the directory of one program", name)
		}
		images[name] = image
	}
	return images, err
}

// resolve returns a source file with its ko:// references replaced. Unlike ko resolve, it does not link again for each file.
func (r release) resolve(name string) ([]byte, error) {
	images, err := r.images()
	if err != nil {
		return nil, err
	}
	text, err := fs.ReadFile(r.source, name)
	text = koReference.ReplaceAllFunc(text, func(reference []byte) []byte {
		image, ok := images[path.Base(string(reference))]
		if !ok {
			err = fmt.Errorf("%s refers to %s, which was not built", name, reference)
		}
		return []byte(image)
	})
	return text, err
}

func decode(stream []byte) ([]*object, error) {
	var objects []*object
	for decoder := yaml.NewYAMLToJSONDecoder(bytes.NewReader(stream)); ; {
		var o *object
		switch err := decoder.Decode(&o); {
		case errors.Is(err, io.EOF):
			return objects, nil
		case err != nil:
			return nil, err
		case o != nil && o.GetKind() != "":
			objects = append(objects, o)
		}
	}
}
