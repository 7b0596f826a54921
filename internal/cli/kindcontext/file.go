package kindcontext

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"k8s.io/client-go/tools/clientcmd"
	"k8s.io/client-go/tools/clientcmd/api"

	"opdev.io/guestcluster/internal/base/sleep"
	"opdev.io/guestcluster/internal/cli/cmdutil"
)

const lockTimeout = 10 * time.Second

// Read returns an empty kubeconfig for a file that does not exist.
func Read(path string) (*api.Config, error) {
	content, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	config, err := clientcmd.Load(content)
	if err != nil {
		return nil, fmt.Errorf("the kubeconfig %s cannot be parsed", path) // the parser's error can quote it
	}
	return config, nil
}

// Edit takes the lock that kubectl and kind take.
func Edit(ctx context.Context, path string, change func(*api.Config) bool) error {
	ctx, _, stop := cmdutil.TrapSignals(ctx) // a signal must not leave the lock
	defer stop()
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	limited, cancel := context.WithTimeout(ctx, lockTimeout)
	defer cancel()
	for {
		lock, err := os.OpenFile(path+".lock", os.O_CREATE|os.O_EXCL, 0o600)
		if err == nil {
			_ = lock.Close()
			break
		}
		if !errors.Is(err, fs.ErrExist) || !sleep.For(limited, 20*time.Millisecond) {
			return cmdutil.OrInterrupt(ctx, fmt.Errorf("failed to lock config file: %w", err))
		}
	}
	defer os.Remove(path + ".lock")
	config, err := Read(path)
	if err != nil || !change(config) {
		return err
	}
	return replace(path, config)
}

// replace writes atomically where it can, because parallel calls of kubectl read without the lock.
func replace(path string, config *api.Config) error {
	if info, err := os.Lstat(path); err == nil && info.Mode() == 0o600 {
		temporary := path + ".lock.new"
		defer os.Remove(temporary)
		if clientcmd.WriteToFile(*config, temporary) == nil && os.Rename(temporary, path) == nil {
			return nil
		}
	}
	return clientcmd.WriteToFile(*config, path)
}
