package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
)

// localFiles implements bootstrap.Files on this machine.
type localFiles struct{}

func (localFiles) Read(_ context.Context, path string) ([]byte, error) { return os.ReadFile(path) }

func (localFiles) Write(_ context.Context, path string, data []byte) error {
	return writeAtomically(path, data, os.Rename)
}

func (localFiles) Create(_ context.Context, path string, data []byte) error {
	return writeAtomically(path, data, os.Link)
}

func (localFiles) Remove(_ context.Context, path string) error {
	if err := errors.Join(os.RemoveAll(path), os.RemoveAll(temporaryName(path))); err != nil {
		return err
	}
	return syncParent(path)
}

// temporaryName is fixed, so that a later run deletes what a killed one left.
func temporaryName(path string) string {
	return filepath.Join(filepath.Dir(path), "."+filepath.Base(path)+".partial")
}

func writeAtomically(path string, data []byte, publish func(from, to string) error) error {
	temporary := temporaryName(path)
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.RemoveAll(temporary)); err != nil {
		return err
	}
	file, err := os.OpenFile(temporary, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	defer os.Remove(temporary)
	_, err = file.Write(data)
	if err := errors.Join(err, file.Sync(), file.Close()); err != nil {
		return err
	}
	if err := publish(temporary, path); err != nil {
		return err
	}
	return syncParent(path)
}

// syncParent keeps the order of changes across a power cut.
func syncParent(path string) error {
	dir, err := os.Open(filepath.Dir(path))
	if errors.Is(err, os.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	return errors.Join(dir.Sync(), dir.Close())
}

// lockDirectory excludes a second run until the result is closed or the process ends.
func lockDirectory(path string) (*os.File, error) {
	if err := os.MkdirAll(path, 0o755); err != nil {
		return nil, err
	}
	dir, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	if err := syscall.Flock(int(dir.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err != nil {
		dir.Close()
		return nil, fmt.Errorf("lock %s: %w; stop the other cluster-bootstrap first", path, err)
	}
	return dir, nil
}
