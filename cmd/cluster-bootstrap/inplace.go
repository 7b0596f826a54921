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
	if sameFile(*input, *output) {
		return fmt.Errorf("--output %s would replace the input: name another file", *output)
	}
	// Neither the translation nor a read from a pipe can be cancelled, so they are left to end with the process.
	done := make(chan error, 1)
	go func() { done <- translate(ctx, *input, *assetDir, *output, *pretty, stderr) }()
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		_ = os.Remove(temporaryName(followLinks(*output))) // it exists only while the output is written
		return context.Cause(ctx)
	}
}

func translate(ctx context.Context, input, assetDir, output string, pretty bool, log io.Writer) error {
	text, err := os.ReadFile(input)
	if err != nil {
		return fmt.Errorf("--input: %w", err)
	}
	assets, err := os.OpenRoot(assetDir)
	if err != nil {
		return fmt.Errorf("--asset-dir: %w", err)
	}
	defer assets.Close()
	config, err := butane.Translate(text, assets.FS(), pretty)
	if err != nil {
		return fmt.Errorf("%s: %w", input, err)
	}
	if err := context.Cause(ctx); err != nil {
		return err
	}
	if err := writeOutput(output, config, log); err != nil {
		return fmt.Errorf("--output: %w", err)
	}
	return nil
}

// followLinks resolves the symbolic links in a path. It returns the path unchanged if the file does not exist.
func followLinks(name string) string {
	if target, err := filepath.EvalSymlinks(name); err == nil {
		return target
	}
	return name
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
	name = followLinks(name)
	if _, err := os.Stat(filepath.Dir(name)); err != nil {
		return err
	}
	if err := writeAtomically(name, config, os.Rename); err != nil {
		return err
	}
	fmt.Fprintf(log, "Wrote %s. It can hold the cluster's keys, so only user %d and root can read it (mode 0600).\n", name, os.Geteuid())
	return nil
}
