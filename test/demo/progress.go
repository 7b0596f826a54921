package main

import (
	"fmt"
	"time"
)

const progressInterval = 30 * time.Second

// withProgress runs a stage and reports its elapsed time at intervals, as hack/progress.sh does.
func withProgress(name string, say func(string), do func() error) error {
	began, done := time.Now(), make(chan error)
	go func() { done <- do() }()
	for {
		select {
		case err := <-done:
			return err
		case <-time.After(progressInterval):
			say(fmt.Sprintf("%s, %.0f s so far", name, time.Since(began).Seconds()))
		}
	}
}
