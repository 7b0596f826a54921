package docker

import (
	"context"
	"embed"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"

	"opdev.io/guestcluster/test/rig/nodeimage"
)

// NodeImage is the image that kind create cluster needs on this engine.
const NodeImage = nodeimage.Repository + ":" + nodeimage.Tag

//go:embed node
var nodeFiles embed.FS

// BuildNodeImage adds a layer to the rig's node image, with what kind needs on this engine. The repository is at root.
func (e Engine) BuildNodeImage(ctx context.Context, root string) error {
	guards, err := os.ReadFile(filepath.Join(root, "internal/host/podnode/scripts/confine.sh"))
	if err != nil {
		return err
	}
	dir := e.Path("config", "node")
	if err := errors.Join(os.CopyFS(filepath.Dir(dir), nodeFiles), os.WriteFile(filepath.Join(dir, "confine.sh"), guards, 0o644)); err != nil {
		return err
	}
	build := exec.CommandContext(ctx, e.Client(), "build", "--build-arg", "NODE_IMAGE="+Registry+"/"+NodeImage, "--tag", NodeImage, dir)
	if out, err := build.CombinedOutput(); err != nil {
		return fmt.Errorf("build the node image for kind: %w\n%s", err, out)
	}
	return nil
}
