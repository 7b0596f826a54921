// Package backoff computes the delay before a retry.
package backoff

import "time"

// Doubled doubles a first delay once for each earlier one, up to a limit.
func Doubled(first, limit time.Duration, earlier int32) time.Duration {
	return min(first<<min(max(earlier, 0), 10), limit)
}
