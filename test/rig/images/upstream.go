package images

import (
	"context"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
)

// UpstreamEtcd has kubeadm's tag (DefaultEtcdVersion), whichever etcd the rig builds.
const UpstreamEtcd = "etcd:3.6.8-0"

// PushUpstream pushes the rig's programs with the names and layout of registry.k8s.io:
// one program each, user root and no shell. The sources are build/server-image in
// kubernetes/kubernetes and the Dockerfile of etcd-io/etcd.
func (c Client) PushUpstream(ctx context.Context, registry, version, kube, etcd string) error {
	for name, program := range map[string]file{
		UpstreamEtcd:                         {path: binDir + "etcd", source: etcd},
		"kube-apiserver:" + version:          {path: binDir + "kube-apiserver", source: kube, capability: netBindService},
		"kube-controller-manager:" + version: {path: binDir + "kube-controller-manager", source: kube},
		"kubectl:" + version:                 {path: "bin/kubectl", source: kube},
	} {
		program.mode = 0o755
		config := v1.Config{User: "0", Env: []string{"PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"}}
		image, err := build(empty.Image, config, []file{
			program, {path: "etc/passwd", mode: 0o644, data: []byte(passwd)}, {path: "tmp/", mode: 0o1777},
		})
		if err != nil {
			return err
		}
		if err := c.Push(ctx, image, registry+"/"+name); err != nil {
			return err
		}
	}
	return nil
}
