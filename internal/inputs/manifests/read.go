// Package manifests reads the ConfigMap of a host pool's manifestsRef, and
// finds the mistakes in it that show without a cluster.
package manifests

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/base/manifest"
	"opdev.io/guestcluster/internal/base/savedtext"
)

var (
	// objectStart matches a text whose first line, after comments, is that of an object.
	objectStart = regexp.MustCompile(`^\x{feff}?(\s|#.*\n|---)*(\{|apiVersion:|kind:|metadata:)`)
	// otherFile matches the names of documents, templates and backups, which can start like an object.
	otherFile = regexp.MustCompile(`(?i)\.(ya?ml|json)\W|\.(md|markdown|rst|adoc|in|j2|jinja2?|tpl|(go)?tmpl|template|(j|lib)sonnet|cue|patch|example|sample|bak|old|orig|disabled)$`)
)

// Read returns the files of a ConfigMap that are manifests, and their objects.
func Read(configMap *corev1.ConfigMap) (files map[string]string, objects []manifest.Object, err error) {
	files = map[string]string{}
	maps.Copy(files, configMap.Data)
	// kubectl create configmap stores a file here if it is not UTF-8.
	for name, data := range configMap.BinaryData {
		files[name] = string([]rune(string(savedtext.Normalize(data)))) // as in kubectl, an invalid byte becomes U+FFFD
	}
	var refused, ignored error
	var textBytes, jsonBytes int
	for _, name := range slices.Sorted(maps.Keys(files)) {
		found, err := manifest.Parse(map[string]string{name: files[name]})
		if command := renderer(name, files[name], err == nil); command != "" {
			return nil, nil, fmt.Errorf("%s is not a manifest; run %s first, and put only its output into the ConfigMap", name, command)
		}
		textBytes += len(files[name])
		for _, o := range found {
			jsonBytes += len(o.JSON)
		}
		tooLarge := manifest.CheckGrowth(textBytes, jsonBytes)
		switch {
		case tooLarge != nil:
			return nil, nil, fmt.Errorf("manifest %s: %w", name, tooLarge)
		case err == nil:
			objects = append(objects, found...)
		case meantAsManifest(name, files[name]):
			refused = cmp.Or(refused, err)
		default:
			ignored = cmp.Or(ignored, err)
			delete(files, name)
		}
	}
	if len(objects) == 0 {
		refused = cmp.Or(refused, ignored)
	}
	return files, objects, refused
}

// meantAsManifest is false for files such as a README, which kubectl skips in a folder.
// What follows a dot need not be a file type, as in calico-v3.28.
func meantAsManifest(name, text string) bool {
	switch strings.ToLower(path.Ext(name)) {
	case ".yaml", ".yml", ".json":
		return true
	case "":
		return objectStart.MatchString(text)
	}
	return !otherFile.MatchString(name) && objectStart.MatchString(text) && strings.Contains(text, "apiVersion")
}

// renderer returns the command that turns a folder with this file into manifests, if it needs one.
func renderer(name, text string, valid bool) string {
	const kustomize, group = "kubectl kustomize FOLDER", "kustomize.config.k8s.io"
	switch {
	case !valid && name == "Chart.yaml":
		return "helm template FOLDER"
	case !valid && slices.Contains([]string{"kustomization.yaml", "kustomization.yml", "Kustomization"}, name):
		return kustomize
	case !strings.Contains(text, group) || !meantAsManifest(name, text):
		return ""
	}
	documents, _ := manifest.Documents(text) // the caller has the error
	for _, document := range documents {
		var meta metav1.TypeMeta
		if json.Unmarshal(document, &meta) == nil && meta.GroupVersionKind().Group == group {
			return kustomize
		}
	}
	return ""
}
