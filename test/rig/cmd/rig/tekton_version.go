//go:build linux

package main

import (
	"cmp"
	"context"
	"fmt"
	"os"

	"opdev.io/guestcluster/test/rig/builds"
)

// pinnedTekton selects the version in the product's go.mod.
const pinnedTekton = "go.mod"

// chooseTekton records the version for the life of the rig's state: Tekton supports no downgrade.
func (r *rig) chooseTekton(ctx context.Context, version string) error {
	record := r.config("tekton")
	running, err := os.ReadFile(record)
	r.tekton = cmp.Or(version, string(running), pinnedTekton)
	if err == nil && r.tekton != string(running) {
		return fmt.Errorf("the rig was started with TEKTON=%s: run make rig-down first", running)
	}
	if _, err := r.tektonSource(ctx); err != nil {
		return fmt.Errorf("TEKTON=%s: %w (set it to a release such as v1.3.1)", r.tekton, err)
	}
	return os.WriteFile(record, []byte(r.tekton), 0o644)
}

// tektonSource downloads Tekton's module and returns its directory.
func (r *rig) tektonSource(ctx context.Context) (string, error) {
	if r.tekton == pinnedTekton {
		return builds.ModuleDir(ctx, r.builder.Root, tektonModule)
	}
	return builds.ModuleDir(ctx, "", tektonModule+"@"+r.tekton)
}

// tektonBuildDir returns the module in which to compile Tekton, and downloads
// the dependencies by listing them: ko runs without a module proxy.
func (r *rig) tektonBuildDir(ctx context.Context, source string) (string, error) {
	dir, packages := source, "./cmd/..."
	if r.tekton == pinnedTekton {
		dir, packages = r.builder.Root, "./test/rig"
	}
	_, err := r.goCommand(ctx, "-C", dir, "list", "-e", "-deps", "-tags=tools", packages)
	return dir, err
}
