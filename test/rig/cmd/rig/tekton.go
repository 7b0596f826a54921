//go:build linux

package main

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"opdev.io/guestcluster/test/rig/builds"
	"opdev.io/guestcluster/test/rig/images"
	"opdev.io/guestcluster/test/rig/tekton"
)

const tektonModule = "github.com/tektoncd/pipeline"

// resolveTekton returns Tekton's manifests with images that the registry has:
// from the cache, or compiled by ko.
func (r *rig) resolveTekton(ctx context.Context) ([]byte, error) {
	return r.resolveTektonFolder(ctx, "config")
}

// writeTekton writes the manifests of Tekton and its resolvers, for a cluster that pulls from the rig's registry.
func (r *rig) writeTekton(ctx context.Context, args []string) error {
	if len(args) != 1 {
		return errors.New("tekton needs the name of a file to write")
	}
	if err := r.chooseTekton(ctx, ""); err != nil {
		return err
	}
	pipelines, err := r.resolveTekton(ctx)
	if err != nil {
		return err
	}
	resolvers, err := r.resolveTektonFolder(ctx, "config/resolvers")
	if err != nil {
		return err
	}
	return os.WriteFile(args[0], fmt.Appendf(nil, "%s\n---\n%s", pipelines, resolvers), 0o644)
}

func (r *rig) resolveTektonFolder(ctx context.Context, folder string) ([]byte, error) {
	ko, err := r.builder.Ensure(ctx, builds.Ko)
	if err != nil {
		return nil, err
	}
	if err := r.link(filepath.Join(ko, "ko"), "ko"); err != nil {
		return nil, err
	}
	dir, err := r.tektonSource(ctx)
	if err != nil {
		return nil, err
	}
	prepared, err := tekton.Prepare(filepath.Join(dir, folder))
	if err != nil {
		return nil, err
	}
	cache, err := r.tektonCache(dir, prepared)
	if err != nil {
		return nil, err
	}
	if images.Saved(cache) {
		return r.restoreTekton(ctx, cache)
	}
	return r.buildTekton(ctx, dir, cache, prepared)
}

// tektonCache names the folder by all that decides the images.
func (r *rig) tektonCache(dir string, prepared []byte) (string, error) {
	base, err := images.Base()
	if err != nil {
		return "", err
	}
	digest, err := base.Digest()
	if err != nil {
		return "", fmt.Errorf("digest of the base image: %w", err)
	}
	modules, err := os.ReadFile(filepath.Join(r.builder.Root, "test", "rig", "third_party", "ko", "go.mod"))
	if err != nil {
		return "", fmt.Errorf("read ko's version: %w", err)
	}
	sum := sha256.Sum256(bytes.Join([][]byte{[]byte(filepath.Base(dir)), prepared, []byte(digest.String()), modules}, []byte{0}))
	return filepath.Join(r.builder.Cache, fmt.Sprintf("tekton-%x", sum[:6])), nil
}

func (r *rig) restoreTekton(ctx context.Context, cache string) ([]byte, error) {
	release, err := os.ReadFile(filepath.Join(cache, "release.yaml"))
	if err != nil {
		return nil, fmt.Errorf("read Tekton from the cache: %w (remove %s to build it again)", err, cache)
	}
	note := r.state.Path("registry", filepath.Base(cache))
	if _, err := os.Stat(note); err == nil {
		return release, nil
	}
	r.log("push Tekton's images from the cache")
	if err := r.images.Restore(ctx, filepath.Join(cache, "images")); err != nil {
		return nil, err
	}
	return release, os.WriteFile(note, nil, 0o644)
}

