package imageload

import (
	"fmt"
	"sync/atomic"
	"time"
)

// Reporter shows progress.
type Reporter struct {
	// Printf writes a line.
	Printf func(format string, args ...any)
	// Status replaces the last line of a terminal. If it is nil, Printf gets a line now and then.
	Status func(text string)
}

// meter counts the bytes that are written to it, and shows them until it is stopped.
type meter struct {
	done atomic.Int64
	stop func()
}

// startMeter takes zero for an unknown total.
func startMeter(report Reporter, what string, total int64) *meter {
	show, period := report.Status, 200*time.Millisecond
	if show == nil {
		show, period = func(text string) { report.Printf("%s", text) }, 5*time.Second
	}
	stopping, stopped := make(chan struct{}), make(chan struct{})
	m := &meter{stop: func() {
		close(stopping)
		<-stopped
		if report.Status != nil {
			report.Status("")
		}
	}}
	go func() {
		defer close(stopped)
		ticker := time.NewTicker(period)
		defer ticker.Stop()
		for {
			select {
			case <-stopping:
				return
			case <-ticker.C:
			}
			switch done := m.done.Load(); {
			case total == 0:
				show(fmt.Sprintf("%s: %s", what, size(done)))
			case done < total:
				show(fmt.Sprintf("%s: %s of %s", what, size(done), size(total)))
			default:
				show("Unpacking on the nodes")
			}
		}
	}()
	return m
}

func (m *meter) Write(p []byte) (int, error) {
	m.done.Add(int64(len(p)))
	return len(p), nil
}

func size(bytes int64) string {
	switch {
	case bytes < 1<<20:
		return fmt.Sprintf("%d KiB", (bytes+1023)>>10)
	case bytes < 1<<30:
		return fmt.Sprintf("%.1f MiB", float64(bytes)/(1<<20))
	}
	return fmt.Sprintf("%.2f GiB", float64(bytes)/(1<<30))
}
