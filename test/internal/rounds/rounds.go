// Package rounds orders the sides of a benchmark, and summarizes what they measured.
package rounds

import (
	"fmt"
	"iter"
	"slices"
)

// Default is the number of times that a benchmark measures each side.
const Default = 5

// Alternate yields each side once per round, with the round's number from 1.
// Every second round is in reverse, so that no side always runs first.
func Alternate[Side any](count int, sides ...Side) iter.Seq2[int, Side] {
	return func(yield func(int, Side) bool) {
		order := slices.Clone(sides)
		for round := 1; round <= count; round++ {
			for _, side := range order {
				if !yield(round, side) {
					return
				}
			}
			slices.Reverse(order)
		}
	}
}

// Sample has one figure for each round. Its methods need at least one.
type Sample []float64

// Median returns the middle figure, or the mean of the two in the middle.
func (s Sample) Median() float64 {
	sorted := slices.Sorted(slices.Values(s))
	return (sorted[(len(s)-1)/2] + sorted[len(s)/2]) / 2
}

// Summary returns the median and the range, such as "26.1 s (25.7 to 28.1)". The unit may be empty.
func (s Sample) Summary(decimals int, unit string) string {
	if unit != "" {
		unit = " " + unit
	}
	return fmt.Sprintf("%.*f%s (%.*f to %.*f)", decimals, s.Median(), unit, decimals, slices.Min(s), decimals, slices.Max(s))
}
