package status

import (
	"math/rand/v2"
	"strings"
	"testing"
)

func TestBarFitsAndShowsEveryState(t *testing.T) {
	random, marks := rand.New(rand.NewPCG(1, 2)), []rune("abcde")
	for range 5000 {
		counts, total := make([]int32, len(marks)), 0
		for i := range counts {
			counts[i] = random.Int32N(1 << random.IntN(9))
			total += int(counts[i])
		}
		got := bar(counts, marks)
		for i, count := range counts {
			n := strings.Count(got, string(marks[i]))
			if len(got) != min(total, barWidth) || (n > 0) != (count > 0) || (total <= barWidth && n != int(count)) {
				t.Fatalf("bar(%v) = %q", counts, got)
			}
		}
	}
}
