package hosts

import (
	"context"
	"crypto/sha256"
	_ "embed"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"

	"opdev.io/guestcluster/test/rig/builds"
)

var (
	//go:embed layers/build.sh
	buildLayer string
	//go:embed layers/firewalld.sh
	installFirewalld string
	//go:embed layers/uutils.sh
	installUutils string
	//go:embed layers/vm.sh
	installVM string
)

// layer has the packages of a variant, as an overlay on the base system. It is
// built at its first use, so a run with only ordinary hosts does not pay for it.
type layer struct {
	variant Variant
	// script runs in the base system.
	script string
}

var layers = []layer{{Firewalld, installFirewalld}, {Uutils, installUutils}, {VM, installFirewalld + installVM}}

// LowerDirs returns the read-only layers of the host's root, the uppermost first.
func (h Host) LowerDirs() []string {
	var dirs []string
	for _, l := range layers {
		if h.Variant.Has(l.variant) {
			dirs = append(dirs, l.link(h.Lab))
		}
	}
	return append(dirs, h.Lab.BaseDir())
}

func (h Host) ensureLayers(ctx context.Context) error {
	for _, l := range layers {
		if !h.Variant.Has(l.variant) {
			continue
		}
		if err := l.ensure(ctx, h.Lab); err != nil {
			return fmt.Errorf("install the packages of variant %s, which needs Debian's mirror and so fails inside the rig: %w", l.variant, err)
		}
	}
	return nil
}

// link leads to the cache. A rig keeps its first layer, as it keeps its first base.
func (l layer) link(lab *Lab) string { return lab.BaseDir() + "-" + l.variant.String() }

func (l layer) ensure(ctx context.Context, lab *Lab) error {
	if _, err := os.Lstat(l.link(lab)); err == nil {
		return nil
	}
	base, err := filepath.EvalSymlinks(lab.BaseDir())
	if err != nil {
		return err
	}
	dir, err := BuildLayer(ctx, base, l.variant.String(), l.script)
	if err != nil {
		return err
	}
	if err := os.Symlink(dir, l.link(lab)); !errors.Is(err, os.ErrExist) {
		return err
	}
	return nil
}

// BuildLayer returns a directory beside base with what script changes in that system. It runs each script only once.
func BuildLayer(ctx context.Context, base, name, script string) (string, error) {
	sum := sha256.Sum256([]byte(buildLayer + script))
	dir := fmt.Sprintf("%s-%s-%x", base, name, sum[:6])
	unlock, err := builds.Lock(dir + ".lock")
	if err != nil {
		return "", err
	}
	defer unlock()
	if _, err := os.Stat(dir); err == nil {
		return dir, nil
	}
	// The namespaces remove the build's mounts and processes if it is interrupted.
	build := exec.CommandContext(ctx, "unshare", "--mount", "--pid", "--kill-child", "--mount-proc",
		"bash", "-c", buildLayer, "build.sh", base, dir+".partial", script)
	if out, err := build.CombinedOutput(); err != nil {
		return "", fmt.Errorf("%w:\n%s", err, out)
	}
	return dir, errors.Join(os.Rename(dir+".partial/upper", dir), os.RemoveAll(dir+".partial"))
}
