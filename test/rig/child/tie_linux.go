package child

import (
	"cmp"
	"os/exec"
	"runtime"
	"syscall"
)

// startTied keeps the calling goroutine on its thread until that has called wait: the
// kernel sends the parent-death signal when the starting thread exits, not the process.
func startTied(cmd *exec.Cmd, signal syscall.Signal) (wait func() error, err error) {
	cmd.SysProcAttr = cmp.Or(cmd.SysProcAttr, &syscall.SysProcAttr{})
	cmd.SysProcAttr.Pdeathsig = signal
	runtime.LockOSThread()
	if err := cmd.Start(); err != nil {
		runtime.UnlockOSThread()
		return nil, err
	}
	return func() error {
		defer runtime.UnlockOSThread()
		return cmd.Wait()
	}, nil
}
