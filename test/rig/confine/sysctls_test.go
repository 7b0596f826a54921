//go:build e2e && linux

package confine

import (
	"errors"
	"fmt"
	"os"
	"runtime"
	"testing"

	"golang.org/x/sys/unix"
)

// The test writes no sysctl, so a failure leaves the machine unchanged.
func TestRigMountsProtectGlobalSysctls(t *testing.T) {
	state := State(t.TempDir())
	if err := state.prepare(); err != nil {
		t.Fatal(err)
	}
	// The thread stays locked, so it ends with the test, and its namespaces too.
	runtime.LockOSThread()
	if err := unix.Unshare(unix.CLONE_NEWNS | unix.CLONE_NEWNET); err != nil {
		t.Fatalf("create namespaces: %v (this needs root)", err)
	}
	if err := state.setUpMounts(); err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]string{
		"kernel/panic":              "a copy",
		"kernel/panic_on_oops":      "a copy",
		"kernel/keys/root_maxkeys":  "a copy",
		"kernel/keys/root_maxbytes": "a copy",
		"vm/overcommit_memory":      "a copy",
		"vm/panic_on_oom":           "a copy",
		"vm/swappiness":             "read-only",
		"fs/file-max":               "read-only",
		"net/ipv4/ip_forward":       "writable",
	} {
		if got := describeSysctl("/proc/sys/" + name); got != want {
			t.Errorf("%s is %s, want %s", name, got, want)
		}
	}
}

func describeSysctl(path string) string {
	var fs unix.Statfs_t
	value, err := os.ReadFile(path)
	switch err := errors.Join(err, unix.Statfs(path, &fs)); {
	case err != nil || len(value) == 0:
		return fmt.Sprintf("unreadable (%v)", err)
	case fs.Flags&unix.ST_RDONLY != 0:
		return "read-only"
	case fs.Type != unix.PROC_SUPER_MAGIC:
		return "a copy"
	}
	return "writable"
}
