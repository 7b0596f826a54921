package formcluster

import (
	"context"
	_ "embed"
	"errors"
	"io/fs"
	"strconv"

	"opdev.io/guestcluster/pkg/steps/internal/sshconn"
)

//go:embed scripts/file.sh
var fileScript string

// hostFiles implements bootstrap.Files for text files. It journals nothing, so it suits only folders that a reset purges.
type hostFiles struct{ shell Shell }

func (f hostFiles) Read(ctx context.Context, path string) ([]byte, error) {
	return f.do(ctx, "read", path, nil)
}

func (f hostFiles) Write(ctx context.Context, path string, data []byte) error {
	_, err := f.do(ctx, "write", path, data)
	return err
}

func (f hostFiles) Create(ctx context.Context, path string, data []byte) error {
	_, err := f.do(ctx, "create", path, data)
	return err
}

func (f hostFiles) Remove(ctx context.Context, path string) error {
	_, err := f.do(ctx, "remove", path, nil)
	return err
}

func (f hostFiles) do(ctx context.Context, operation, path string, data []byte) ([]byte, error) {
	out, err := f.shell.Change(ctx, sshconn.Command{Name: operation + " " + path, Script: fileScript, Vars: map[string]string{
		"operation": operation, "file": path, "data": string(data), "absent": strconv.Itoa(exitAbsent), "present": strconv.Itoa(exitPresent),
	}})
	switch {
	case exitedWith(err, exitAbsent):
		err = &fs.PathError{Op: operation, Path: path, Err: fs.ErrNotExist}
	case exitedWith(err, exitPresent):
		err = &fs.PathError{Op: operation, Path: path, Err: fs.ErrExist}
	}
	return []byte(out), err
}

func exitedWith(err error, code int) bool {
	exit, ok := errors.AsType[*sshconn.ExitError](err)
	return ok && exit.Code == code
}
