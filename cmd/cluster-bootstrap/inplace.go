package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/spf13/pflag"

	"opdev.io/guestcluster/internal/bootstrap/butane"
)

func bootstrapInPlace(ctx context.Context, args []string, stdout, stderr io.Writer) error {
	flags := pflag.NewFlagSet("cluster-bootstrap bootstrap-in-place", pflag.ContinueOnError)
	flags.SetOutput(stdout)
	assetDir := flags.StringP("asset-dir", "d", "", "directory of the local files that the input names (required)")
	input := flags.String("input", "", "Butane config to read (required)")
	output := flags.String("output", "o", "Ignition config to write, with mode 0600") // the default is OpenShift's
	pretty := flags.BoolP("pretty", "p", true, "indent the output")
	if err := flags.Parse(args); err != nil {
		return err
	}
	for _, name := range []string{"output", "asset-dir", "input"} {
		if flags.Lookup(name).Value.String() == "" {
			return fmt.Errorf("missing required flag: --%s", name)
		}
	}
	if err := unexpectedArgument(flags); err != nil {
		warn(stderr, err)
	}
	text, err := os.ReadFile(*input)
	if err != nil {
		return fmt.Errorf("--input: %w", err)
	}
	if sameFile(*input, *output) {
		return fmt.Errorf("--output %s would replace the input: name another file", *output)
	}
	assets, err := os.OpenRoot(*assetDir)
	if err != nil {
		return fmt.Errorf("--asset-dir: %w", err)
	}
	defer assets.Close()
	config, err := butane.Translate(text, assets.FS(), *pretty)
	if err != nil {
		return fmt.Errorf("%s: %w", *input, err)
	}
	if err := context.Cause(ctx); err != nil {
		return err
	}
	if err := writeOutput(*output, config, stderr); err != nil {
		return fmt.Errorf("--output: %w", err)
	}
	return nil
}

// sameFile reports whether both names lead to one regular file. A terminal can be both input and output.
func sameFile(a, b string) bool {
	first, firstErr := os.Stat(a)
	second, secondErr := os.Stat(b)
	return firstErr == nil && secondErr == nil && first.Mode().IsRegular() && os.SameFile(first, second)
}

// writeOutput replaces a file in one step. It keeps a symbolic link, a pipe or a device, and writes through it.
func writeOutput(name string, config []byte, log io.Writer) error {
	if info, err := os.Stat(name); err == nil && !info.Mode().IsRegular() {
		return os.WriteFile(name, config, 0o600)
	}
	if target, err := filepath.EvalSymlinks(name); err == nil {
		name = target
	}
	if _, err := os.Stat(filepath.Dir(name)); err != nil {
		return err
	}
	if err := writeAtomically(name, config, os.Rename); err != nil {
		return err
	}
	fmt.Fprintf(log, "Wrote %s. It can hold the cluster's keys, so only user %d and root can read it (mode 0600).\n", name, os.Geteuid())
	return nil
}
