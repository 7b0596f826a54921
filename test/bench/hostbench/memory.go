package main

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/util/wait"
)

const (
	sampleInterval = 50 * time.Millisecond
	// execSamples is how often a process is read before it is ignored: it may not have called exec yet.
	execSamples = 10
)

// peaks holds the largest resident set of each step, in KiB.
type peaks map[string]int

// sampleSteps reads the step processes of the benchmark's namespace until ctx ends.
func sampleSteps(ctx context.Context) peaks {
	found, misses := peaks{}, map[string]int{}
	wait.UntilWithContext(ctx, func(context.Context) {
		processes, _ := os.ReadDir("/proc")
		next := make(map[string]int, len(processes))
		for _, process := range processes {
			pid := process.Name()
			if misses[pid] >= execSamples || !found.read(pid) {
				next[pid] = misses[pid] + 1
			}
		}
		misses = next
	}, sampleInterval)
	return found
}

// read reports whether a process is a step. It may exit at any time, so errors are ignored.
func (p peaks) read(pid string) bool {
	cmdline, _ := os.ReadFile("/proc/" + pid + "/cmdline")
	args := strings.Split(string(cmdline), "\x00")
	if args[0] != "/ko-app/steps" || !slices.Contains(args, "--namespace="+namespace) {
		return false
	}
	status, _ := os.ReadFile("/proc/" + pid + "/status")
	_, rest, _ := strings.Cut(string(status), "VmHWM:")
	var kib int
	if _, err := fmt.Sscan(rest, &kib); err == nil {
		p[args[1]] = max(p[args[1]], kib)
	}
	return true
}

// print prints the peak of each step and returns the largest, in MiB.
func (p peaks) print() (largest int, err error) {
	for _, step := range []string{"check-hosts", "provision-host", "reset-host"} {
		if p[step] == 0 {
			return 0, fmt.Errorf("no process of step %s was sampled", step)
		}
		mib := (p[step] + 1023) / 1024
		fmt.Printf("peak RSS %-15s %d MiB\n", step, mib)
		largest = max(largest, mib)
	}
	return largest, nil
}
