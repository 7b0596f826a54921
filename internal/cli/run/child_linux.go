package run

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
)

func endWithParent(attributes *syscall.SysProcAttr) { attributes.Pdeathsig = syscall.SIGTERM }

// onlyZombies reports whether all processes of a group have exited. They stay in the group
// until they are reaped, which the first process of a CI job's container often never does.
func onlyZombies(group int) (found bool) {
	files, _ := filepath.Glob("/proc/[0-9]*/stat")
	for _, file := range files {
		stat, _ := os.ReadFile(file) // The process may have ended.
		_, afterName, _ := bytes.CutLast(stat, []byte(")"))
		var state string
		var parent, itsGroup int
		_, _ = fmt.Sscan(string(afterName), &state, &parent, &itsGroup)
		if itsGroup == group && state != "Z" {
			return false
		}
		found = found || itsGroup == group
	}
	return found
}
