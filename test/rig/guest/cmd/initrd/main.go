//go:build linux

// Command initrd is process 1 of the initrd with which a guest's disk boots in a
// virtual machine. The kernel panics when it ends, after the reason is printed.
package main

import (
	"fmt"
	"os"

	"opdev.io/guestcluster/test/rig/guest/machine"
)

func main() {
	fmt.Fprintln(os.Stderr, "initrd:", machine.BootKernel())
	os.Exit(1)
}
