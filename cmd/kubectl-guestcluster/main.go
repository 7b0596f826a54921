// Command kubectl-guestcluster is the kubectl plugin that leases and inspects clusters.
package main

import (
	"context"
	"os"

	"k8s.io/cli-runtime/pkg/genericiooptions"

	"opdev.io/guestcluster/internal/cli"
)

func main() {
	os.Exit(cli.Main(context.Background(), os.Args, genericiooptions.IOStreams{In: os.Stdin, Out: os.Stdout, ErrOut: os.Stderr}))
}
