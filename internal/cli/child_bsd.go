//go:build unix && !linux

package cli

import "syscall"

// endWithParent does nothing: macOS has no parent-death signal.
func endWithParent(*syscall.SysProcAttr) {}
