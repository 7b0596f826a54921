package kubeadm

import (
	"path"
	"regexp"
	"slices"
	"strings"
)

// Path is a path that a patch names, and that a node must have before kubeadm runs.
type Path struct {
	Field, Path string
	// Type is a pathType of a hostPath volume, such as File, or empty for any.
	Type string
}

type volume struct{ HostPath, MountPath, PathType string }

// staticPod has the fields of a control-plane component that name paths.
type staticPod struct {
	ExtraArgs    []argument
	ExtraVolumes []volume
}

var (
	// inputFlag matches the flags that name a file or directory to read. Those of outputFlags do not.
	inputFlag   = regexp.MustCompile(`(-file|config|^config-dir|^resolv-conf|-bin-dir)$`)
	outputFlags = []string{"log-file", "lock-file"}

	// generated matches what kubeadm and the kubelet create before the control plane starts.
	generated = regexp.MustCompile(`^(/etc/kubernetes(/manifests(/.*)?|/pki|/pki/etcd)?` +
		`|/etc/kubernetes/(admin|super-admin|kubelet|bootstrap-kubelet|controller-manager|scheduler|discovery)\.conf` +
		`|/etc/kubernetes/pki/(ca|sa|apiserver(-kubelet-client|-etcd-client)?|front-proxy-(ca|client)|etcd/(ca|server|peer|healthcheck-client))\.(crt|key|pub)` +
		`|/var/lib/etcd|/var/lib/kubelet(/config\.yaml|/(pki|pods|plugins|plugins_registry|device-plugins|pod-resources)(/.*)?)?|/var/log/(pods|containers))$`)
)

// Paths returns what the patches expect on a node. First is true for the node that runs kubeadm init.
func (c *Cluster) Paths(name string, first, controlPlane bool) []Path {
	k := c.For(name).kubeletOf(!first)
	paths := []Path{
		{"authentication.x509.clientCAFile", k.Authentication.X509.ClientCAFile, ""},
		{"tlsCertFile", k.TLSCertFile, ""}, {"tlsPrivateKeyFile", k.TLSPrivateKeyFile, ""},
	}
	if _, overridden := lastFlag(k.NodeRegistration.KubeletExtraArgs, "resolv-conf"); !overridden {
		paths = append(paths, Path{"resolvConf", k.ResolvConf, ""})
	}
	paths = append(paths, staticPod{ExtraArgs: k.NodeRegistration.KubeletExtraArgs}.inputs("kubeletExtraArgs", true)...)
	ownPatches := k.Patches.Directory != "" && k.Patches.Directory != PatchesDir
	if ownPatches {
		paths = append(paths, Path{"patches.directory", k.Patches.Directory, "Directory"})
	}
	if controlPlane {
		paths = append(paths, c.controlPlanePaths(ownPatches)...)
	}
	return slices.DeleteFunc(paths, func(p Path) bool { return !path.IsAbs(p.Path) || generated.MatchString(path.Clean(p.Path)) })
}

// controlPlanePaths takes ownPatches for a directory of patches, which can mount anything into the static pods.
func (c *Cluster) controlPlanePaths(ownPatches bool) (paths []Path) {
	s := c.controlPlane()
	var created []string
	for _, component := range []struct {
		field string
		staticPod
	}{{"apiServer", s.APIServer}, {"controllerManager", s.ControllerManager}, {"scheduler", s.Scheduler}, {"etcd.local", s.Etcd.Local}} {
		field := component.field + ".extraVolumes"
		for _, v := range component.ExtraVolumes {
			switch v.PathType {
			case "", "DirectoryOrCreate":
				created = append(created, path.Clean(v.HostPath))
			case "FileOrCreate":
				paths = append(paths, Path{field, path.Dir(v.HostPath), "Directory"})
			default:
				paths = append(paths, Path{field, v.HostPath, v.PathType})
			}
		}
		paths = append(paths, component.inputs(component.field+".extraArgs", !ownPatches)...)
	}
	if e := s.Etcd.External; e != nil {
		paths = append(paths, Path{"etcd.external.caFile", e.CAFile, ""}, Path{"etcd.external.certFile", e.CertFile, ""}, Path{"etcd.external.keyFile", e.KeyFile, ""})
	}
	return slices.DeleteFunc(paths, func(p Path) bool {
		return p.Type == "Directory" && slices.ContainsFunc(created, func(dir string) bool { return Within(dir, path.Clean(p.Path)) })
	})
}

// inputs returns the node's paths for the flags that name one. With unmounted, a path outside the
// extraVolumes counts as the node's, as it is in the volumes that kubeadm adds.
func (p staticPod) inputs(field string, unmounted bool) (paths []Path) {
	for _, a := range p.ExtraArgs {
		if !inputFlag.MatchString(a.Name) || slices.Contains(outputFlags, a.Name) {
			continue
		}
		file := path.Clean(a.Value)
		var mount volume
		for _, v := range p.ExtraVolumes {
			if v.MountPath = path.Clean(v.MountPath); Within(file, v.MountPath) && len(v.MountPath) > len(mount.MountPath) {
				mount = v
			}
		}
		switch {
		case mount.PathType == "FileOrCreate":
		case mount.MountPath != "":
			paths = append(paths, Path{field + "." + a.Name, path.Join(mount.HostPath, strings.TrimPrefix(file, mount.MountPath)), ""})
		case unmounted:
			paths = append(paths, Path{field + "." + a.Name, file, ""})
		}
	}
	return paths
}

// Within reports whether a clean path is dir or lies below it.
func Within(file, dir string) bool {
	return file == dir || strings.HasPrefix(file, strings.TrimSuffix(dir, "/")+"/")
}
