package bootstrap

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"
)

func digest(data []byte) string { return fmt.Sprintf("%x", sha256.Sum256(data)) }

// checkConflicts refuses to start if a static pod would replace a file that no run has copied.
func (e *engine) checkConflicts(ctx context.Context) error {
	for _, name := range slices.Sorted(maps.Keys(e.StaticPods)) {
		file := path.Join(e.PodManifestPath, name)
		switch data, err := e.Files.Read(ctx, file); {
		case errors.Is(err, fs.ErrNotExist):
		case err != nil:
			return err
		case e.state.Owned[file] != digest(data):
			return conflict(file)
		}
	}
	return nil
}

func conflict(file string) error {
	return fmt.Errorf("%s: %w and is not overwritten; move it out of the directory", file, fs.ErrExist)
}

func (e *engine) copyFiles(ctx context.Context) error {
	wanted := map[string]string{}
	for name, data := range e.StaticPods {
		wanted[path.Join(e.PodManifestPath, name)] = digest(data)
	}
	// Pods that an earlier run started have the secrets directory mounted, so it stays while they do.
	if !maps.Equal(wanted, e.state.Owned) {
		if err := e.removeFiles(ctx); err != nil {
			return err
		}
		e.state.Owned = wanted
		if err := e.save(ctx); err != nil {
			return err
		}
	}
	for _, name := range slices.Sorted(maps.Keys(e.Secrets)) {
		if err := e.Files.Write(ctx, path.Join(e.SecretsDir, name), e.Secrets[name]); err != nil {
			return err
		}
	}
	for _, name := range slices.Sorted(maps.Keys(e.StaticPods)) {
		file := path.Join(e.PodManifestPath, name)
		err := e.Files.Create(ctx, file, e.StaticPods[name])
		if errors.Is(err, fs.ErrExist) {
			err = e.adopt(ctx, file)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// restoreFiles copies the files again if a static pod was deleted after an earlier run had copied it.
func (e *engine) restoreFiles(ctx context.Context) error {
	for name := range e.StaticPods {
		_, err := e.Files.Read(ctx, path.Join(e.PodManifestPath, name))
		if errors.Is(err, fs.ErrNotExist) {
			fmt.Fprintln(e.Log, "Restoring the missing static pods")
			if err := e.copyFiles(ctx); err != nil {
				return err
			}
			return e.waitForAnswer(ctx)
		}
	}
	return nil
}

// adopt accepts an existing file if it has the recorded content.
func (e *engine) adopt(ctx context.Context, file string) error {
	data, err := e.Files.Read(ctx, file)
	if err == nil && digest(data) != e.state.Owned[file] {
		delete(e.state.Owned, file)
		return conflict(file)
	}
	return err
}

// removeFiles deletes the static pods and then their secrets. It continues after an error.
func (e *engine) removeFiles(ctx context.Context) (problems error) {
	for _, file := range slices.Sorted(maps.Keys(e.state.Owned)) {
		err := e.Files.Remove(ctx, file)
		if problems = errors.Join(problems, err); err == nil {
			delete(e.state.Owned, file)
		}
	}
	if e.SecretsDir != "" {
		problems = errors.Join(problems, e.Files.Remove(ctx, e.SecretsDir))
	}
	return problems
}

func (e *engine) stop(ctx context.Context) error {
	if err := e.removeFiles(ctx); err != nil || e.Timeouts.Termination == 0 {
		return err
	}
	return e.poll(ctx, "termination", e.Timeouts.Termination, e.Temporary, terminated)
}

func (e *engine) tearDown(ctx context.Context) error {
	if err := e.stop(ctx); err != nil {
		return fmt.Errorf("%w: %w", ErrTearDown, err)
	}
	return nil
}

// cleanUp tears down after a failure. The next run starts again, unless the permanent control plane has taken over.
func (e *engine) cleanUp(ctx context.Context) error {
	if e.state.Done[StageTearingDown] {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, cleanUpTimeout+e.Timeouts.Termination)
	defer cancel()
	fmt.Fprintln(e.Log, "Tearing down the temporary control plane after a failure")
	if e.state.leaving() {
		return e.stop(ctx)
	}
	e.state = state{Owned: e.state.Owned}
	saveErr := e.save(ctx) // a full disk must not prevent the tear-down
	if err := e.stop(ctx); err != nil {
		return errors.Join(saveErr, err)
	}
	return e.Files.Remove(ctx, e.StateFile)
}