func (r *rig) buildTekton(ctx context.Context, source, cache string, prepared []byte) ([]byte, error) {
	dir, err := r.tektonBuildDir(ctx, source)
	if err != nil {
		return nil, err
	}
	// ko cannot download the newer Go that GOTOOLCHAIN=auto may select for Tekton's module.
	goRoot, err := r.goCommand(ctx, "-C", dir, "env", "GOROOT")
	if err != nil {
		return nil, err
	}
	path := strings.Join([]string{filepath.Join(goRoot, "bin"), r.state.Path("bin"), os.Getenv("PATH")}, ":")
	r.log("compile the images of Tekton %s", strings.TrimPrefix(filepath.Base(source), "pipeline@"))
	cmd := exec.CommandContext(ctx, r.state.Path("bin", "rig"), "exec", "--",
		"env", "--chdir="+dir, "PATH="+path, "KO_CONFIG_PATH="+r.builder.Root, "KO_DOCKER_REPO="+registryAddress+"/tekton",
		r.builder.Wrapper(), "ko", "resolve", "--base-import-paths", "--sbom=none", "--jobs=2", "-f", "-")
	cmd.Dir, cmd.Stdin = r.builder.Root, bytes.NewReader(prepared)
	var progress bytes.Buffer
	cmd.Stderr = &progress
	release, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("compile Tekton's images: %w\n%s", err, progress.Bytes())
	}
	tmp := cache + ".partial"
	if err := errors.Join(os.RemoveAll(tmp), os.MkdirAll(tmp, 0o755)); err != nil {
		return nil, fmt.Errorf("make the cache of Tekton: %w", err)
	}
	if err := r.images.Save(ctx, filepath.Join(tmp, "images"), tekton.References(release, registryAddress)); err != nil {
		return nil, err
	}
	if err := os.WriteFile(filepath.Join(tmp, "release.yaml"), release, 0o644); err != nil {
		return nil, fmt.Errorf("keep Tekton's manifests: %w", err)
	}
	r.log("compiled Tekton's images")
	return release, os.Rename(tmp, cache)
}

// installTekton applies the manifests and proves them by a TaskRun, which also
// brings the guest image to the node.
func (r *rig) installTekton(ctx context.Context, release []byte) error {
	// Upstream turns this on from 1.16, and OpenShift's SCC for pipelines refuses its seccomp profile.
	release = bytes.ReplaceAll(release, []byte(`set-security-context: "true"`), []byte(`set-security-context: "false"`))
	if err := r.applyOnce(ctx, "tekton", release); err != nil {
		return err
	}
	for _, name := range []string{"tekton-pipelines-controller", "tekton-pipelines-webhook"} {
		if _, err := r.kubectl(ctx, nil, "wait", "-n", "tekton-pipelines", "--for=condition=Available", "--timeout=240s", "deployment/"+name); err != nil {
			return err
		}
	}
	if err := r.waitTektonWebhook(ctx); err != nil {
		return err
	}
	r.log("Tekton is ready")
	return r.checkTekton(ctx)
}

// waitTektonWebhook waits until the webhook admits a TaskRun. When the rig starts again after it was killed, the node
// and the Deployments keep their old statuses for about a minute, until the kubelet has restarted the pods.
func (r *rig) waitTektonWebhook(ctx context.Context) error {
	return r.poll(ctx, "Tekton's webhook answers", func() error {
		_, err := r.kubectl(ctx, checkTaskRun(), "apply", "--server-side", "--dry-run=server", "-f", "-")
		return err
	})
}

func checkTaskRun() []byte {
	return bytes.ReplaceAll(manifest("check.yaml"), []byte("GUEST_IMAGE"), []byte(guestImage))
}

// checkTekton has one TaskRun succeed per cluster and set of images. Admission
// refuses pods of kinds that are new to it, for up to half a minute.
func (r *rig) checkTekton(ctx context.Context) error {
	var failed error
	err := r.poll(ctx, "Tekton runs a TaskRun", func() error {
		failed = r.runCheck(ctx)
		if failed != nil && strings.Contains(failed.Error(), "cannot find RESTMapping") {
			return failed
		}
		return nil
	})
	return cmp.Or(err, failed)
}

func (r *rig) runCheck(ctx context.Context) error {
	if err := r.applyOnce(ctx, "check", checkTaskRun()); err != nil {
		return err
	}
	var state []byte
	err := r.poll(ctx, "a TaskRun ends", func() (err error) {
		state, err = r.kubectl(ctx, nil, "get", "-n", "rig-check", "taskrun/check",
			"-o", "jsonpath={.status.conditions[0].status} {.status.conditions[0].message}")
		if err == nil && !bytes.HasPrefix(state, []byte("True")) && !bytes.HasPrefix(state, []byte("False")) {
			err = fmt.Errorf("taskrun check: %s", state)
		}
		return err
	})
	if err != nil || bytes.HasPrefix(state, []byte("True")) {
		return err
	}
	// The next one tries again.
	_, err = r.kubectl(ctx, nil, "delete", "-n", "rig-check", "taskrun/check")
	return errors.Join(fmt.Errorf("the TaskRun that proves Tekton failed: %s", state), err, os.Remove(r.config("applied-check")))
}

func (r *rig) goCommand(ctx context.Context, args ...string) (string, error) {
	cmd := exec.CommandContext(ctx, "go", args...)
	cmd.Dir = r.builder.Root
	var failure bytes.Buffer
	cmd.Stderr = &failure
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("go %s: %w: %s", strings.Join(args, " "), err, failure.Bytes())
	}
	return strings.TrimSpace(string(out)), nil
}
