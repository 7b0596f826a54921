package main

import (
	"errors"
	"io"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func TestSilentStageReportsElapsedTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var lines []string
		err := withProgress("boot", func(line string) { lines = append(lines, line) }, func() error {
			time.Sleep(70 * time.Second)
			return io.EOF
		})
		if want := []string{"boot, 30 s so far", "boot, 60 s so far"}; !slices.Equal(lines, want) || !errors.Is(err, io.EOF) {
			t.Errorf("got %q and %v, want %q and the stage's error", lines, err, want)
		}
	})
}
