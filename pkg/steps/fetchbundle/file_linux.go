package fetchbundle

import (
	"os"

	"golang.org/x/sys/unix"
)

// flushFile syncs, because sync_file_range leaves pages of NFS uncommitted, and then drops the clean pages.
func flushFile(file *os.File) error {
	if err := unix.Fdatasync(int(file.Fd())); err != nil {
		return os.NewSyscallError("fdatasync", err)
	}
	_ = unix.Fadvise(int(file.Fd()), 0, 0, unix.FADV_DONTNEED) // clean pages can be reclaimed anyway
	return nil
}

func punchHole(file *os.File, offset, length int64) error {
	return unix.Fallocate(int(file.Fd()), unix.FALLOC_FL_PUNCH_HOLE|unix.FALLOC_FL_KEEP_SIZE, offset, length)
}
