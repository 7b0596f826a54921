package rounds

import (
	"fmt"
	"os"
	"strconv"
)

// FromEnvironment returns the number in ROUNDS, or Default. It is for benchmarks that go test runs.
func FromEnvironment() (int, error) {
	text := os.Getenv("ROUNDS")
	if text == "" {
		return Default, nil
	}
	n, err := strconv.Atoi(text)
	if err != nil || n < 1 {
		return 0, fmt.Errorf("ROUNDS is %q, want a positive number", text)
	}
	return n, nil
}

// Of collects one figure from the result of each round.
func Of[Result any](results []Result, figure func(Result) float64) Sample {
	var s Sample
	for _, r := range results {
		s = append(s, figure(r))
	}
	return s
}
