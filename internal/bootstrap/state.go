package bootstrap

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"time"
)

// state is the content of the state file. Each change to the node is recorded before it happens.
type state struct {
	ID    string              `json:"id"`
	Began map[Stage]time.Time `json:"began,omitempty"`
	Done  map[Stage]bool      `json:"done,omitempty"`
	// Owned has the SHA-256 of each static pod that was or is about to be copied, by path.
	Owned map[string]string `json:"owned,omitempty"`
}

// leaving reports whether the temporary control plane may have stopped working.
func (s state) leaving() bool {
	return !s.Began[StageHandingOver].IsZero() || !s.Began[StageTearingDown].IsZero()
}

func (e *engine) load(ctx context.Context) error {
	data, err := e.Files.Read(ctx, e.StateFile)
	if err == nil {
		if err := json.Unmarshal(data, &e.state); err != nil {
			return fmt.Errorf("%s is damaged: %w; delete it and the temporary static pods", e.StateFile, err)
		}
	} else if !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("read the progress on the bootstrap node: %w", err)
	}
	if e.state.ID != e.ID || len(e.state.Began) == 0 {
		e.state = state{ID: e.ID, Began: map[Stage]time.Time{}, Owned: e.state.Owned}
	} else {
		fmt.Fprintf(e.Log, "Resuming from %s\n", e.StateFile)
	}
	// What an earlier run observed may no longer hold, so it counts only once success was reported.
	if !e.state.Done[StageReportingSuccess] {
		e.state.Done = map[Stage]bool{}
	}
	return nil
}

func (e *engine) save(ctx context.Context) error {
	data, err := json.Marshal(e.state)
	if err == nil {
		err = e.Files.Write(ctx, e.StateFile, data)
	}
	if err != nil {
		return fmt.Errorf("record the progress on the bootstrap node: %w", err)
	}
	return nil
}

func (e *engine) begin(ctx context.Context, stage Stage) error {
	if err := context.Cause(ctx); err != nil {
		return err
	}
	if e.state.Began[stage].IsZero() {
		e.state.Began[stage] = time.Now()
	}
	if err := e.save(ctx); err != nil {
		return err
	}
	e.notify(stage)
	return nil
}

func (e *engine) notify(stage Stage) {
	if e.OnStage != nil {
		e.OnStage(stage, e.state.Began[stage])
	}
}
