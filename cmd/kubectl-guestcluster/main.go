// Command kubectl-guestcluster is the kubectl plugin that leases and inspects clusters.
package main

import (
	"context"
	"os"

	"k8s.io/cli-runtime/pkg/genericiooptions"
	"k8s.io/klog/v2"

	"opdev.io/guestcluster/internal/cli"
)

func main() {
	// client-go logs broken connections that the plugin handles, and stderr may belong to the user's command.
	klog.SetLogger(klog.Logger{})
	os.Exit(cli.Main(context.Background(), os.Args, genericiooptions.IOStreams{In: os.Stdin, Out: os.Stdout, ErrOut: os.Stderr}))
}
