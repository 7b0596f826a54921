package downloads

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"opdev.io/guestcluster/test/rig/builds"
	"opdev.io/guestcluster/test/rig/hosts"
)

// Programs returns what the release files and the images contain.
func Programs(kubernetes builds.Kubernetes) []builds.Program {
	return append([]builds.Program{
		builds.Kube, builds.Kubeadm, builds.Kubelet, builds.KubeProxy, kubernetes.GuestEtcd(), builds.CoreDNS, builds.Pause,
		builds.Containerd, builds.Shim, builds.Ctr, builds.StaticRunc,
	}, builds.CNIPlugins...)
}

// Binaries maps the name of each of Programs to its file.
type Binaries map[string]string

// release is a file on the mirror.
type release struct {
	dir, name, checksumName string
	// bareChecksum omits the file's name from the checksum file.
	bareChecksum bool
	// archiveDir is where an archive has its programs; it is empty for a plain binary.
	archiveDir string
	programs   []builds.Program
}

func releases(version string) []release {
	var all []release
	for _, p := range []builds.Program{builds.Kubeadm, builds.Kubelet} {
		all = append(all, release{
			dir:  "dl.k8s.io/release/" + version + "/bin/linux/amd64",
			name: p.Name, checksumName: p.Name + ".sha256", bareChecksum: true, programs: []builds.Program{p},
		})
	}
	// The upgrade test runs the newest release, which gets the same programs under its own default versions.
	return slices.Concat(all, runtimeReleases(hosts.ContainerdVersion, hosts.RuncVersion, hosts.CNIPluginsVersion),
		runtimeReleases(releasedContainerd, releasedRunc, releasedCNIPlugins))
}

// These are the defaults of the newest release of Guestcluster.
const (
	releasedContainerd = "v2.4.4"
	releasedRunc       = "v1.5.4"
	releasedCNIPlugins = "v1.9.1"
)

func runtimeReleases(containerd, runc, cniPlugins string) []release {
	cni := "cni-plugins-linux-amd64-" + cniPlugins + ".tgz"
	all := []release{{
		dir:  "github.com/opencontainers/runc/releases/download/" + runc,
		name: "runc.amd64", checksumName: "runc.sha256sum", programs: []builds.Program{builds.StaticRunc},
	}, {
		dir:  "github.com/containernetworking/plugins/releases/download/" + cniPlugins,
		name: cni, checksumName: cni + ".sha256", archiveDir: "./", programs: builds.CNIPlugins,
	}}
	for _, variant := range []string{"containerd-", "containerd-static-"} {
		name := variant + strings.TrimPrefix(containerd, "v") + "-linux-amd64.tar.gz"
		all = append(all, release{
			dir:  "github.com/containerd/containerd/releases/download/" + containerd,
			name: name, checksumName: name + ".sha256sum",
			archiveDir: "bin/", programs: []builds.Program{builds.Containerd, builds.Shim, builds.Ctr},
		})
	}
	return all
}

// WriteReleases writes all release files and their checksums below root. The version is that of Kubernetes.
func WriteReleases(root, version string, binaries Binaries) error {
	for _, r := range releases(version) {
		content, err := r.content(binaries)
		if err != nil {
			return fmt.Errorf("build %s: %w", r.name, err)
		}
		checksum := fmt.Sprintf("%x", sha256.Sum256(content))
		if !r.bareChecksum {
			checksum += "  " + r.name + "\n"
		}
		dir := filepath.Join(root, r.dir)
		if err := errors.Join(os.MkdirAll(dir, 0o755),
			os.WriteFile(filepath.Join(dir, r.name), content, 0o644),
			os.WriteFile(filepath.Join(dir, r.checksumName), []byte(checksum), 0o644)); err != nil {
			return err
		}
	}
	return nil
}

// content does not compress archives: all hosts unpack them on one machine's processors.
func (r release) content(binaries Binaries) ([]byte, error) {
	if r.archiveDir == "" {
		return os.ReadFile(binaries[r.programs[0].Name])
	}
	var out bytes.Buffer
	zip, err := gzip.NewWriterLevel(&out, gzip.NoCompression)
	if err != nil {
		return nil, err
	}
	archive := tar.NewWriter(zip)
	err = archive.WriteHeader(&tar.Header{Name: r.archiveDir, Typeflag: tar.TypeDir, Mode: 0o755})
	for _, p := range r.programs {
		data, readErr := os.ReadFile(binaries[p.Name])
		headerErr := archive.WriteHeader(&tar.Header{Name: r.archiveDir + p.Name, Mode: 0o755, Size: int64(len(data))})
		_, writeErr := archive.Write(data)
		err = errors.Join(err, readErr, headerErr, writeErr)
	}
	err = errors.Join(err, archive.Close(), zip.Close())
	return out.Bytes(), err
}
