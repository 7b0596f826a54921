//go:build linux

package mirror

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"
)

// Odd is a small bundle that the mirror serves under a version of its own. Its
// disk boots nothing; it has the virtual size of a real one.
type Odd struct {
	// Version on the mirror, and the bundle's unless that is what is odd.
	Version string
	// Arch of the bundle's name: amd64 unless told.
	Arch string
	// What is odd about it.
	What string
	// Fault of the server when it sends the bundle: 503 or slow.
	Fault string

	change func(*recipe)
	// keys is the folder of the signing key.
	keys string
}

// Size31 is the virtual size of published disks until 4.21.
const Size31 = 31 << 30

// OddOf returns the odd bundle of a version.
func OddOf(version string) (Odd, bool) {
	i := slices.IndexFunc(Odds, func(o Odd) bool { return o.Version == version })
	if i < 0 {
		return Odd{}, false
	}
	return Odds[i], true
}

// options give a bundle that was built a month ago, so that none ages into a refusal.
func (o Odd) options() Options {
	return Options{
		Version: o.Version, Arch: o.Arch, Level: LevelQuick,
		BuildTime: time.Now().AddDate(0, -1, 0),
	}.withDefaults()
}

// Make returns the folder of the odd bundle below cacheDir, which must be
// removed when this program changes: nothing else tells of a change.
func (o Odd) Make(ctx context.Context, cacheDir string) (string, error) {
	parts, err := tinyParts(cacheDir, Size31)
	if err != nil {
		return "", err
	}
	recipe := newRecipe(o.options())
	if o.change != nil {
		o.change(recipe)
	}
	dir, err := ensure(filepath.Join(cacheDir, o.Version), func(tmp string) error {
		if err := recipe.build(ctx, cacheDir, parts, tmp); err != nil {
			return err
		}
		return signAgain(tmp, cmp.Or(o.keys, cacheDir))
	})
	if err != nil {
		return "", fmt.Errorf("make bundle %s (%s): %w", o.Version, o.What, err)
	}
	return dir, nil
}

// tinyParts makes parts with everything but content.
func tinyParts(cacheDir string, size int64) (Parts, error) {
	dir, err := ensure(filepath.Join(cacheDir, fmt.Sprintf("tiny-%d", size>>30)), func(tmp string) error {
		if err := tinyDisk(filepath.Join(tmp, "disk.img"), size); err != nil {
			return err
		}
		if err := tinyKey(filepath.Join(tmp, "id_ecdsa_crc")); err != nil {
			return err
		}
		if err := os.WriteFile(filepath.Join(tmp, "oc"), []byte("#!/bin/sh\nexec kubectl \"$@\"\n"), 0o755); err != nil {
			return err
		}
		return os.WriteFile(filepath.Join(tmp, "kubeconfig"), []byte(tinyKubeconfig), 0o644)
	})
	file := func(name string) string { return filepath.Join(dir, name) }
	return Parts{Disk: file("disk.img"), SSHPrivateKey: file("id_ecdsa_crc"), Kubeconfig: file("kubeconfig"), OC: file("oc")}, err
}
