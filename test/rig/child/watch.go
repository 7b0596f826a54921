package child

import (
	"errors"
	"fmt"
	"os/exec"
	"strconv"
	"syscall"
)

// startWatched is for systems without a parent-death signal. A shell reads from
// a pipe that only this process holds, and sends the signal when the pipe closes.
func startWatched(cmd *exec.Cmd, signal syscall.Signal) (wait func() error, err error) {
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	watcher := exec.Command("/bin/sh", "-c", `read -r line; kill -"$0" "$1"`, strconv.Itoa(int(signal)), strconv.Itoa(cmd.Process.Pid))
	watcher.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // it must survive Ctrl-C
	if _, err = watcher.StdinPipe(); err == nil {
		err = watcher.Start()
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("watch %s: %w", cmd.Path, err), cmd.Process.Kill(), cmd.Wait())
	}
	return func() error {
		err := cmd.Wait()
		_ = watcher.Process.Kill()
		_ = watcher.Wait()
		return err
	}, nil
}
