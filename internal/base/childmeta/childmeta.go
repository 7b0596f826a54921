// Package childmeta validates the labels and annotations that users add to
// the objects that Guestcluster creates.
package childmeta

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/validate/content"

	"opdev.io/guestcluster/pkg/apis/guestcluster"
)

// maxAnnotationBytes keeps the escaped JSON below the kernel's limit for one argument, 128 KiB.
const maxAnnotationBytes = 16 << 10

var (
	// Keys in these domains instruct controllers. CDI, for example, would import
	// another disk into a golden volume that all namespaces share.
	reservedDomains = []string{guestcluster.GroupName, "kubernetes.io", "k8s.io", "x-k8s.io", "tekton.dev",
		"kubevirt.io", "openshift.io", "cni.cncf.io", "multus-cni.io", "ovn.org", "crio.io", "open-cluster-management.io"}
	openDomains = []string{"app.kubernetes.io", "app.openshift.io", "cluster-autoscaler.kubernetes.io", "service.beta.kubernetes.io"}
)

// Reserved reports whether a key belongs to Guestcluster or to a controller that it depends on.
func Reserved(key string) bool {
	domain, _, prefixed := strings.Cut(strings.ToLower(key), "/")
	if !prefixed { // CRI-O reads keys without a slash
		return strings.HasPrefix(key, "io.kubernetes.") || strings.HasPrefix(key, "io.openshift.") || strings.HasSuffix(key, ".crio.io")
	}
	if slices.Contains(openDomains, domain) {
		return key == guestcluster.ManagedByLabel
	}
	return slices.ContainsFunc(reservedDomains, func(d string) bool { return strings.HasSuffix("."+domain, "."+d) })
}

// Problem returns the first invalid or reserved entry, starting with "labels" or "annotations".
func Problem[L, A ~string](labels map[string]L, annotations map[string]A) string {
	const reserved = "%s: key %q is reserved for Guestcluster or the platform: remove it, or use a prefix of your own"
	if problem := SyntaxProblem("labels", labels); problem != "" {
		return problem
	}
	for _, key := range slices.Sorted(maps.Keys(labels)) {
		if Reserved(key) {
			return fmt.Sprintf(reserved, "labels", key)
		}
	}
	size := 0
	for _, key := range slices.Sorted(maps.Keys(annotations)) {
		if problem := SyntaxProblem("annotations", map[string]string{key: ""}); problem != "" {
			return problem
		}
		if Reserved(key) {
			return fmt.Sprintf(reserved, "annotations", key)
		}
		size += len(key) + len(annotations[key])
	}
	if size > maxAnnotationBytes {
		return fmt.Sprintf("annotations have %d bytes: shorten them to %d", size, maxAnnotationBytes)
	}
	return ""
}

// SyntaxProblem returns the first entry of a field that is not a valid label.
func SyntaxProblem[V ~string](field string, labels map[string]V) string {
	const syntax = "at most 63 letters, digits, '-', '_' and '.', with a letter or digit at both ends"
	for _, key := range slices.Sorted(maps.Keys(labels)) {
		if len(content.IsLabelKey(key)) > 0 {
			return fmt.Sprintf("%s: key %.80q is invalid: write an optional prefix such as example.com/, then %s", field, key, syntax)
		}
		if len(content.IsLabelValue(string(labels[key]))) > 0 {
			return fmt.Sprintf("%s: value %.80q of %s is invalid: write %s", field, labels[key], key, syntax)
		}
	}
	return ""
}
