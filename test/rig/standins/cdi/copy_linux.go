package cdi

import (
	"os"

	"golang.org/x/sys/unix"
)

func shareBlocks(target, source *os.File) error {
	return unix.IoctlFileClone(int(target.Fd()), int(source.Fd()))
}

func copyInKernel(target, source *os.File, offset, length int64) (int, error) {
	from, to := offset, offset
	return unix.CopyFileRange(int(source.Fd()), &from, int(target.Fd()), &to, int(length), 0)
}
