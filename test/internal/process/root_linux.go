package process

import (
	"fmt"
	"os"
	"os/exec"
	"syscall"

	"opdev.io/guestcluster/test/rig/child"
)

// BecomeRoot gives Start the right to make namespaces. Call it first in TestMain. For an ordinary user,
// it runs the test binary again as root of a new user namespace, and exits with that run's status.
// It returns if the system allows no user namespace, so that only the tests that call Start fail.
func BecomeRoot() {
	if os.Geteuid() == 0 {
		return
	}
	test := &exec.Cmd{Path: "/proc/self/exe", Args: os.Args, Stdin: os.Stdin, Stdout: os.Stdout, Stderr: os.Stderr}
	test.SysProcAttr = &syscall.SysProcAttr{
		Cloneflags:  syscall.CLONE_NEWUSER,
		UidMappings: []syscall.SysProcIDMap{{HostID: os.Geteuid(), Size: 1}},
		GidMappings: []syscall.SysProcIDMap{{HostID: os.Getegid(), Size: 1}},
	}
	err := child.Run(test, syscall.SIGKILL)
	if test.ProcessState != nil {
		os.Exit(test.ProcessState.ExitCode())
	}
	fmt.Fprintf(os.Stderr, "make a user namespace: %v; tests that start the controller's program need one, or root\n", err)
}
