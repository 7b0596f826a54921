package main

import (
	"fmt"
	"slices"
	"syscall"
	"time"
)

// times are in seconds.
type times struct{ provision, reset float64 }

func (t times) print(round, subject string) {
	fmt.Printf("%-8s %-13s provision %5.1f s   reset %5.1f s\n", round, subject, t.provision, t.reset)
}

func measure(provision, reset func() error) (t times, err error) {
	if t.provision, err = seconds(provision); err != nil {
		return t, err
	}
	t.reset, err = seconds(reset)
	return t, err
}

func seconds(action func() error) (float64, error) {
	syscall.Sync() // earlier writes must not slow this action
	start := time.Now()
	err := action()
	return time.Since(start).Seconds(), err
}

func medians(rounds []times) times {
	var provision, reset []float64
	for _, t := range rounds {
		provision, reset = append(provision, t.provision), append(reset, t.reset)
	}
	return times{median(provision), median(reset)}
}

func median(values []float64) float64 {
	slices.Sort(values)
	return (values[(len(values)-1)/2] + values[len(values)/2]) / 2
}
