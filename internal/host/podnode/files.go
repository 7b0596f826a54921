package podnode

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"
	"unicode"

	"k8s.io/utils/ptr"

	"opdev.io/guestcluster/internal/host/kubeadm"
	"opdev.io/guestcluster/internal/host/podjob"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
)

// managed are the files and directories that a template must not write, with what to do instead. Lists are separated by spaces.
var managed = []struct{ paths, advice string }{
	{"/etc/containerd/config.toml", "use containerdPatches"},
	{"/etc/default/kubelet /var/lib/kubelet/config.yaml /var/lib/kubelet/kubeadm-flags.env /etc/kubernetes/manifests/etcd.yaml " +
		"/etc/kubernetes/manifests/kube-apiserver.yaml /etc/kubernetes/manifests/kube-controller-manager.yaml /etc/kubernetes/manifests/kube-scheduler.yaml",
		"use kubeadmPatches"},
	{kubeadm.PatchesDir + "/corednsdeployment.json " + kubeadm.PatchesDir + "/corednsdeployment1.json " + kubeadm.PatchesDir + "/corednsdeployment2.json",
		"name the patch corednsdeployment9.json"},
	{"/proc /sys /dev /etc/hosts /etc/hostname /etc/resolv.conf /etc/machine-id /etc/guestcluster /run/containerd /run/systemd /var/run/containerd " +
		"/var/lib/containerd /var/lib/etcd /var/lib/guestcluster " + volumePath + " /var/lib/kubelet/pki /var/lib/kubelet/pods " +
		"/bin/bash /bin/sh /usr/bin/bash /usr/bin/sh /usr/bin/env /usr/bin/kubeadm /usr/bin/kubelet /usr/local/bin/containerd " +
		"/etc/kubernetes/admin.conf /etc/kubernetes/super-admin.conf /etc/kubernetes/kubelet.conf /etc/kubernetes/bootstrap-kubelet.conf " +
		"/etc/kubernetes/controller-manager.conf /etc/kubernetes/scheduler.conf " + kubeadm.DiscoveryFile,
		"choose another path"},
}

// Source is an entry of a template's files, or of a node's.
type Source struct {
	v1alpha1.NodeFile
	// Node is empty for all nodes.
	Node string
}

// Field names the entry in messages.
func (s Source) Field() string {
	field := fmt.Sprintf("files[%.200q]", s.Path)
	if s.Node != "" {
		return "nodes[" + s.Node + "]." + field
	}
	return field
}

// Sources returns all entries in the order in which they are written.
func Sources(t *v1alpha1.PodTemplate) (sources []Source) {
	for _, n := range append([]v1alpha1.PodNode{{Files: ptr.Deref(t.Files, nil)}}, ptr.Deref(t.Nodes, nil)...) {
		for _, f := range n.Files {
			sources = append(sources, Source{f, n.Name})
		}
	}
	return sources
}

// Files returns those of one node. Of two with one path it keeps the later.
func Files(job *podjob.Job, name string) (files []podjob.File) {
	seen := map[string]bool{}
	for _, f := range slices.Backward(job.Files) {
		if cmp.Or(f.Node, name) == name && !seen[f.Path] {
			files, seen[f.Path] = append(files, f), true
		}
	}
	slices.Reverse(files)
	return files
}

// checkFiles checks the template's entries and, once they are read, the files of its directories. Hosts are those of RegistryHosts.
func checkFiles(job *podjob.Job, hosts map[string]string) error {
	sources := Sources(&job.Template)
	for _, s := range sources {
		if (s.ConfigMapRef == nil) == (s.SecretRef == nil) {
			return fmt.Errorf("%s: set either configMapRef or secretRef", s.Field())
		}
	}
	for _, f := range job.Files {
		sources = append(sources, Source{v1alpha1.NodeFile{Path: f.Path, Key: path.Base(f.Path)}, f.Node})
	}
	filesAt := map[string][]Source{}
	for _, s := range sources {
		if problem := pathProblem(s, hosts); problem != "" {
			return fmt.Errorf("%s: %s", s.Field(), problem)
		}
		if s.Key != "" {
			filesAt[s.Path] = append(filesAt[s.Path], s)
		}
	}
	for _, s := range sources {
		sharesNode := func(other Source) bool { return s.Node == "" || other.Node == "" || s.Node == other.Node }
		for dir := path.Dir(s.Path); dir != "/"; dir = path.Dir(dir) {
			if slices.ContainsFunc(filesAt[dir], sharesNode) {
				return fmt.Errorf("%s: another entry makes %s a file; remove that entry's key, or change a path", s.Field(), dir)
			}
		}
	}
	return nil
}

func pathProblem(s Source, hosts map[string]string) string {
	isFile, clean := s.Key != "", path.Clean(s.Path)
	// A directory may end in a slash.
	wellFormed := path.IsAbs(s.Path) && (s.Path == clean || !isFile && s.Path == clean+"/")
	if !wellFormed || clean == "/" || strings.ContainsFunc(s.Path, unicode.IsControl) {
		return "write an absolute path without control characters, empty elements, . and .."
	}
	for _, m := range managed {
		for reserved := range strings.FieldsSeq(m.paths) {
			if kubeadm.Within(clean, reserved) || isFile && kubeadm.Within(reserved, clean) {
				return "it would replace " + reserved + " or a part of it, which the node needs; " + m.advice
			}
		}
	}
	if registry := path.Base(path.Dir(clean)); hosts[registry] != "" && clean == path.Join(hostsDir, registry, "hosts.toml") {
		return "imageMirrors, plainHTTPRegistries or containerdPatches also configure " + registry + "; keep one of them"
	}
	return ""
}
