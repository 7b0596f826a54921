package provisionpod

import (
	"context"
	"errors"
	"io"

	"opdev.io/guestcluster/internal/base/podlog"
	"opdev.io/guestcluster/internal/host/podjob"
	"opdev.io/guestcluster/pkg/steps/step"
)

// secretFilter removes the content of files from Secrets from a step's log and error, because a program on a node may quote it.
type secretFilter struct {
	step.Runner
	progress io.Writer
	// hide is set before the step starts a goroutine.
	hide func(string) string
}

func (f *secretFilter) learn(files []podjob.File) {
	var secrets []string
	for _, file := range files {
		if file.Secret {
			secrets = append(secrets, string(file.Data))
		}
	}
	f.hide = podlog.Filter(secrets)
}

func (f *secretFilter) Write(text []byte) (int, error) {
	_, err := io.WriteString(f.progress, f.hide(string(text)))
	return len(text), err
}

// Run runs the step.
func (f *secretFilter) Run(ctx context.Context) error {
	err := f.Runner.Run(ctx)
	if err == nil {
		return nil
	}
	if hidden := f.hide(err.Error()); hidden != err.Error() {
		return &step.Error{Code: step.ExitCode(err), Err: errors.New(hidden)}
	}
	return err
}
