//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"

	"opdev.io/guestcluster/test/rig/builds"
	"opdev.io/guestcluster/test/rig/confine"
	"opdev.io/guestcluster/test/rig/hosts/downloads"
	"opdev.io/guestcluster/test/rig/nodeimage"
)

// pods builds and serves the images that pools of type pod need. It is safe to repeat while clusters run.
func (r *rig) pods(ctx context.Context, args []string) error {
	if !slices.Equal(args, []string{"prepare"}) && !slices.Equal(args, []string{"build"}) {
		return errors.New("usage: rig pods build|prepare")
	}
	node, err := nodeimage.Ensure(ctx, r.builder)
	if err != nil || args[0] == "build" {
		return err
	}
	digest, err := node.Digest()
	if err != nil {
		return err
	}
	record, content := r.state.Path("registry", "node-image"), digest.String()+" "+nodeimage.Pinned
	if old, err := os.ReadFile(record); err == nil && string(old) == content {
		return nil
	}
	if _, running := r.state.Pid(); !running {
		return confine.ErrDown
	}
	r.log("push the node image")
	if err := errors.Join(r.pushPodImages(ctx), r.images.Push(ctx, node, registryAddress+"/"+nodeimage.Repository+":"+nodeimage.Tag)); err != nil {
		return err
	}
	if err := r.pullNodeImage(ctx); err != nil {
		return err
	}
	return os.WriteFile(record, []byte(content), 0o644)
}

// pushPodImages pushes a workload and the storage provisioner.
func (r *rig) pushPodImages(ctx context.Context) error {
	workload, err := downloads.ImageSpecs(nil)["busybox"].Build()
	if err != nil {
		return err
	}
	storage, err := nodeimage.StorageImages(ctx, r.builder)
	for tag, image := range storage {
		err = errors.Join(err, r.images.Push(ctx, image, registryAddress+"/"+tag.RepositoryStr()+":"+tag.TagStr()))
	}
	return errors.Join(err, r.images.Push(ctx, workload, nodeimage.Workload))
}

// pullNodeImage replaces an earlier build on the rig's node, which a kubelet would keep, and takes the pull out of the first lease.
func (r *rig) pullNodeImage(ctx context.Context) error {
	dir, err := r.builder.Ensure(ctx, builds.Ctr)
	if err != nil {
		return err
	}
	r.log("pull the node image")
	pid, _ := r.state.Pid()
	pull := exec.CommandContext(ctx, "nsenter", "--target", fmt.Sprint(pid), "--net", "--mount", "--pid",
		"env", "PATH="+dir+":"+systemPath, "sh", "-c", nodeimage.PullScript(r.config("registry")))
	if out, err := pull.CombinedOutput(); err != nil {
		return fmt.Errorf("pull %s: %w\n%s", nodeimage.Name, err, out)
	}
	return nil
}
