//go:build integration && linux

package fetchbundle

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"opdev.io/guestcluster/pkg/steps/bundle/bundletest"
)

func TestVolumesWithoutRoom(t *testing.T) {
	for name, tt := range map[string]struct {
		size int
		text string
	}{
		"too small": {1 << 20, "the golden volume's file system only 1048576: set a larger goldenVolumeSize"},
		"full":      {8 << 20, "no space left on device: set a larger goldenVolumeSize"},
	} {
		t.Run(name, func(t *testing.T) {
			b := newBench(t)
			b.step.SHA256 = bundletest.SHA256(bundletest.Default())
			command, out := b.alone(t.TempDir(), fmt.Sprintf("ALONE_SIZE=%d", tt.size))
			command.Args[1] = "-test.run=^TestAloneOnASmallVolume$"
			command.SysProcAttr = &syscall.SysProcAttr{
				Cloneflags:  syscall.CLONE_NEWUSER | syscall.CLONE_NEWNS,
				UidMappings: []syscall.SysProcIDMap{{HostID: os.Getuid(), Size: 1}}, GidMappings: []syscall.SysProcIDMap{{HostID: os.Getgid(), Size: 1}},
			}
			if err := command.Run(); err == nil || !strings.Contains(out.String(), tt.text) || strings.Contains(out.String(), "the volume holds") {
				t.Errorf("%v: %s", err, out)
			}
		})
	}
}

// TestAloneOnASmallVolume is TestAlone in the namespaces of TestVolumesWithoutRoom.
func TestAloneOnASmallVolume(t *testing.T) {
	if size, err := strconv.Atoi(os.Getenv("ALONE_SIZE")); err == nil {
		mountSmall(t, os.Getenv("ALONE_DIR"), size)
		TestAlone(t)
	}
}

// mountSmall gives the step a file system of its own with two pages free.
func mountSmall(t *testing.T, dir string, size int) {
	t.Helper()
	err := unix.Mount("volume", dir, "tmpfs", 0, fmt.Sprintf("size=%d", size))
	if err == nil {
		err = os.WriteFile(filepath.Join(dir, "other"), make([]byte, size-2*os.Getpagesize()), 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
}
