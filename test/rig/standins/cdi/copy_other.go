//go:build !linux

package cdi

import (
	"errors"
	"os"
)

func shareBlocks(_, _ *os.File) error { return errors.ErrUnsupported }

func copyInKernel(_, _ *os.File, _, _ int64) (int, error) { return 0, errors.ErrUnsupported }
