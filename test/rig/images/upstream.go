package images

import (
	"context"
	"path/filepath"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
)

// UpstreamEtcd has kubeadm's tag (DefaultEtcdVersion), whichever etcd the rig builds.
const UpstreamEtcd = "etcd:3.7.3-0"

// PushUpstream pushes the rig's programs with the names and layout of registry.k8s.io:
// one program each, user root and no shell. The sources are build/server-image in
// kubernetes/kubernetes and the Dockerfile of etcd-io/etcd.
func (c Client) PushUpstream(ctx context.Context, registry, version, kubernetes, etcd string) error {
	in := func(name string) string { return filepath.Join(kubernetes, name) }
	for name, program := range map[string]file{
		UpstreamEtcd:                         {path: binDir + "etcd", source: etcd},
		"kube-apiserver:" + version:          {path: binDir + "kube-apiserver", source: in("kube-apiserver"), capability: netBindService},
		"kube-controller-manager:" + version: {path: binDir + "kube-controller-manager", source: in("kube-controller-manager")},
		"kubectl:" + version:                 {path: "bin/kubectl", source: in("kubectl")},
	} {
		program.mode = 0o755
		config := v1.Config{User: "0", Env: []string{"PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"}}
		files := []file{program, {path: "etc/passwd", mode: 0o644, data: []byte(passwd)}, {path: "tmp/", mode: 0o1777}}
		for _, library := range libraries(program.source) {
			files = append(files, file{path: library[1:], mode: 0o755, source: library})
		}
		image, err := build(empty.Image, config, files)
		if err != nil {
			return err
		}
		if err := c.Push(ctx, image, registry+"/"+name); err != nil {
			return err
		}
	}
	return nil
}
