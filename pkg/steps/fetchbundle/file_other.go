//go:build !linux

package fetchbundle

import (
	"errors"
	"os"
)

func flushFile(file *os.File) error { return file.Sync() }

func punchHole(*os.File, int64, int64) error { return errors.ErrUnsupported }
